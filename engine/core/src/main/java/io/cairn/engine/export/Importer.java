package io.cairn.engine.export;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.Limits;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Writes the rows of an export to a store in batches, splitting any batch that the store rejects as too large. An import is not atomic, but it is
 * idempotent, so it can be repeated after a crash or an unknown outcome. Not thread-safe.
 */
public final class Importer implements ExportReader.Visitor {
    private static final int BATCH_BYTES_MAX = 256 << 10;
    /** Long enough that a row cannot expire between its put and the read of its expiry. */
    private static final Duration PROBE_TIME_TO_LIVE = Duration.ofDays(1);

    private final KeyValueStore store;
    private final Consumer<String> onNonEmptyTable;
    private final Runnable onRow;
    private final List<Row> rows = new ArrayList<>();
    /** The codecs of the tables that are still to come, by table name. */
    private final Map<String, CodecRow> codecs = new HashMap<>();
    private boolean isInCodecs;
    private int tables;
    private KeyValueTable table;
    private long bytes;
    /** The current batch size limit. It is halved when the store rejects a batch, because a cluster's limit is not known in advance. */
    private long bytesMax = BATCH_BYTES_MAX;
    private long writtenRows;

    /**
     * @param onNonEmptyTable called with the name of a table that has keys, before anything is written to it; throws unless they are to be merged.
     * @param onRow called for each row; may throw to abort.
     */
    public Importer(final KeyValueStore store, final Consumer<String> onNonEmptyTable, final Runnable onRow) {
        this.store = store;
        this.onNonEmptyTable = onNonEmptyTable;
        this.onRow = onRow;
    }

    /** Implements {@link KeyValueStore#importFrom}. */
    public static ExportSummary run(final KeyValueStore store, final InputStream in, final boolean merge) throws IOException {
        return new Importer(store, name -> {
            if (!merge) {
                throw new IllegalStateException("table '" + name + "' has keys already, and the import stopped before it; pass merge to accept that");
            }
        }, () -> { }).run(ExportReader.open("the export", in));
    }

    /** Writes all rows and syncs the store. */
    public ExportSummary run(final ExportReader reader) throws IOException {
        final long count = reader.read(this);
        flush();
        return new ExportSummary(tables, count, store.sync());
    }

    /** Returns true if an existing table has keys that only a merge may replace. */
    public static boolean isNonEmpty(final KeyValueTable table) {
        return !KeyValueStore.CODECS_TABLE.equals(table.name()) && !table.scan(KeyRange.all().atMost(1)).isEmpty();
    }

    @Override
    public void onTable(final String name) {
        flush();
        table = KeyValueStore.DEFAULT_TABLE.equals(name) ? store : store.createTable(name);
        if (isNonEmpty(table)) {
            onNonEmptyTable.accept(name);
        }
        final CodecRow names = codecs.remove(name);
        if (names != null) {
            store.table(name, KeyCodec.BYTES.named(names.keys()), Codec.BYTES.named(names.values()));
        }
        isInCodecs = KeyValueStore.CODECS_TABLE.equals(name);
        tables++;
    }

    @Override
    public void onRow(final Row row) {
        onRow.run();
        final CodecRow names = isInCodecs && tables == 1 ? CodecRow.parse(row) : null;
        if (names != null) {
            codecs.put(new String(row.key(), StandardCharsets.UTF_8), names);
            return;
        }
        final int rowBytes = row.key().length + row.value().length;
        if (bytes + rowBytes > bytesMax || rows.size() == Limits.BATCH_OPERATIONS_MAX) {
            flush();
        }
        rows.add(row);
        bytes += rowBytes;
    }

    private void flush() {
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
                batch.put(table.id(), row.key(), row.value());
            } else {
                batch.putUntil(table.id(), row.key(), row.value(), row.expiryMs());
            }
        }
        try {
            store.write(batch);
            writtenRows += part.size();
        } catch (final KeyValueException ex) {
            if (ex.status() != ReplyStatus.TOO_LARGE) {
                throw ex;
            }
            if (part.size() == 1) {
                put(part.get(0));
                writtenRows++;
                return;
            }
            bytesMax = Math.min(bytesMax, part.stream().mapToLong(row -> row.key().length + row.value().length).sum() / 2);
            write(part.subList(0, part.size() / 2));
            write(part.subList(part.size() / 2, part.size()));
        }
    }

    /**
     * Writes a row that fits into a put, but not into a batch, whose encoding is a few bytes longer. A put takes only a time to live, so a first put
     * finds the log time. The row then expires late by the time between the two puts, and never early.
     */
    private void put(final Row row) {
        if (row.expiryMs() == Long.MAX_VALUE) {
            table.put(row.key(), row.value());
            return;
        }
        table.put(row.key(), row.value(), PROBE_TIME_TO_LIVE);
        final Row probe = table.getRow(row.key());
        if (probe == null || probe.expiryMs() == Long.MAX_VALUE) {
            // Another client has deleted or replaced the row since, and its write is the later one.
            return;
        }
        final long remainingMs = row.expiryMs() - (probe.expiryMs() - PROBE_TIME_TO_LIVE.toMillis());
        if (remainingMs > 0) {
            table.put(row.key(), row.value(), Duration.ofMillis(remainingMs));
        } else {
            table.delete(row.key());
        }
    }

    /** Returns the number of rows that the store has acknowledged. */
    public long writtenRows() {
        return writtenRows;
    }
}
