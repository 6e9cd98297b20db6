package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.fsm.Limits;
import io.cairn.fsm.key.RangeBounds;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;

/**
 * The bounds of a {@link KeyRange} as one half-open interval.
 *
 * @param low the inclusive lower bound; empty for none.
 * @param high the exclusive upper bound; empty for none.
 */
public record KeyBounds(byte[] low, byte[] high) {
    static final KeyBounds NONE = new KeyBounds(new byte[1], new byte[1]);
    static final Comparator<byte[]> ORDER = KeyBounds::compare;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** Most keys differ in their first eight bytes, which one comparison covers. */
    private static int compare(final byte[] left, final byte[] right) {
        final boolean hasWords = left.length >= Long.BYTES && right.length >= Long.BYTES;
        final int order = hasWords ? Long.compareUnsigned((long)WORDS.get(left, 0), (long)WORDS.get(right, 0)) : 0;
        return order != 0 ? order : Arrays.compareUnsigned(left, right);
    }

    public static KeyBounds of(final KeyRange range) {
        final byte[] prefix = range.prefix();
        final byte[] after = range.after();
        final KeyBounds bounds = new KeyBounds(prefix, RangeBounds.prefixEnd(prefix)).from(range.from()).to(range.to());
        return after.length == 0 ? bounds : range.isReversed() ? bounds.to(after) : bounds.from(RangeBounds.successor(after));
    }

    public KeyBounds from(final byte[] key) {
        return Arrays.compareUnsigned(key, low) > 0 ? new KeyBounds(key, high) : this;
    }

    public KeyBounds to(final byte[] key) {
        return key.length != 0 && isBelowHigh(key) ? new KeyBounds(low, key) : this;
    }

    /** Returns the part below a key if {@code isBelow}, and otherwise the part above it. */
    public KeyBounds beside(final byte[] key, final boolean isBelow, final boolean isInclusive) {
        final byte[] bound = isBelow == isInclusive ? RangeBounds.successor(key) : key;
        if (!isBelow) {
            return from(bound);
        }
        return bound.length == 0 ? NONE : to(bound);
    }

    /** Returns the part below another range if {@code isBelow}, and otherwise the part above it. */
    KeyBounds beyond(final KeyBounds other, final boolean isBelow) {
        return isBelow ? beside(other.low, true, false) : other.high.length == 0 ? NONE : from(other.high);
    }

    public boolean isEmpty() {
        return !isBelowHigh(low);
    }

    <V> Map.Entry<byte[], V> lastBelowHigh(final NavigableMap<byte[], V> map) {
        return high.length == 0 ? map.lastEntry() : map.lowerEntry(high);
    }

    public KeyRange toRange(final boolean isReversed) {
        final KeyBounds allowed = shortened();
        final KeyRange range = KeyRange.between(allowed.low, allowed.high);
        return isReversed ? range.reversed() : range;
    }

    public boolean contains(final byte[] key) {
        return isBelowHigh(key) && Arrays.compareUnsigned(key, low) >= 0;
    }

    public boolean isBelowHigh(final byte[] key) {
        return high.length == 0 || Arrays.compareUnsigned(key, high) < 0;
    }

    /** Returns bounds that match the same keys, but do not exceed the maximum key length that a request allows. */
    public KeyBounds shortened() {
        if (low.length <= Limits.KEY_BYTES_MAX && high.length <= Limits.KEY_BYTES_MAX) {
            return this;
        }
        final byte[] shortLow = RangeBounds.shortened(low);
        if (shortLow.length == 0 && low.length != 0) {
            // The lower bound is above the greatest possible key, so the range is empty.
            return NONE;
        }
        return new KeyBounds(shortLow, RangeBounds.shortened(high));
    }
}
