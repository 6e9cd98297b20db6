package io.cairn.engine.cli.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.DirectoryArgument;
import io.cairn.engine.cli.command.DirectoryCommand;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.ConnectionOptions;
import io.cairn.engine.cli.store.KvNode;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.MappedStorageIo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Implements {@code cairn backup}, which backs up a cluster or a running or stopped node. */
@Command(
    name = "backup",
    description = "Backs up a cluster, or a running or stopped single node. Only what is new is copied; what is reused is verified.",
    footer = {
        "",
        "The backup has every write acknowledged before it began. A source that cannot show that, such as the DIR of a cluster member or a "
            + "snapshot directory alone, is refused without --allow-stale. 'cairn restore' brings it back.",
        "",
        "--list, --verify, --repair and --prune take no backup and need no source: cairn backup --verify --to BACKUP.",
        "",
        "With --follow, a line (or JSON document) with the last entry and the lag is printed every 10 s. SIGINT or SIGTERM copies the last "
            + "writes and stops; after a kill, the same command continues.",
        "",
        "The fields of --json include name, index (the last entry), takenMs, snapshot, current, gaps and damaged (the number of findings)."
    })
public final class BackupCommand extends DirectoryCommand implements Runnable {
    private static final Pattern AGE = Pattern.compile("0*([1-9]\\d{0,8})\\h*(s|secs?|seconds?|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?)");

    @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory, or its snapshot directory.")
    private List<String> positionals;

    @Option(names = "--cluster", paramLabel = "HOST:PORT,...", description = "Members of a cluster instead of DIR: a current one is copied.")
    private String cluster;

    @Mixin
    private ConnectionOptions connection;

    @Option(names = "--to", paramLabel = "BACKUP", required = true, description = "Directory with earlier copies, or a new one.")
    private Path target;

    @Option(names = "--keep", paramLabel = "N", description = "Keep only the newest N backups, at least 2 (default: keep all).")
    private int keep;

    @Option(names = "--keep-for", paramLabel = "AGE",
        description = "Keep only what restores the last AGE, such as 7d or 36h. With --keep, a backup stays if either keeps it.")
    private String keepFor;

    @Option(names = "--list", description = "Only list the backups in BACKUP.")
    private boolean isListing;

    @Option(names = "--verify", description = "Only check every byte and every restore point of BACKUP. Exit code 1 if anything is wrong.")
    private boolean isVerifying;

    @Option(names = "--repair", description = "Only repair BACKUP from its parity, set other damaged files aside, and verify it.")
    private boolean isRepairing;

    @Option(names = "--prune", description = "Only apply --keep and --keep-for to BACKUP.")
    private boolean isPruning;

    @Option(names = "--rate", paramLabel = "SIZE", description = "Bytes per second, such as 64m; 0 for no limit (default: that of snapshots, 128m).")
    private String rate;

    @Option(names = "--log", description = "Also copy the log since the previous backup, for 'cairn restore --until'.")
    private boolean includesLog;

    @Option(names = "--follow", description = "Keep running, and append committed entries within about a second; implies --log.")
    private boolean isFollowing;

    @Option(names = "--allow-stale", description = "Accept a source that may lack acknowledged writes, such as a cluster member's directory.")
    private boolean isStaleAllowed;

    @Option(names = "--snapshot-dir", paramLabel = "DIR", description = "Same as --set snapshot.dir=DIR.")
    private Path snapshotDir;

    @Mixin
    private ConfigurationOptions configuration;

    @Override
    public void run() {
        final boolean hasDirectory = dataDir != null || positionals != null || snapshotDir != null;
        if (cluster != null && hasDirectory) {
            throw usageError("name a data directory or a cluster, not both");
        }
        if (!hasDirectory && configuration.firstGivenOption() != null) {
            throw usageError(configuration.firstGivenOption() + " is for the backup of a data directory; name one, or leave it out");
        }
        final Path wal = KvNode.conclude(() -> configuration.directory(ConfigKeys.WAL_DIR, null));
        if (snapshotDir == null) {
            snapshotDir = configuration.directory(ConfigKeys.SNAPSHOT_DIR, null);
        }
        if (cluster == null) {
            connection.rejectIfGiven(command());
        }
        if (isFollowing && isStaleAllowed) {
            throw usageError("--follow copies only committed entries; leave out --allow-stale");
        }
        final Backup backup = new Backup(target).rateBytesPerSecond(bytesPerSecond()).progress(root.console().progress())
            .sourceLog(wal).includeLog(includesLog).allowStale(isStaleAllowed).onWarning(root.console()::warn);
        try {
            backup.retain(keep);
        } catch (final IllegalArgumentException ex) {
            throw usageError("--keep=" + keep + " is out of bounds; it takes 2 or more, or 0 for all");
        }
        if (keepFor != null) {
            backup.retainFor(age());
        }
        if (isListing || isVerifying || isRepairing || isPruning) {
            runWithoutSource(backup, hasDirectory || cluster != null || isFollowing);
            return;
        }
        if (isFollowing) {
            follow(backup, new FollowReport(root.console(), root.isJson()));
            return;
        }
        final SnapshotCopy.Result result = cluster == null ? takeFromDirectory(backup) : takeFromCluster(backup);
        final Backup.Point point = backup.points().stream().filter(listed -> listed.index() == backup.report().index()).findFirst()
            .orElseThrow(() -> new CliFailure(target + ": files of the new backup were deleted; stop what deletes them, and back up again"));
        print(result, backup.report(), point);
    }

    /** A bare number and the unit m are refused: taking days for milliseconds, or months for minutes, would delete backups. */
    private Duration age() {
        final Matcher age = AGE.matcher(keepFor.strip().toLowerCase(Locale.ROOT));
        if (!age.matches()) {
            throw usageError("--keep-for '" + keepFor + "' is not an age; give a whole number of s, min, h, d or w, such as 7d");
        }
        final ChronoUnit unit = switch (age.group(2).charAt(0)) {
            case 's' -> ChronoUnit.SECONDS;
            case 'm' -> ChronoUnit.MINUTES;
            case 'h' -> ChronoUnit.HOURS;
            case 'd' -> ChronoUnit.DAYS;
            default -> ChronoUnit.WEEKS;
        };
        return unit.getDuration().multipliedBy(Long.parseLong(age.group(1)));
    }

    private void runWithoutSource(final Backup backup, final boolean hasSource) {
        if (hasSource || Stream.of(isListing, isVerifying, isRepairing, isPruning).filter(isGiven -> isGiven).count() > 1) {
            throw usageError("--list, --verify, --repair and --prune take no backup; give one of them, with --to BACKUP and without a source");
        }
        if (isPruning != (keep > 0 || keepFor != null)) {
            throw usageError(isPruning ? "--prune needs --keep N or --keep-for AGE" : "--keep and --keep-for are for a backup or --prune");
        }
        BackupDirectory.checkIsBackup(new MappedStorageIo(), target);
        final BackupInspection inspection = new BackupInspection(backup, target, root);
        if (isListing) {
            inspection.list();
        } else if (isVerifying) {
            inspection.verify();
        } else if (isRepairing) {
            inspection.repair();
        } else {
            inspection.prune();
        }
    }

    private void follow(final Backup backup, final FollowReport report) {
        if (cluster == null) {
            report.run(backup.follow(argument(positionals).directory(), snapshotDir));
            return;
        }
        try (CairnClient client = CairnClient.connect(connection.context(cluster))) {
            report.run(backup.follow(client));
        }
    }

    static String describe(final Backup.Gap gap) {
        return "gap in the log: entries " + gap.firstIndex() + " to " + gap.lastIndex() + " are no longer available, so a restore cannot stop at " +
            "them; back up more often, or raise log.trailing.bytes";
    }

    static Json putGaps(final Json json, final List<Backup.Gap> gaps) {
        json.array("gaps");
        gaps.forEach(gap -> json.object().put("firstIndex", gap.firstIndex()).put("lastIndex", gap.lastIndex()).endObject());
        return json.endArray();
    }

    private void print(final SnapshotCopy.Result result, final Backup.Report report, final Backup.Point point) {
        final boolean isSalvaged = point.isSalvaged();
        report.warnings().forEach(root.console()::warn);
        report.gaps().forEach(gap -> root.console().warn(describe(gap)));
        final SnapshotManifest manifest = result.manifest();
        if (root.isJson()) {
            final Json json = new Json().object().put("name", point.name()).put("index", report.index()).put("createdMs", manifest.createdMs())
                .put("takenMs", point.takenAt().toEpochMilli()).put("snapshot", manifest.name())
                .put("copiedBytes", result.copiedBytes()).put("current", report.isCurrent()).put("damaged", report.warnings().size());
            root.console().printLine(putGaps(isSalvaged ? json.put("salvaged", true) : json, report.gaps()).endObject().toString());
        } else {
            root.console().printLine("OK " + point.name() + " index=" + report.index() + " taken=" + point.takenAt() +
                " copied=" + result.copiedBytes() +
                report.gaps().stream().map(gap -> " gap=" + gap.firstIndex() + "-" + gap.lastIndex()).collect(Collectors.joining()) +
                (isSalvaged ? " salvaged=true" : ""));
        }
    }

    private SnapshotCopy.Result takeFromDirectory(final Backup backup) {
        final DirectoryArgument argument = argument(positionals);
        final Path snapshots = argument.subdirectoryOrSelf(NodeStorage.SNAPSHOT_DIRECTORY);
        return snapshotDir == null ? backup.take(snapshots) : backup.take(argument.directory(), snapshotDir);
    }

    private SnapshotCopy.Result takeFromCluster(final Backup backup) {
        try (CairnClient client = CairnClient.connect(connection.context(cluster))) {
            return backup.take(client);
        }
    }

    private long bytesPerSecond() {
        return KvNode.conclude(() -> EffectiveConfiguration.builder().set(ConfigKeys.SNAPSHOT_RATE.name(), rate == null ?
            ConfigKeys.SNAPSHOT_RATE.defaultValue() : rate).conclude()).sizeBytes(ConfigKeys.SNAPSHOT_RATE);
    }
}
