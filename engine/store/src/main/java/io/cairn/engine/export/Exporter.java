package io.cairn.engine.export;

import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.typed.CodecRow;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.salvage.KeySpan;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Writes the tables of one version as an export. */
public final class Exporter {
    private Exporter() {
    }

    /**
     * Writes the export and flushes the stream. The codecs come first, so that an import can compare them before it writes to a table.
     *
     * @param onRow called for each row; may throw to abort.
     * @throws KeyValueException with {@code UNKNOWN_TABLE}, before anything is written, if a selected table does not exist.
     */
    public static ExportSummary write(final Version version, final TableSelection selection, final OutputStream out, final Runnable onRow)
        throws IOException {
        final Map<String, Integer> tables = VersionScan.tables(version);
        selection.requireAmong(tables.keySet(), "the store");
        final List<String> names = new ArrayList<>(tables.keySet());
        // Indexes refer to table ids, which an import changes. They are built again when a table is opened with them.
        names.remove(KeyValueStore.INDEXES_TABLE);
        names.removeIf(name -> !selection.includes(name) && !KeyValueStore.CODECS_TABLE.equals(name));
        names.sort(Comparator.comparing(name -> !KeyValueStore.CODECS_TABLE.equals(name)));
        final Map<Long, Boolean> leases = new HashMap<>();
        final ExportWriter writer = new ExportWriter(out, version.index(), version.isSalvaged());
        final SelectedRecords records = new SelectedRecords(selection, new Output(writer), onRow);
        try {
            for (final String name : names) {
                records.onTable(name);
                final boolean isCodecs = KeyValueStore.CODECS_TABLE.equals(name);
                scanIntact(version, name, tables.get(name), row -> {
                    if ((!isCodecs || !belongsToDroppedTable(row, tables)) && !belongsToLease(row, version, leases)) {
                        records.onRow(row);
                    }
                    return true;
                });
            }
        } catch (final UncheckedIOException ex) {
            throw ex.getCause();
        }
        writer.finish();
        return new ExportSummary(records.tables(), writer.rows(), version.index(), version.position());
    }

    private static void scanIntact(final Version version, final String name, final int tableId, final Predicate<Row> rows) {
        for (final KeySpan keys : version.losses().intactRanges(name)) {
            final byte[] from = RangeBounds.shortened(keys.from());
            final byte[] to = keys.to() == null ? new byte[0] : RangeBounds.shortened(keys.to());
            final boolean isAfterAllKeys = from.length == 0 && keys.from().length > 0;
            if (!isAfterAllKeys) {
                final ScanRange range = new ScanRange();
                range.from().wrap(new UnsafeBuffer(from), 0, from.length);
                range.to().wrap(new UnsafeBuffer(to), 0, to.length);
                VersionScan.rows(version, tableId, range, rows);
            }
        }
    }

    private static boolean belongsToDroppedTable(final Row row, final Map<String, Integer> tables) {
        final CodecRow codecs = CodecRow.parse(row.value());
        return codecs != null && codecs.tableId() != tables.getOrDefault(new String(row.key(), UTF_8), -1);
    }

    /** The keys of leases are left out, because nobody would renew or remove them after an import. */
    private static boolean belongsToLease(final Row row, final Version version, final Map<Long, Boolean> known) {
        return LeaseRules.isId(row.expiryMs()) && known.computeIfAbsent(row.expiryMs(), id -> {
            final Version.Answer answer = version.query(LeaseCommands.list(id, 1));
            if (answer.status() != ApplyStatus.OK) {
                throw new KeyValueException(answer.status());
            }
            return answer.body().capacity() > 0 && answer.body().getLong(0, ByteOrder.LITTLE_ENDIAN) == id;
        });
    }

    private record Output(ExportWriter writer) implements ExportReader.Visitor {
        @Override
        public void onTable(final String name) {
            try {
                writer.table(name);
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }

        @Override
        public void onRow(final Row row) {
            try {
                writer.row(row);
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }
    }
}
