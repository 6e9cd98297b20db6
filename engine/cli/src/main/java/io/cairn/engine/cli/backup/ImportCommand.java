package io.cairn.engine.cli.backup;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.command.Subcommand;
import io.cairn.engine.cli.store.KvNode;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.cli.store.StoreOptions;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.export.ExportReader;
import io.cairn.engine.export.Importer;
import io.cairn.engine.export.InvalidExportException;
import io.cairn.engine.export.SelectedRecords;
import io.cairn.engine.export.TableSelection;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Implements {@code cairn import}. It verifies an entire file before it writes. A pipe can be read only once, so it is verified row by row. */
@Command(
    name = "import",
    description = "Writes the tables, keys, values and expiry times of a file from 'cairn export' to a cluster or a data directory.",
    footer = {
        "",
        "A whole file is verified before anything is written, and a pipe row by row; either may be compressed with gzip. Keys whose time has passed "
            + "stay absent. Readers see the rows as they arrive. An import that was interrupted can be repeated with --merge."
    })
public final class ImportCommand extends Subcommand implements Runnable {
    @Mixin
    private StoreOptions store;

    @Mixin
    private TableOptions tableOptions;

    @Option(names = "--merge", description = "Accept tables that have keys already. The file's values replace those of the same keys.")
    private boolean isMerging;

    @Parameters(paramLabel = "FILE", description = "The export: a file, a pipe, or - for standard input.")
    private Path file;

    /** Collects the names of the selected tables and the sizes of their largest value and row during the verification pass. */
    private static final class Validation implements ExportReader.Visitor {
        private final List<String> tables = new ArrayList<>();
        private int valueBytesMax;
        private int rowBytesMax;
        /** The selected rows of a file, and all its rows. Both are -1 for a pipe. */
        private long selectedRows = -1;
        private long rows = -1;

        @Override
        public void onTable(final String name) {
            tables.add(name);
        }

        @Override
        public void onRow(final Row row) {
            valueBytesMax = Math.max(valueBytesMax, row.value().length);
            rowBytesMax = Math.max(rowBytesMax, row.key().length + row.value().length);
        }
    }

    @Override
    public void run() {
        final boolean isStandardInput = "-".equals(file.toString());
        if (!isStandardInput && (!Files.exists(file) || Files.isDirectory(file))) {
            throw new CliFailure(
                file + ": " + (Files.exists(file) ? "is a directory" : "no such file") + "; name a file that 'cairn export' has written");
        }
        final String name = isStandardInput ? "standard input" : file.toString();
        final Validation survey = new Validation();
        final TableSelection selection = tableOptions.selection();
        try {
            if (!isStandardInput && Files.isRegularFile(file)) {
                final SelectedRecords records = new SelectedRecords(selection, survey, new RowProgress(root.console(), "verified", 0)::onRow);
                try (InputStream in = new FileInputStream(file.toFile())) {
                    survey.rows = records.readAll(ExportReader.open(name, in));
                }
                survey.selectedRows = records.rows();
            }
            try (InputStream in = isStandardInput ? root.console().in() : new FileInputStream(file.toFile())) {
                write(ExportReader.open(name, in), name, survey, selection);
            }
        } catch (final InvalidExportException ex) {
            throw new CliFailure(ex.getMessage());
        } catch (final IOException ex) {
            throw new CliFailure(name + ": cannot be read: " + ErrorMessages.describe(ex));
        }
    }

    private void write(final ExportReader reader, final String name, final Validation survey, final TableSelection selection) {
        final long rows = survey.selectedRows;
        try (KvTarget target = store.open(command(), root.console(), KvNode.Purpose.WRITE, false);
            KeyValueStore tables = target.keyValueStore()) {
            check(survey, target, tables);
            final boolean isSalvaged = reader.salvageWarning() != null;
            if (isSalvaged) {
                root.console().warn(reader.salvageWarning());
            }
            // The writer of a pipe can block a read for any time, so a signal must end the process at once.
            root.console().interruption().deferExit(rows >= 0);
            final RowProgress progress = new RowProgress(root.console(), "read", Math.max(0, survey.rows));
            final Importer importer = new Importer(tables, this::onNonEmptyTable, progress::onRow);
            try {
                root.console().printLine(ExportCommand.describe(importer.run(reader, selection), isSalvaged, root.isJson()));
            } catch (final IOException | KeyValueException | IllegalArgumentException | CliFailure ex) {
                final boolean isRepeatable = !(ex instanceof KeyValueException refusal && refusal.status() == ApplyStatus.UNIQUE_INDEX);
                throw new CliFailure(name + ": the import stopped after " + importer.writtenRows() + (rows < 0 ? "" : " of " + rows) +
                    (isRepeatable ? " rows, and can be repeated with --merge: " : " rows, and needs an empty store or a table without the index: ") +
                    (target.isServing() ? ex.getMessage() : target.stopReason()));
            }
        }
    }

    private void check(final Validation survey, final KvTarget target, final KeyValueStore tables) {
        final boolean isCluster = !(target instanceof KvNode);
        if (survey.valueBytesMax > target.valueBytesMax()) {
            throw new CliFailure(file + ": has a value of " + survey.valueBytesMax + " bytes, and this store takes " + target.valueBytesMax() +
                (isCluster ? " at most, as any cluster; split such values, or import into a single node" : "; raise wal.record.max"));
        }
        if (isCluster && survey.rowBytesMax > Limits.BASE_KEY_BYTES_MAX) {
            checkClusterTakes(survey, tables);
        }
        tables.tableNames().stream().filter(name -> survey.tables.contains(name) && Importer.isNonEmpty(tables.table(name)))
            .forEach(this::onNonEmptyTable);
    }

    /** A client does not know the members' limits. So it offers them a row of the largest sizes, under conditions that exclude each other. */
    private void checkClusterTakes(final Validation survey, final KeyValueStore tables) {
        final byte[] key = {0};
        try {
            tables.write(new WriteBatch().ifAbsent(key).ifEqual(key, key)
                .put(new byte[survey.rowBytesMax - survey.valueBytesMax], new byte[survey.valueBytesMax]));
        } catch (final KeyValueException ex) {
            if (ex.status() != ReplyStatus.TOO_LARGE && ex.status() != ApplyStatus.VALUE_TOO_LONG) {
                throw ex;
            }
            throw new CliFailure(file + ": has a row of " + survey.rowBytesMax + " bytes, more than this cluster or client takes, so nothing was " +
                "imported; raise wal.record.max on every member, and add --large-values");
        }
    }

    private void onNonEmptyTable(final String name) {
        if (!isMerging) {
            throw new CliFailure("table '" + name + "' has keys already; import into an empty store, or add --merge");
        }
    }
}
