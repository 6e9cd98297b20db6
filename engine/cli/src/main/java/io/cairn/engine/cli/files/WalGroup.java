package io.cairn.engine.cli.files;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.DirectoryArgument;
import io.cairn.engine.cli.command.DirectoryCommand;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupLock;
import io.cairn.engine.node.backup.BackupLogInspector;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.wal.WalFinding;
import io.cairn.wal.WalInspector;
import io.cairn.wal.WalRehearsal;
import io.cairn.wal.WalVerification;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Implements {@code cairn wal dump|verify|replay}, which read a node's log without modifying it. */
@Command(name = "wal", description = "Shows, verifies and replays the write-ahead log of a node.", synopsisSubcommandLabel = "COMMAND")
public final class WalGroup extends DirectoryCommand {
    private static final String SUBDIRECTORY = "wal";
    private static final String DIR = "Data directory or log directory.";

    @Command(name = "dump", description = "Shows segments and records, damaged ones included.")
    void dump(
        @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory, log directory or backup.") final List<String> words,
        @Mixin final WalDump.Selection selection,
        @Mixin final ConfigurationOptions configuration) {
        final StorageIo io = new MappedStorageIo();
        final Path dir = logDirectory(io, words, configuration);
        if (!BackupDirectory.isBackup(io, dir)) {
            new WalDump(log(io, dir), selection, root).run(dir);
            return;
        }
        final DirectoryLock lock = BackupLock.forReader(io, dir);
        try (lock) {
            final BackupLogInspector backup = new BackupLogInspector(io, dir);
            if (backup.segments().isEmpty()) {
                throw new CliFailure("no log in " + dir + ": it has only snapshots; take backups with --log");
            }
            new WalDump(backup, selection, root).run(dir);
        }
    }

    @Command(name = "verify", description = {
        "Checks every byte of the log, unused ones included. Exit code 1 if anything is wrong, or if there is no log.",
        "Leftovers of a crash that the next start recovers without loss are reported, but are not errors.",
        "Stop the node first: writes in progress are reported as damage."})
    void verify(
        @Parameters(arity = "0..1", paramLabel = "DIR", description = DIR) final List<String> words,
        @Mixin final ConfigurationOptions configuration) {
        final StorageIo io = new MappedStorageIo();
        final Path dir = logDirectory(io, words, configuration);
        log(io, dir);
        final WalVerification verification = WalRehearsal.verify(io, dir);
        final List<WalFinding> findings = verification.findings();
        if (root.isJson()) {
            final Json json = new Json().object().put("directory", dir.toString()).put("segments", verification.segmentCount())
                .put("records", verification.recordCount()).put("firstIndex", verification.firstIndex())
                .put("lastIndex", verification.lastIndex());
            if (!verification.leftovers().isEmpty()) {
                array(json, "leftovers", verification.leftovers());
            }
            array(json.put("whole", verification.isGood()), "findings", findings);
            root.console().printLine(json.endObject().toString());
        } else {
            verification.leftovers().forEach(leftover ->
                root.console().out().println(leftover + " (left by a crash: the next start recovers it without loss)"));
            findings.forEach(root.console().out()::println);
            final String range = verification.recordCount() == 0 ? "" : ", index " + verification.firstIndex() + " to " + verification.lastIndex();
            root.console().out().printf(Locale.ROOT, "%d segments, %d records%s: %s%n", verification.segmentCount(), verification.recordCount(),
                range, verification.isGood() ? "whole" : "damaged");
        }
        if (!verification.isGood()) {
            final String count = findings.size() + (findings.size() == 1 ? " finding in " : " findings in ");
            throw new CliFailure(count + dir + ", the first: " + findings.get(0));
        }
    }

    private static void array(final Json json, final String name, final List<WalFinding> findings) {
        json.array(name);
        findings.forEach(finding -> json.object().put("file", finding.file().toString()).put("offset", finding.offset())
            .put("index", finding.index()).put("message", finding.reason()).endObject());
        json.endArray();
    }

    @Command(name = "replay", description = {
        "Replays a stopped node's log into a state machine, and shows the digest of the state.",
        "Nothing in the directory is changed; one that a live process has open is refused."})
    void replay(
        @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory, or a copy of one.") final List<String> words,
        @Mixin final WalReplay.Options options) throws IOException {
        final DirectoryArgument argument = argument(words);
        argument.subdirectoryOrSelf(SUBDIRECTORY);
        new WalReplay(new MappedStorageIo(), options, root).run(argument.directory(), command().getCommandSpec());
    }

    private Path logDirectory(final StorageIo io, final List<String> words, final ConfigurationOptions configuration) {
        final Path named = argument(words).subdirectoryOrSelf(SUBDIRECTORY);
        return BackupDirectory.isBackup(io, named) ? named : configuration.directory(ConfigKeys.WAL_DIR, named);
    }

    private static WalInspector log(final StorageIo io, final Path dir) {
        final WalInspector inspector = new WalInspector(io, dir);
        if (!inspector.isLog() && BackupCatalog.isBackup(io, dir)) {
            throw new CliFailure(dir + ": this is a backup; check it with cairn backup --verify --to " + dir);
        }
        if (!inspector.isLog()) {
            throw new CliFailure("no log in " + dir + ": it has no valid segment; name a data directory or its wal directory");
        }
        return inspector;
    }
}
