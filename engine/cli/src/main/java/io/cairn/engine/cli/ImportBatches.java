package io.cairn.engine.cli;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.Limits;

import java.util.ArrayList;
import java.util.List;

/** Writes the rows of an export to a store in batches, splitting any batch that the store rejects as too large. Not thread-safe. */
final class ImportBatches implements ExportReader.Visitor {
    private static final int BATCH_BYTES_MAX = 256 << 10;

    private final KeyValueStore store;
    private final RowProgress progress;
    private final List<Row> rows = new ArrayList<>();
    private int tableId;
    private long bytes;
    /** The current batch size limit. It is halved when the store rejects a batch, because a cluster's limit is not known in advance. */
    private long bytesMax = BATCH_BYTES_MAX;
    private long writtenRows;

    ImportBatches(final KeyValueStore store, final RowProgress progress) {
        this.store = store;
        this.progress = progress;
    }

    @Override
    public void onTable(final String name) {
        flush();
        tableId = KeyValueStore.DEFAULT_TABLE.equals(name) ? store.id() : store.createTable(name).id();
    }

    @Override
    public void onRow(final Row row) {
        final int rowBytes = row.key().length + row.value().length;
        if (bytes + rowBytes > bytesMax || rows.size() == Limits.BATCH_OPERATIONS_MAX) {
            flush();
        }
        rows.add(row);
        bytes += rowBytes;
        progress.onRow();
    }

    void flush() {
        if (!rows.isEmpty()) {
            write(rows);
            rows.clear();
            bytes = 0;
        }
    }

    private void write(final List<Row> part) {
        final WriteBatch batch = new WriteBatch();
        for (final Row row : part) {
            if (row.expiryMs() == Long.MAX_VALUE) {
                batch.put(tableId, row.key(), row.value());
            } else {
                batch.putUntil(tableId, row.key(), row.value(), row.expiryMs());
            }
        }
        try {
            store.write(batch);
            writtenRows += part.size();
        } catch (final KeyValueException ex) {
            if (ex.status() != ReplyStatus.TOO_LARGE || part.size() == 1) {
                throw ex;
            }
            bytesMax = Math.min(bytesMax, part.stream().mapToLong(row -> row.key().length + row.value().length).sum() / 2);
            write(part.subList(0, part.size() / 2));
            write(part.subList(part.size() / 2, part.size()));
        }
    }

    long writtenRows() {
        return writtenRows;
    }
}
