package io.cairn.engine.cli;

import io.cairn.engine.versions.Version;
import io.cairn.fsm.ScanRange;
import io.cairn.wal.io.MappedStorageIo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;

/**
 * Implements {@code cairn export}, which writes all tables of one consistent state to a file. The file is renamed to its final name only after it is
 * complete and fsynced, so a crash leaves either a full export or a partial file that {@code cairn import} rejects.
 */
@Command(
    name = "export",
    description = "Writes all tables, keys, values and expiry times of one consistent state to a file, for 'cairn import'.",
    footer = {"", "A cluster serves on meanwhile. A data directory must not be open in another process."})
final class ExportCommand implements Runnable {
    @ParentCommand
    private CairnCommand root;

    @Spec
    private CommandSpec spec;

    @Mixin
    private StoreOptions store;

    @Parameters(paramLabel = "FILE", description = "The file to create.")
    private Path file;

    @Override
    public void run() {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS) || "-".equals(file.toString())) {
            throw new CliFailure(file + ": " + (Files.exists(file, LinkOption.NOFOLLOW_LINKS) ? "exists already" : "standard output is not supported")
                + "; name a new file");
        }
        final Path directory = file.toAbsolutePath().getParent();
        if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
            throw new CliFailure(file + ": cannot be created: " + directory + " is not a directory that can be written to; name another file");
        }
        try (KvTarget target = store.open(spec.commandLine(), root.console(), KvNode.Purpose.READ, false); Version version = target.version()) {
            final Map<String, Integer> tables = VersionScan.tables(version);
            final long rows = publish(version, tables, directory);
            if (store.mayReadStale()) {
                root.console().err().println("cairn: warning: with --read-from=local, the export may lack acknowledged writes after entry " +
                    version.index() + "; leave the option out for a current one");
            }
            root.console().answer(root.isJson() ?
                new Json().object().put("tables", tables.size()).put("rows", rows).put("index", version.index()).endObject().toString() :
                "OK tables=" + tables.size() + " rows=" + rows + " index=" + version.index());
        } catch (final IOException | UncheckedIOException ex) {
            throw new CliFailure(file + ": cannot be written: " + Explanation.of(ex));
        }
    }

    private long publish(final Version version, final Map<String, Integer> tables, final Path directory) throws IOException {
        // A temporary file is readable only by its owner, which is appropriate for a copy of all data.
        final Path partial = Files.createTempFile(directory, "cairn-export-", ".partial");
        try {
            final long rows;
            try (FileOutputStream out = new FileOutputStream(partial.toFile())) {
                rows = write(version, tables, new ExportWriter(out, version.index()));
                out.getFD().sync();
            }
            Files.move(partial, file);
            new MappedStorageIo().forceDirectory(directory);
            return rows;
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private long write(final Version version, final Map<String, Integer> tables, final ExportWriter writer) throws IOException {
        final RowProgress progress = new RowProgress(root.console(), "exported", 0);
        for (final Map.Entry<String, Integer> table : tables.entrySet()) {
            writer.table(table.getKey());
            VersionScan.rows(version, table.getValue(), new ScanRange(), row -> {
                try {
                    writer.row(row);
                } catch (final IOException ex) {
                    throw new UncheckedIOException(ex);
                }
                progress.onRow();
                return true;
            });
        }
        writer.finish();
        return writer.rows();
    }
}
