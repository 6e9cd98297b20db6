package io.cairn.engine.load;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.snapshot.sort.RowBuffer;

import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Writes a loader's rows in their order, one batch at a time. A row's tag is its time to live in milliseconds, which may be {@code NO_EXPIRY}, or
 * its negated expiry time. One thread writes at a time.
 */
final class BatchWriter {
    /** Large enough to share an fsync or a round trip among many rows, and small enough to delay other writers by about a millisecond. */
    private static final int BATCH_BYTES = 256 << 10;
    private static final int SHOWN_KEY_BYTES_MAX = 32;

    private final KeyValueStore store;
    private final Map<Integer, KeyValueTable> tables;
    private final Runnable beforeBatch;
    private final WriteBatch batch = new WriteBatch();
    /** Halved whenever the store refuses a batch as too large, because a cluster's limit is not known in advance. */
    private int batchBytes = BATCH_BYTES;
    /** Any thread may read this. */
    private volatile long writtenRows;

    /**
     * @param tables has the table of every row, by id.
     * @param beforeBatch may throw to end the load.
     */
    BatchWriter(final KeyValueStore store, final Map<Integer, KeyValueTable> tables, final Runnable beforeBatch) {
        this.store = store;
        this.tables = tables;
        this.beforeBatch = beforeBatch;
    }

    long writtenRows() {
        return writtenRows;
    }

    void write(final RowBuffer rows) {
        int from = 0;
        while (from < rows.count()) {
            beforeBatch.run();
            final int count = fill(rows, from);
            if (tryWrite(rows, from, count)) {
                from += count;
                writtenRows += count;
            }
        }
    }

    /** Encodes the next batch, and returns its number of rows. A row that is longer than a batch gets one of its own. */
    private int fill(final RowBuffer rows, final int from) {
        batch.clear();
        final int end = Math.min(rows.count(), from + Limits.BATCH_OPERATIONS_MAX);
        int next = from;
        do {
            final long tag = rows.tag(next);
            if (tag < 0) {
                batch.putUntil(rows.tableId(next), rows.key(next), rows.value(next), -tag);
            } else {
                final int key = rows.keyOffset(next);
                final int keyLength = rows.keyLength(next);
                batch.put(rows.tableId(next), rows.bytes(), key, keyLength, rows.bytes(), key + keyLength, rows.valueLength(next), tag);
            }
            next++;
        } while (next < end && batch.lengthBytes() < batchBytes && rows.lengthBytes(next) <= batchBytes);
        return next - from;
    }

    /** Returns false if the rows must be written in smaller batches. That also isolates a row that the store refuses, so that it can be named. */
    private boolean tryWrite(final RowBuffer rows, final int from, final int count) {
        try {
            store.write(batch);
        } catch (final KeyValueException ex) {
            // A batch reserves pages for each of its rows, so fewer rows may still fit.
            final boolean mayFitInParts = ex.status() == ReplyStatus.NO_SPACE && count > 1;
            if (!concernsOneRow(ex) && !mayFitInParts) {
                throw ex;
            }
            if (count > 1) {
                batchBytes = Math.min(batchBytes, batch.lengthBytes()) / 2;
                return false;
            }
            writeAlone(tables.get(rows.tableId(from)), rows.key(from), rows.value(from), rows.tag(from));
        }
        return true;
    }

    private static boolean concernsOneRow(final KeyValueException ex) {
        return ex.status() == ReplyStatus.TOO_LARGE || ex.status() == ApplyStatus.VALUE_TOO_LONG || ex.status() == ApplyStatus.KEY_TOO_LONG ||
            ex.status() == ApplyStatus.UNIQUE_INDEX;
    }

    /** Writes a row that may fit into a put, although it does not fit into a batch, whose encoding is a few bytes longer. */
    private static void writeAlone(final KeyValueTable table, final byte[] key, final byte[] value, final long tag) {
        try {
            if (tag >= 0) {
                table.put(key, value, Duration.ofMillis(tag));
            } else {
                table.putAll(List.of(new Row(key, value, -tag)));
            }
        } catch (final KeyValueException ex) {
            throw !concernsOneRow(ex) ? ex : new KeyValueException(ex.status(), "table '" + table.name() + "', key 0x" +
                HexFormat.of().formatHex(key, 0, Math.min(key.length, SHOWN_KEY_BYTES_MAX)) + " (" + key.length + " bytes) with a value of " +
                value.length + " bytes: " + ReplyStatus.explain(ex.status()));
        }
    }
}
