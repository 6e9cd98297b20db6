package io.cairn.engine.export;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.CodecRow;
import io.cairn.engine.client.typed.OwnTables;
import io.cairn.engine.node.events.ApiEvents;
import io.cairn.engine.table.StoredTables;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Writes the rows of an export to a store through its bulk loader. An import is not atomic, but it is idempotent, so it can be repeated after a crash
 * or an unknown outcome. Not thread-safe.
 */
public final class Importer implements ExportReader.Visitor {
    /** An export is in key order, so the loader sorts nothing, and small buffers let readers see the rows sooner. */
    private static final BulkLoader.Options OPTIONS = BulkLoader.Options.DEFAULT.withMemoryBytes(3 << 20);

    private final KeyValueStore store;
    private final Consumer<String> onNonEmptyTable;
    private final Runnable onRow;
    /** The codecs of the tables that are still to come, by table name. */
    private final Map<String, CodecRow> codecs = new HashMap<>();
    private final List<KeyValueTable> importedTables = new ArrayList<>();
    private boolean isInCodecs;
    private int tables;
    /** Null while rows are skipped. */
    private KeyValueTable table;
    /** Null until {@link #run}. */
    private BulkLoader loader;

    /**
     * @param onNonEmptyTable called with the name of a table that has keys, before anything is written to it; throws unless they are to be merged.
     * @param onRow called for each row, selected or not; may throw to abort.
     */
    public Importer(final KeyValueStore store, final Consumer<String> onNonEmptyTable, final Runnable onRow) {
        this.store = store;
        this.onNonEmptyTable = onNonEmptyTable;
        this.onRow = onRow;
    }

    /** Implements {@link KeyValueStore#importFrom} and {@link KeyValueStore#importTablesFrom}. */
    public static ExportSummary run(final KeyValueStore store, final InputStream in, final TableSelection selection, final boolean merge)
        throws IOException {
        final ExportReader reader = ExportReader.open("the export", in);
        if (reader.salvageWarning() != null) {
            ApiEvents.onBackupProblem(reader.salvageWarning());
        }
        return new Importer(store, name -> {
            if (!merge) {
                throw new IllegalStateException("table '" + name + "' has keys already, and the import stopped before it; pass merge to accept that");
            }
        }, () -> { }).run(reader, selection);
    }

    /**
     * Writes the selected rows and syncs the store. If the export is damaged or a table is refused, it writes the rows before that point. A missing
     * table is noticed at the end.
     */
    public ExportSummary run(final ExportReader reader, final TableSelection selection) throws IOException {
        final SelectedRecords records = new SelectedRecords(selection, this, onRow);
        try (BulkLoader opened = store.bulkLoader(OPTIONS)) {
            loader = opened;
            try {
                records.readAll(reader);
            } catch (final IOException | RuntimeException ex) {
                if (!isOutage(ex)) {
                    CloseHelper.quietClose(opened::finish);
                }
                throw ex;
            }
            final long index = opened.finish();
            // Again, because a program may have built an index meanwhile, from a part of the rows.
            importedTables.forEach(StoredTables::onImport);
            return new ExportSummary(tables, records.rows(), index);
        }
    }

    private static boolean isOutage(final Exception failure) {
        return failure instanceof KeyValueException failed && List.of(ReplyStatus.UNAVAILABLE, ReplyStatus.UNKNOWN).contains(failed.status());
    }

    /** Returns true if an existing table has keys that only a merge may replace. */
    public static boolean isNonEmpty(final KeyValueTable table) {
        return !OwnTables.contains(table.name()) && !table.scan(KeyRange.all().atMost(1)).isEmpty();
    }

    @Override
    public void onTable(final String name) {
        if (KeyValueStore.INDEXES_TABLE.equals(name)) {
            // Only an older release exports this table, whose rows refer to the table ids of its own store.
            table = null;
            return;
        }
        table = KeyValueStore.DEFAULT_TABLE.equals(name) ? store : store.createTable(name);
        if (isNonEmpty(table)) {
            onNonEmptyTable.accept(name);
        }
        final CodecRow names = codecs.remove(name);
        if (names != null) {
            store.table(name, KeyCodec.BYTES.named(names.keys()), Codec.BYTES.named(names.values()));
        }
        StoredTables.onImport(table);
        importedTables.add(table);
        isInCodecs = KeyValueStore.CODECS_TABLE.equals(name);
        tables++;
    }

    @Override
    public void onRow(final Row row) {
        if (table == null) {
            return;
        }
        final CodecRow names = isInCodecs && tables == 1 ? CodecRow.parse(row.value()) : null;
        if (names != null) {
            codecs.put(new String(row.key(), StandardCharsets.UTF_8), names);
            return;
        }
        loader.putUntil(table, row.key(), row.value(), row.expiryMs());
    }

    /** Returns the number of rows that the store has acknowledged. */
    public long writtenRows() {
        return loader == null ? 0 : loader.progress().rowsWritten();
    }
}
