package io.cairn.streams;

import io.cairn.fsm.key.RangeBounds;
import org.apache.kafka.common.utils.Bytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Arrays;
import java.util.function.UnaryOperator;

/**
 * Selects the entries of a table that an iterator returns.
 *
 * @param from the lowest stored key, inclusive; null for no lower bound.
 * @param to the highest stored key, inclusive; null for no upper bound.
 * @param isForward true for ascending order, false for descending.
 * @param select maps a stored key within the bounds to the key to return, or to null to skip the entry.
 */
record KeyRange(byte[] from, byte[] to, boolean isForward, UnaryOperator<byte[]> select) {
    static final KeyRange ALL = new KeyRange(null, null, true, UnaryOperator.identity());

    private static final Logger LOG = LoggerFactory.getLogger(KeyRange.class);

    static KeyRange between(final Bytes from, final Bytes to, final boolean isForward) {
        return new KeyRange(bytes(from), bytes(to), isForward, UnaryOperator.identity());
    }

    static KeyRange withPrefix(final byte[] prefix) {
        final byte[] end = RangeBounds.prefixEnd(prefix);
        final byte[] next = end.length == 0 ? null : end;
        return new KeyRange(prefix, next, true, key -> Arrays.equals(key, next) ? null : key);
    }

    static byte[] bytes(final Bytes key) {
        return key == null ? null : key.get();
    }

    static void warnIfReversed(final String store, final Bytes from, final Bytes to) {
        if (from != null && to != null && from.compareTo(to) > 0) {
            LOG.warn("Store {} was asked for a range that ends before it begins, and finds nothing: keys are compared by their serialized bytes, " +
                "in which negative numbers follow the positive ones", store);
        }
    }
}
