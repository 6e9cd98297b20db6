package io.cairn.engine.cli.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.command.Subcommand;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.RestorePoint;
import io.cairn.engine.cli.store.KvNode;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupName;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.MappedStorageIo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** Implements {@code cairn restore}, which creates a new data directory from a backup. */
@Command(
    name = "restore",
    description = "Creates a new data directory from a backup; every byte is checked. If it is interrupted, run it again.",
    footer = {
        "",
        "To undo a mistake at entry N, restore --until N-1 from a backup taken with --log. TIME is local unless it names a zone:",
        "'2026-03-14 09:30:00', 2026-03-14T08:30:00Z, 09:30, 'yesterday 17:00 UTC', '10 minutes ago',",
        "'5:30 pm Europe/Rome', or @ and seconds or milliseconds since 1970. Ambiguous times are refused: a date alone,",
        "03/04/2026, a zone such as CST, or an hour that a clock change repeats."
    })
public final class RestoreCommand extends Subcommand implements Runnable {
    @Parameters(paramLabel = "BACKUP", description = "Directory that cairn backup wrote.")
    private Path backup;

    @Option(names = "--to", paramLabel = "DIR", description = "Data directory to create; it must be new or empty.")
    private Path dataDir;

    @Option(names = "--snapshot", paramLabel = "NAME",
        description = "A name that 'cairn backup' or its --list printed, or one of 'cairn snapshot list BACKUP' (default: the newest state).")
    private String name;

    @Option(names = "--until", paramLabel = "INDEX|TIME", description = "Last entry to include, or the time to go back to.")
    private String until;

    @Option(names = "--list", description = "Only list the entries and times that can be restored.")
    private boolean isListing;

    @Mixin
    private ConfigurationOptions configuration;

    @Override
    public void run() {
        if (isListing ? dataDir != null || until != null || name != null : dataDir == null) {
            throw usageError(isListing ? "--list restores nothing; use it alone" : "Missing required option: '--to=DIR'");
        }
        final RestorePoint point = RestorePoint.ofOption(command(), "--until", until);
        if (!Files.isDirectory(backup)) {
            throw new CliFailure(backup + ": no such directory; name one that cairn backup wrote");
        }
        final Backup source = new Backup(backup).progress(root.console().progress()).onWarning(root.console()::warn);
        if (isListing) {
            list(source.ranges());
            catalog().problems().forEach(root.console()::warn);
            return;
        }
        print(KvNode.conclude(() -> restore(source, configuration.context(dataDir), point)));
    }

    private BackupCatalog catalog() {
        return new BackupCatalog(new MappedStorageIo(), backup, ReadPace.NONE);
    }

    private Backup.Restored restore(final Backup source, final EngineContext context, final RestorePoint point) {
        if (point != null) {
            return point.time() == null ? source.restoreUntil(context, name, point.index()) : source.restoreUntil(context, name, point.time());
        }
        if (name == null) {
            return source.restore(context);
        }
        final BackupCatalog.Plan plan = catalog().plan(name);
        return new Backup.Restored(source.restore(context, name), plan.index(), Instant.ofEpochMilli(plan.timestampMs()));
    }

    private void list(final List<Backup.Range> ranges) {
        if (ranges.isEmpty()) {
            throw new CliFailure(backup + ": there is no readable snapshot; name a directory that cairn backup wrote");
        }
        if (root.isJson()) {
            final Json json = new Json().object().array("ranges");
            ranges.forEach(range -> json.object().put("firstIndex", range.firstIndex()).put("firstMs", range.firstTime().toEpochMilli())
                .put("lastIndex", range.lastIndex()).put("lastMs", range.lastTime().toEpochMilli()).endObject());
            root.console().printLine(json.endArray().endObject().toString());
        } else {
            ranges.forEach(range -> root.console().printLine(
                "entries " + range.firstIndex() + " to " + range.lastIndex() + ", " + range.firstTime() + " to " + range.lastTime()));
        }
    }

    private void print(final Backup.Restored restored) {
        final SnapshotManifest manifest = restored.snapshot();
        final String restoredName = until != null ? manifest.name() : new BackupName(manifest.name(), restored.index()).toString();
        final boolean isMember = ConfigurationCodec.decode(manifest.configuration()).clusterId() != 0;
        final boolean isSalvaged = catalog().isSalvaged(restored.index());
        if (root.isJson()) {
            final Json json = new Json().object().put("name", restoredName).put("index", restored.index())
                .put("createdMs", manifest.createdMs()).put("timestampMs", restored.time().toEpochMilli()).put("member", isMember);
            root.console().printLine((isSalvaged ? json.put("salvaged", true) : json).endObject().toString());
        } else {
            final String time = until == null ? "" : " time=" + restored.time();
            final String salvaged = isSalvaged ? " salvaged=true" : "";
            root.console().printLine("OK " + restoredName + " index=" + restored.index() + time + salvaged + (isMember ?
                ": make it the first member of a new cluster with cairn cluster recover --accept-loss --id N --data-dir " + dataDir : ""));
        }
    }
}
