package io.cairn.fsm;

import io.cairn.fsm.command.KeyListReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.kv.ReadTable;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.ValueView;
import org.agrona.MutableDirectBuffer;

/** Executes a multi-get on one table. Keys are prefetched in groups, so that their cache misses overlap. Not thread-safe. */
final class MultiGetQuery {
    private final LookupBatch lookups;
    private final KeyListReader prefetchKeys = new KeyListReader();
    private final KeyListReader keys = new KeyListReader();
    private final ValueView value = new ValueView();
    private int length;
    private int rows;
    /** Where the last row that was found ends, or would end. */
    private long rowEnd;

    MultiGetQuery(final LookupBatch lookups) {
        this.lookups = lookups;
    }

    /** Writes a row for each requested key that exists, in request order, until the reply is full. */
    void query(final ReadTable table, final KeyListReader asked, final int bytesMax, final long logTimeMs, final Reply reply) {
        prefetchKeys.first(asked);
        keys.first(asked);
        length = KeyValueReplies.ROWS_HEADER;
        rows = 0;
        boolean isFull = false;
        for (int i = 0; i < asked.count() && !isFull; i++) {
            if (i % LookupBatch.CAPACITY == 0) {
                prefetch(table, Math.min(LookupBatch.CAPACITY, asked.count() - i));
            }
            keys.next();
            isFull = !append(table, Math.min(bytesMax, reply.capacity()), logTimeMs, reply);
        }
        if (isFull && rows == 0) {
            KeyValueReplies.refuseFirstRow(reply, rowEnd, bytesMax);
        } else {
            KeyValueReplies.finishRows(reply, rows, length, isFull, isFull);
        }
    }

    private void prefetch(final ReadTable table, final int count) {
        for (int i = 0; i < count; i++) {
            prefetchKeys.next();
            table.addPrefetch(lookups, prefetchKeys.key());
        }
        lookups.load();
    }

    /** Appends the current key's row if the key exists. Returns false if the row does not fit in the reply. */
    private boolean append(final ReadTable table, final int bytesMax, final long logTimeMs, final Reply reply) {
        final Bytes key = keys.key();
        if (!table.find(key.buffer(), key.offset(), key.length(), value) || StoredValue.isExpired(value.head(), 0, logTimeMs)) {
            return true;
        }
        final int headerLength = StoredValue.headerLength(value.head(), 0);
        final long expiryMs = StoredValue.expiryMs(value.head(), 0);
        final int valueLength = value.length() - headerLength;
        rowEnd = (long) length + KeyValueReplies.ROW_HEADER + key.length() + valueLength;
        if (rowEnd > bytesMax) {
            return false;
        }
        final MutableDirectBuffer buffer = reply.buffer();
        final int keyAt = KeyValueReplies.putRowHeader(buffer, reply.offset() + length, key.length(), valueLength, expiryMs);
        buffer.putBytes(keyAt, key.buffer(), key.offset(), key.length());
        value.copyTo(headerLength, buffer, keyAt + key.length(), valueLength);
        length = (int) rowEnd;
        rows++;
        return true;
    }
}
