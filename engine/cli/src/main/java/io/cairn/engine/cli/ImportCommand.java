package io.cairn.engine.cli;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Implements {@code cairn import}, which verifies an entire export and then writes it in batches. An import is not atomic, but it is idempotent, so
 * it can be repeated after a crash or an unknown outcome.
 */
@Command(
    name = "import",
    description = "Writes the tables, keys, values and expiry times of a file from 'cairn export' to a cluster or a data directory.",
    footer = {
        "",
        "The whole file is verified before anything is written; it may be compressed with gzip. Keys whose time has passed stay absent. Readers see "
            + "the rows as they arrive. An import that was interrupted can be repeated with --merge."
    })
final class ImportCommand implements Runnable {
    @ParentCommand
    private CairnCommand root;

    @Spec
    private CommandSpec spec;

    @Mixin
    private StoreOptions store;

    @Option(names = "--merge", description = "Accept tables that have keys already. The file's values replace those of the same keys.")
    private boolean merges;

    @Parameters(paramLabel = "FILE", description = "The export.")
    private Path file;

    /** Collects the table names and the largest value size during the verification pass. */
    private static final class Survey implements ExportReader.Visitor {
        private final List<String> tables = new ArrayList<>();
        private final RowProgress progress;
        private int valueBytesMax;

        private Survey(final RowProgress progress) {
            this.progress = progress;
        }

        @Override
        public void onTable(final String name) {
            tables.add(name);
        }

        @Override
        public void onRow(final Row row) {
            valueBytesMax = Math.max(valueBytesMax, row.value().length);
            progress.onRow();
        }
    }

    @Override
    public void run() {
        if (!Files.isRegularFile(file)) {
            throw new CliFailure(file + ": " + (Files.exists(file) ? "is not a regular file, and an import reads its file twice" : "no such file") +
                "; name a file that 'cairn export' has written");
        }
        final Survey survey = new Survey(new RowProgress(root.console(), "verified", 0));
        final long rows = ExportReader.read(file, survey);
        try (KvTarget target = store.open(spec.commandLine(), root.console(), KvNode.Purpose.WRITE, false);
            KeyValueStore tables = target.keyValueStore()) {
            check(survey, target, tables);
            final long index = write(target, tables, rows);
            root.console().answer(root.isJson() ?
                new Json().object().put("tables", survey.tables.size()).put("rows", rows).put("index", index).endObject().toString() :
                "OK tables=" + survey.tables.size() + " rows=" + rows + " index=" + index);
        }
    }

    private void check(final Survey survey, final KvTarget target, final KeyValueStore tables) {
        if (survey.valueBytesMax > target.valueBytesMax()) {
            throw new CliFailure(file + ": has a value of " + survey.valueBytesMax + " bytes, and this store takes " + target.valueBytesMax() +
                "; raise wal.record.max");
        }
        for (final String name : merges ? List.<String>of() : tables.tableNames()) {
            if (survey.tables.contains(name) && !tables.table(name).scan(KeyRange.all().atMost(1)).isEmpty()) {
                throw new CliFailure("table '" + name + "' has keys already; import into an empty store, or add --merge");
            }
        }
    }

    /** Writes all rows and syncs the store. Returns the log index up to which they are durable. */
    private long write(final KvTarget target, final KeyValueStore tables, final long rows) {
        final ImportBatches batches = new ImportBatches(tables, new RowProgress(root.console(), "imported", rows));
        try {
            ExportReader.read(file, batches);
            batches.flush();
            return tables.sync();
        } catch (final KeyValueException | CliFailure ex) {
            throw new CliFailure(file + ": the import stopped after " + batches.writtenRows() + " of " + rows +
                " rows, and can be repeated with --merge: " + (target.isServing() ? ex.getMessage() : target.reasonOfEnd()));
        }
    }
}
