package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.port.Table;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Limits;

import java.util.Arrays;
import java.util.List;

/** Reads as many leading keys of a list as one query and its reply hold. The result has a row or null for each of them. */
public final class LeadingRows {
    private LeadingRows() {
    }

    public static List<Row> read(final PinnedReads pinned, final int tableId, final List<byte[]> keys) {
        final List<byte[]> asked = firstQuery(keys);
        return decode(asked, pinned.rows(tableId, asked));
    }

    public static List<byte[]> firstQuery(final List<byte[]> keys) {
        int count = 1;
        for (int bytes = keys.get(0).length; count < Math.min(keys.size(), Table.KEYS_PER_QUERY_MAX); count++) {
            bytes += keys.get(count).length;
            if (bytes > Limits.KEY_BYTES_MAX) {
                break;
            }
        }
        return keys.subList(0, count);
    }

    /** A reply has its rows in the order of the query, and omits absent keys. */
    public static List<Row> decode(final List<byte[]> asked, final KeyValueReplies answer) {
        final boolean isFull = answer.hasMore();
        final Row[] rows = new Row[asked.size()];
        final Bytes bytes = new Bytes();
        int next = 0;
        while (answer.nextRow()) {
            final byte[] key = answer.rowKey(bytes).toArray();
            while (next < rows.length && !Arrays.equals(key, asked.get(next))) {
                next++;
            }
            if (next == rows.length) {
                throw new KeyValueException(ApplyStatus.MALFORMED, "the answer has a key that was not asked for");
            }
            rows[next++] = new Row(key, answer.rowValue(bytes).toArray(), answer.rowExpiryMs());
        }
        return Arrays.asList(rows).subList(0, isFull ? next : rows.length);
    }
}
