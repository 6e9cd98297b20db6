package io.cairn.engine.cli.backup;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.command.Subcommand;
import io.cairn.engine.cli.store.KvSource;
import io.cairn.engine.cli.store.StoreOptions;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.export.Exporter;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.salvage.Losses;
import io.cairn.wal.io.MappedStorageIo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * Implements {@code cairn export}, which writes the tables of one consistent state to a file or a pipe. A file gets its final name only after it is
 * complete and fsynced, so a crash leaves either a full export or a partial file that {@code cairn import} rejects.
 */
@Command(
    name = "export",
    description = "Writes the tables, keys, values and expiry times of one consistent state to a file, for 'cairn import'.",
    footer = {"", "A cluster serves on meanwhile, and so does a program that has the data directory open."})
public final class ExportCommand extends Subcommand implements Runnable {
    @Mixin
    private StoreOptions store;

    @Mixin
    private TableOptions tableOptions;

    @Parameters(paramLabel = "FILE", description = "The file to create, a pipe, or - for standard output.")
    private Path file;

    @Override
    public void run() {
        final boolean isStandardOutput = "-".equals(file.toString());
        if (isStandardOutput && root.isJson()) {
            throw usageError("standard output carries the export: it takes no --json");
        }
        final boolean isStream = isStandardOutput || isPipeOrDevice(file);
        if (!isStream) {
            checkNewFile();
        }
        try (KvSource source = store.openSource(command(), root.console()); Version version = source.version()) {
            final ExportSummary summary = isStandardOutput ? writeToStandardOutput(version) : isStream ? writeToPipe(version) : writeToFile(version);
            if (store.mayReadStale()) {
                root.console().err().println("cairn: warning: with --read-from=local, the export may lack acknowledged writes after entry " +
                    version.index() + "; leave the option out for a current one");
            }
            // A pipe may be standard output under another name.
            (isStream ? root.console().err() : root.console().out()).println(
                describe(summary, version.isSalvaged(), version.losses(), root.isJson()));
        } catch (final IOException | UncheckedIOException ex) {
            throw new CliFailure((isStandardOutput ? "standard output" : file) + ": cannot be written: " + ErrorMessages.describe(ex));
        }
    }

    static String describe(final ExportSummary summary, final boolean isSalvaged, final boolean isJson) {
        return describe(summary, isSalvaged, Losses.NONE, isJson);
    }

    private static String describe(final ExportSummary summary, final boolean isSalvaged, final Losses losses, final boolean isJson) {
        if (!isJson) {
            return "OK tables=" + summary.tables() + " rows=" + summary.rows() + " index=" + summary.index() + (isSalvaged ? " salvaged=true" : "");
        }
        final Json json = new Json().object().put("tables", summary.tables()).put("rows", summary.rows()).put("index", summary.index());
        if (summary.position() != null) {
            json.put("position", summary.position().toString());
        }
        if (!losses.equals(Losses.NONE)) {
            putLosses(json, losses);
        }
        return (isSalvaged ? json.put("salvaged", true) : json).endObject().toString();
    }

    private static void putLosses(final Json json, final Losses losses) {
        final HexFormat hex = HexFormat.of();
        json.array("lost");
        losses.keys().forEach((table, ranges) -> ranges.forEach(keys -> json.object().put("table", table)
            .put("fromHex", hex.formatHex(keys.from())).put("toHex", keys.to() == null ? "" : hex.formatHex(keys.to())).endObject()));
        json.endArray().array("notApplied");
        losses.entries().forEach(run -> json.object().put("first", run.first()).put("last", run.last()).endObject());
        json.endArray();
    }

    private static boolean isPipeOrDevice(final Path path) {
        return Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path);
    }

    private void checkNewFile() {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new CliFailure(file + ": exists already; name a new file");
        }
        final Path directory = file.toAbsolutePath().getParent();
        if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
            throw new CliFailure(file + ": cannot be created: " + directory + " is not a directory that can be written to; name another file");
        }
    }

    /** Signals are not deferred, because the reader of a pipe can block a write for any time, and there is no file to remove. */
    private ExportSummary writeToStandardOutput(final Version version) throws IOException {
        final Console console = root.console();
        console.interruption().deferExit(false);
        final Runnable checkOutput = () -> {
            if (console.hasOutputFailed()) {
                throw new CliFailure("standard output: " + console.outputError() + "; the export is incomplete");
            }
        };
        final ExportSummary summary = Exporter.write(version, tableOptions.selection(), console.bytes(), checkOutput);
        checkOutput.run();
        return summary;
    }

    private ExportSummary writeToPipe(final Version version) throws IOException {
        root.console().interruption().deferExit(false);
        try (OutputStream out = new FileOutputStream(file.toFile())) {
            return write(version, out);
        }
    }

    private ExportSummary writeToFile(final Version version) throws IOException {
        final Path directory = file.toAbsolutePath().getParent();
        // A temporary file is readable only by its owner, which is appropriate for a copy of all data.
        final Path partial = Files.createTempFile(directory, "cairn-export-", ".partial");
        try {
            final ExportSummary summary;
            try (FileOutputStream out = new FileOutputStream(partial.toFile())) {
                summary = write(version, out);
                out.getFD().sync();
            }
            Files.move(partial, file);
            new MappedStorageIo().forceDirectory(directory);
            return summary;
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private ExportSummary write(final Version version, final OutputStream out) throws IOException {
        return Exporter.write(version, tableOptions.selection(), out, new RowProgress(root.console(), "exported", 0)::onRow);
    }
}
