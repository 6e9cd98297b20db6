package io.cairn.engine.cli.files;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.DirectoryArgument;
import io.cairn.engine.cli.command.DirectoryCommand;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.MachineOptions;
import io.cairn.engine.cli.store.KvNode;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupName;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.catalog.SnapshotVerifier.Survey;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.IdleStrategy;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Implements {@code cairn snapshot list|show|verify|take}. All except {@code take} are read-only, and work on the directory of a running or stopped
 * node.
 */
@Command(name = "snapshot", description = "Lists, shows, verifies and takes the snapshots of a node.", synopsisSubcommandLabel = "COMMAND")
public final class SnapshotGroup extends DirectoryCommand {
    private static final String SUBDIRECTORY = "snapshots";
    private static final String ROW = "%-46s %14s %6s %-24s %-11s %14s %6s %11s  %s%n";
    private static final String PART = "only a part of newer snapshots, and cannot be restored on its own";
    private static final String DIR = "Data directory or snapshot directory.";

    @Mixin
    private ConfigurationOptions configuration;

    @Command(name = "list", description = "Lists the snapshots, the oldest first. A part only holds pages of newer ones, and cannot be restored.")
    void list(@Parameters(arity = "0..1", paramLabel = "DIR", description = DIR) final List<String> words) {
        final SnapshotVerifier verifier = new SnapshotVerifier(new MappedStorageIo());
        final Path dir = snapshotDirectory(argument(words));
        final Json json = new Json().object().put("directory", dir.toString()).array("snapshots");
        final Survey survey = verifier.survey(dir);
        if (!root.isJson()) {
            root.console().out().printf(ROW, "NAME", "INDEX", "TERM", "CREATED", "KIND", "BYTES", "FORMAT", "COMPRESSION", "OLDEST NEEDED");
        }
        for (final String name : verifier.names(dir)) {
            final SnapshotManifest manifest = manifestOrNull(verifier, dir, name);
            if (root.isJson()) {
                json.object().put("name", name).put("readable", manifest != null);
                if (manifest != null) {
                    members(json, manifest);
                    members(json, survey, name);
                }
                json.endObject();
            } else if (manifest == null) {
                root.console().out().printf("%-46s damaged manifest; see cairn snapshot verify%n", name);
            } else {
                root.console().out().printf(ROW, name, manifest.index(), manifest.term(), Instant.ofEpochMilli(manifest.createdMs()),
                    survey.parts().contains(name) ? "part" : kind(manifest), manifest.storedBytes(), manifest.formatVersion(),
                    String.format(Locale.ROOT, "%.1f", compression(manifest)), oldestNeeded(survey, name));
            }
        }
        root.printJson(json.endArray().endObject());
    }

    @Command(name = "show", description = "Shows the manifest of a snapshot and its files.")
    void show(@Parameters(arity = "0..2", paramLabel = "DIR|NAME",
        description = "Data directory or snapshot directory, then the name of a snapshot (default: the newest).") final List<String> words) {
        final SnapshotVerifier verifier = new SnapshotVerifier(new MappedStorageIo());
        final DirectoryArgument argument = argument(words);
        final Path dir = snapshotDirectory(argument);
        final Survey survey = verifier.survey(dir);
        final String name = argument.positionals().isEmpty() ? newest(requireSnapshots(verifier, dir), survey) : selectedNames(
            verifier, dir, argument).get(0);
        final SnapshotManifest manifest = verifier.manifest(dir, name, this::warnOfRepair);
        final SnapshotManifest.PageImage pages = manifest.pages();
        if (root.isJson()) {
            final Json json = new Json().object().put("name", manifest.name());
            members(json, manifest);
            members(json, survey, name);
            json.put("timestampMs", manifest.timestampMs()).put("clusterId", Long.toHexString(manifest.clusterId()))
                .put("walChain", HexFormat.of().toHexDigits(manifest.walChain()))
                .put("machine", manifest.machineName()).put("machineVersion", manifest.machineVersion())
                .put("configurationBytes", manifest.configuration().length)
                .put("epoch", pages.epoch()).put("catalogRoot", pages.catalogRoot()).put("pageSize", pages.pageSize())
                .put("pageCount", pages.pageCount()).put("livePages", pages.livePages()).put("storedPages", pages.storedPages()).array("files");
            for (final SnapshotFile file : manifest.files()) {
                json.object().put("name", file.name()).put("bytes", file.lengthBytes()).put("checksum", HexFormat.of().toHexDigits(file.checksum()))
                    .put("linked", file.linked()).endObject();
            }
            root.console().printLine(json.endArray().endObject().toString());
            return;
        }
        line("name", manifest.name());
        line("last included", "index " + manifest.index() + ", term " + manifest.term() + ", log time " +
            Instant.ofEpochMilli(manifest.timestampMs()));
        line("created", Instant.ofEpochMilli(manifest.createdMs()));
        line("kind", manifest.isIncremental() ? "incremental on " + manifest.base().orElseThrow().name() : "full");
        line("restorable", survey.parts().contains(name) ? "no: it is " + PART :
            survey.oldestNeeded().containsKey(name) ? "yes" : "no: a directory that it needs is missing; see cairn snapshot verify");
        line("oldest needed", oldestNeeded(survey, name));
        line("format", manifest.formatVersion());
        line("compression", String.format(Locale.ROOT, "%.1f: %d bytes of live pages take %d in its chain", compression(manifest),
            manifest.liveBytes(), manifest.liveStoredBytes()));
        line("cluster", Long.toHexString(manifest.clusterId()));
        line("log chain", HexFormat.of().toHexDigits(manifest.walChain()));
        line("machine", manifest.machineName() + ", version " + manifest.machineVersion());
        line("configuration", manifest.configuration().length + " bytes");
        line("pages", pages.livePages() + " live of " + pages.pageCount() + ", " + pages.storedPages() + " stored here, " + pages.pageSize() +
            " bytes each, epoch " + pages.epoch() + ", catalog root " + pages.catalogRoot());
        for (final SnapshotFile file : manifest.files()) {
            line("file", String.format(Locale.ROOT, "%-24s %14d bytes  checksum %s%s", file.name(), file.lengthBytes(),
                HexFormat.of().toHexDigits(file.checksum()), file.linked() ? "  linked" : ""));
        }
    }

    @Command(name = "verify", description = "Checks every byte of the snapshots and of what they are built on, and the log of a backup. "
        + "Exit code 1 if anything is wrong, or if there is no snapshot that can be restored.")
    void verify(@Parameters(arity = "0..*", paramLabel = "DIR|NAME",
        description = "Data directory or snapshot directory, then names of snapshots (default: all).") final List<String> words) {
        final StorageIo io = new MappedStorageIo();
        final SnapshotVerifier verifier = new SnapshotVerifier(io);
        final DirectoryArgument argument = argument(words);
        final Path dir = snapshotDirectory(argument);
        final List<String> names = argument.positionals().isEmpty() ? requireSnapshots(verifier, dir) : selectedNames(verifier, dir, argument);
        final Json json = new Json().object().put("directory", dir.toString()).array("snapshots");
        final List<SnapshotFinding> findings = new ArrayList<>();
        final Map<String, List<SnapshotFinding>> known = new HashMap<>();
        int damaged = 0;
        int parts = 0;
        for (final String name : names) {
            root.console().progress().show("verifying " + name);
            final List<SnapshotFinding> found = verifier.verifyChain(dir, name, known);
            // List the snapshots again, because a running node may have deleted old ones during the verification.
            final Survey survey = verifier.survey(dir);
            final boolean isPart = survey.parts().contains(name);
            final boolean isBaseLost = found.size() > known.get(name).size();
            final boolean isReadable = !isBaseLost && !verifier.isLost(dir, name, known);
            final boolean hasParity = verifier.hasIntactParity(dir, name);
            final boolean isRestorable = isReadable && survey.oldestNeeded().containsKey(name);
            damaged += found.isEmpty() ? 0 : 1;
            parts += isPart ? 1 : 0;
            findings.addAll(found);
            if (root.isJson()) {
                json.object().put("name", name).put("part", isPart).put("restorable", isRestorable).put("whole", found.isEmpty())
                    .put("parity", hasParity).array("findings");
                found.forEach(finding -> json.object().put("file", finding.file()).put("offset", finding.offset()).put("page", finding.page())
                    .put("message", finding.message()).endObject());
                json.endArray().endObject();
            } else {
                found.forEach(finding -> root.console().out().println(finding));
                root.console().out().println(name + (!found.isEmpty() ? " is damaged" : isRestorable ? " is whole" :
                    isPart ? " is intact, but " + PART : " was removed meanwhile"));
                printRemedy(name, !found.isEmpty() && isReadable, !hasParity && isReadable && (isRestorable || isPart));
            }
        }
        json.endArray();
        final List<String> ofLog = argument.positionals().isEmpty() && BackupCatalog.isBackup(io, dir) ? verifyLog(io, dir, json) : List.of();
        root.printJson(json.put("damaged", damaged).endObject());
        if (damaged > 0) {
            throw new CliFailure(damaged + " of " + names.size() + " snapshots in " + dir + " damaged, first finding: " + findings.get(0));
        }
        if (argument.positionals().isEmpty() && parts == names.size() && verifier.survey(dir).oldestNeeded().isEmpty()) {
            throw new CliFailure("no snapshot in " + dir + " can be restored: it holds only parts, from a backup or transfer that did not finish");
        }
        if (!ofLog.isEmpty()) {
            throw new CliFailure(ofLog.get(0) + "; run cairn backup --repair --to " + dir);
        }
    }

    private Path snapshotDirectory(final DirectoryArgument argument) {
        final Path named = argument.subdirectoryOrSelf(SUBDIRECTORY);
        return BackupCatalog.isBackup(new MappedStorageIo(), named) ? named : configuration.directory(ConfigKeys.SNAPSHOT_DIR, named);
    }

    private void printRemedy(final String name, final boolean isRepairable, final boolean lacksParity) {
        if (isRepairable) {
            root.console().out().println(name + " has lost no data; a node replaces a damaged file when it reads or scrubs it, or run cairn compact" +
                " (in a backup, cairn backup --repair)");
        } else if (lacksParity) {
            root.console().err().println(name + " has no intact parity; a node's scrub writes it, and in a backup cairn backup --repair");
        }
    }

    private List<String> verifyLog(final StorageIo io, final Path backup, final Json json) {
        final List<String> findings = new BackupCatalog(io, backup, ReadPace.NONE).verifyLog();
        json.array("logFindings");
        findings.forEach(finding -> json.object().put("message", finding).endObject());
        json.endArray();
        findings.forEach(root::printText);
        return findings;
    }

    @Command(
        name = "take",
        description = {
            "Opens a data directory that no other process has open, and takes a snapshot of its state.",
            "The next start restores it and applies only the log after it."})
    void take(
        @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory.") final List<String> words,
        @Mixin final MachineOptions machine) {
        machine.check(command());
        final Path dir = argument(words).directory();
        final SnapshotManifest manifest;
        try (KvNode node = KvNode.open(dir, configuration, machine, root.console())) {
            final CompletableFuture<SnapshotManifest> taken = node.engine().takeSnapshot();
            final IdleStrategy backoff = KvTarget.newIdleStrategy();
            while (!taken.isDone() && node.engine().isServing()) {
                // In invoker mode the engine has no threads of its own, so this call runs it.
                backoff.idle(node.engine().doWork());
            }
            manifest = manifestOrThrow(taken, node);
        }
        final Json json = new Json().object().put("name", manifest.name());
        members(json, manifest);
        root.print(json.endObject(), manifest.name() + "  index " + manifest.index() + ", term " + manifest.term() + ", " + kind(manifest)
            + ", " + manifest.storedBytes() + " bytes");
    }

    private static SnapshotManifest manifestOrThrow(final CompletableFuture<SnapshotManifest> taken, final KvNode node) {
        try {
            final SnapshotManifest manifest = taken.getNow(null);
            if (manifest == null) {
                throw new CliFailure("no snapshot was taken: " + node.stopReason());
            }
            return manifest;
        } catch (final CompletionException ex) {
            throw new CliFailure("no snapshot was taken, and nothing else changed: " + ErrorMessages.describe(ex.getCause()));
        }
    }

    private static List<String> requireSnapshots(final SnapshotVerifier verifier, final Path dir) {
        final List<String> names = verifier.names(dir);
        if (names.isEmpty()) {
            throw new CliFailure("no snapshot in " + dir);
        }
        return names;
    }

    /**
     * Returns the newest snapshot that is not merely a part of another. Parts can be the newest directories while a snapshot transfer is in progress.
     */
    private static String newest(final List<String> names, final Survey survey) {
        return names.stream().filter(name -> !survey.parts().contains(name)).reduce((older, newer) -> newer).orElse(names.get(names.size() - 1));
    }

    private static List<String> selectedNames(final SnapshotVerifier verifier, final Path dir, final DirectoryArgument argument) {
        final List<String> names = requireSnapshots(verifier, dir);
        final List<String> selected = argument.positionals().stream().map(word -> BackupName.parse(word).snapshot()).toList();
        for (final String word : selected) {
            if (!names.contains(word)) {
                throw new CliFailure("no snapshot " + word + " in " + dir + "; see cairn snapshot list");
            }
        }
        return selected;
    }

    private void warnOfRepair(final SnapshotFinding finding) {
        root.console().warn(finding + "; check the disk, and run cairn compact or cairn backup --repair");
    }

    private SnapshotManifest manifestOrNull(final SnapshotVerifier verifier, final Path dir, final String name) {
        try {
            return verifier.manifest(dir, name, this::warnOfRepair);
        } catch (final SnapshotException ex) {
            return null;
        }
    }

    private static void members(final Json json, final SnapshotManifest manifest) {
        json.put("index", manifest.index()).put("term", manifest.term()).put("createdMs", manifest.createdMs())
            .put("incremental", manifest.isIncremental()).put("base", manifest.base().map(SnapshotManifest.SnapshotBase::name).orElse(null))
            .put("bytes", manifest.storedBytes()).put("format", manifest.formatVersion()).put("liveBytes", manifest.liveBytes())
            .put("liveStoredBytes", manifest.liveStoredBytes()).put("compressionRatio", compression(manifest));
    }

    private static void members(final Json json, final Survey survey, final String name) {
        json.put("part", survey.parts().contains(name)).put("restorable", survey.oldestNeeded().containsKey(name))
            .put("oldestNeeded", survey.oldestNeeded().get(name));
    }

    private static String oldestNeeded(final Survey survey, final String name) {
        return survey.oldestNeeded().getOrDefault(name, survey.parts().contains(name) ? "-" : "missing");
    }

    private static double compression(final SnapshotManifest manifest) {
        return (double)manifest.liveBytes() / Math.max(1, manifest.liveStoredBytes());
    }

    private static String kind(final SnapshotManifest manifest) {
        return manifest.isIncremental() ? "incremental" : "full";
    }

    private void line(final String label, final Object value) {
        root.console().out().printf("%-14s %s%n", label, value);
    }
}
