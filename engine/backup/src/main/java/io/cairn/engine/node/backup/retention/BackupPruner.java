package io.cairn.engine.node.backup.retention;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupFiles;
import io.cairn.engine.node.backup.BackupInfo;
import io.cairn.engine.node.backup.BackupLock;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.BackupPoint;
import io.cairn.engine.node.backup.CatalogFile;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.Retention;
import io.cairn.engine.storage.History;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes the backups that {@link Retention} gives up, and the files that only they need. The caller holds the writer's lock. Not thread-safe.
 *
 * <p>One snapshot that shares no file with the newest is kept too, for {@code restore --snapshot}, unless the volume is full. Backups of a directory
 * share the node's own snapshots, so deleting one frees those files only once the node has taken a newer snapshot. If a file cannot be deleted, each
 * backup warns and tries again, and {@code --prune} fails.
 *
 * <p>Crash safety: the catalogue withdraws a promise before its files go, and a snapshot goes before its base. A crash leaves only unused files,
 * which the next run deletes. If the volume has no room even for the catalogue, the files go first. A crash then makes the next run report as lost
 * what was to be deleted anyway.
 */
public final class BackupPruner {
    private final BackupOptions options;
    private final StorageIo io;
    private final Path dir;
    private final BackupFiles files;
    private boolean hasWarnedOfClock;
    /** The time of a separate, earlier run; or 0. */
    private long earlierRunMs;

    public BackupPruner(final BackupOptions options) {
        this(options, new BackupFiles(options.io(), options.directory(), options.throttle()));
    }

    public BackupPruner(final BackupOptions options, final BackupFiles files) {
        this.options = options;
        this.files = files;
        io = options.io();
        dir = options.directory();
    }

    /**
     * Records the time of this run, and lets it confirm that of an earlier one. So backups also expire if no new ones are added. Call it once for a
     * backup or a requested pruning. A crash after it only delays deletions.
     */
    public BackupPruner asNewRun() {
        if (options.retention().ageMs() == 0) {
            return this;
        }
        synchronized (files) {
            final BackupCatalog catalog = files.catalog();
            final long nowMs = options.clock().time();
            final long recordedMs = catalog.promised().prunedMs();
            if (Math.abs(nowMs - recordedMs) >= Retention.UNCONFIRMED_STEP_MIN_MS && catalog.catalogDamage().isEmpty()) {
                earlierRunMs = recordedMs < nowMs ? recordedMs : 0;
                recordIfRoom(catalog.promised().withPrunedMs(nowMs));
            }
        }
        return this;
    }

    private void recordIfRoom(final CatalogFile catalog) {
        try {
            files.record(catalog);
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NO_SPACE) {
                throw failure;
            }
        }
    }

    /**
     * Prunes, provided that every byte of the newest backup is intact. Returns the backups that were deleted.
     *
     * @param makesRoom true if the volume is full. The next backup then counts as taken, and the fallback and damaged files go too.
     * @throws EngineException if the newest backup is damaged, a reader is using the directory, or a file cannot be deleted.
     */
    public List<BackupPoint> verifyAndPrune(final boolean makesRoom) {
        synchronized (files) {
            if (plan(makesRoom) == null) {
                return List.of();
            }
        }
        // Asked before the verification too, which takes long.
        excludeReaders().close();
        final String damage = new BackupVerifier(options).verifyNewest();
        if (damage != null) {
            throw new DamagedException(dir + ": nothing was pruned, because the newest backup is not intact (" + damage + "); take a new one first");
        }
        return prune(makesRoom);
    }

    /** Like {@link #verifyAndPrune}, for a caller that has just verified the newest backup. */
    public List<BackupPoint> prune(final boolean makesRoom) {
        try (GradualRemoval removal = new GradualRemoval(io, dir)) {
            final Plan plan;
            final List<String> failures;
            synchronized (files) {
                plan = plan(makesRoom);
                if (plan == null) {
                    return List.of();
                }
                final DirectoryLock lock = excludeReaders();
                try (lock) {
                    failures = carryOut(plan, options.throttle().isLimited() && !makesRoom ? removal::delete : io::delete);
                }
            }
            removal.finish();
            if (!failures.isEmpty()) {
                throw new UndeletedException(dir + ": old backups were pruned, but " + failures.size() + " of their files or snapshots remain (" +
                    failures.get(0) + "); let this user delete them, and the next run does");
            }
            return plan.dropped();
        }
    }

    private DirectoryLock excludeReaders() {
        final DirectoryLock lock = BackupLock.tryExcludeReaders(io, dir);
        if (lock == null) {
            throw new InUseException(dir + ": nothing was pruned, because a restore or another reader is using the backup; let it finish");
        }
        return lock;
    }

    /** Returns null if there is nothing to do. */
    private Plan plan(final boolean makesRoom) {
        if (options.retention().equals(Retention.ALL)) {
            return null;
        }
        final BackupCatalog catalog = files.catalog();
        final BackupInfo info = catalog.info();
        final List<BackupPoint> own = catalog.points().stream().filter(point -> point.historyId() == info.historyId()).toList();
        if (own.isEmpty()) {
            return null;
        }
        final int first = firstKept(own, makesRoom);
        final long floorIndex = first == 0 ? catalog.floorIndex() : catalog.snapshots().floorKey(own.get(first).index());
        final CatalogFile promised = catalog.promised();
        final List<BackupPoint> kept = new ArrayList<>(catalog.points());
        kept.removeAll(new HashSet<>(own.subList(0, first)));
        final List<SnapshotManifest> snapshots = catalog.archive().unneeded(neededSnapshots(catalog, kept, floorIndex), !makesRoom);
        final List<String> leftovers = io.list(dir).stream()
            .filter(name -> SnapshotCopy.Removal.isLeftover(name, info.inheritedIndex(), makesRoom ? Long.MAX_VALUE : floorIndex)).toList();
        final List<Path> log = catalog.log().filesWithin(info.inheritedIndex(), floorIndex);
        if (first == 0 && snapshots.isEmpty() && leftovers.isEmpty() && log.isEmpty()) {
            return null;
        }
        // Later promises stay as they are, so that pruning never hides a loss.
        final List<BackupCatalog.Span> spans = new ArrayList<>(catalog.spansFrom(floorIndex));
        promised.missingFrom(catalog.spans()).stream().filter(lost -> lost.firstIndex() > floorIndex)
            .forEach(lost -> spans.add(new BackupCatalog.Span(lost.firstIndex(), 0, lost.lastIndex(), 0)));
        spans.sort(Comparator.comparingLong(BackupCatalog.Span::firstIndex));
        final CatalogFile next =
            new CatalogFile(floorIndex, promised.committedIndex(), promised.hasSeenFork(), promised.sourceId(), promised.prunedMs(), kept, spans);
        return new Plan(next, own.subList(0, first), snapshots, leftovers, log);
    }

    private int firstKept(final List<BackupPoint> points, final boolean makesRoom) {
        final long nowMs = options.clock().time();
        final long confirmedMs = Retention.confirmedTimeMs(points, earlierRunMs, nowMs, makesRoom);
        final int first = options.retention().firstKept(points, confirmedMs, makesRoom);
        if (!hasWarnedOfClock && first < options.retention().firstKept(points, nowMs, makesRoom)) {
            hasWarnedOfClock = true;
            options.onWarning().accept(dir + ": the time between " + Instant.ofEpochMilli(confirmedMs) + " and " + Instant.ofEpochMilli(nowMs) +
                " does not count towards the age of backups until a run at least an hour later confirms it; check the clock, " +
                "or prune with --keep alone");
        }
        return first;
    }

    /** A snapshot that no backup starts from, such as that of a restarted follower, is not needed if the log leads to it. */
    private static List<SnapshotManifest> neededSnapshots(final BackupCatalog catalog, final List<BackupPoint> kept, final long floorIndex) {
        final Set<String> starts = kept.stream().map(BackupPoint::snapshot).collect(Collectors.toSet());
        final long historyId = catalog.info().historyId();
        final List<SnapshotManifest> needed = new ArrayList<>(List.of(catalog.snapshots().lastEntry().getValue()));
        catalog.archive().list().stream().filter(manifest -> History.of(manifest) != historyId).forEach(needed::add);
        LogPoint previous = null;
        for (final SnapshotManifest manifest : catalog.snapshots().tailMap(floorIndex).values()) {
            final LogPoint point = LogPoint.of(manifest);
            if (previous == null || starts.contains(manifest.name()) || !catalog.log().reach(previous, point.index()).isSameEntry(point)) {
                needed.add(manifest);
            }
            previous = point;
        }
        return needed;
    }

    /** Deletes all that it can, and returns one line for each failure. */
    private List<String> carryOut(final Plan plan, final Consumer<Path> deletion) {
        recordIfRoom(plan.catalog());
        final SnapshotCopy.Removal removal = new SnapshotCopy.Removal(io, deletion, dir);
        final List<String> failures = new ArrayList<>();
        plan.leftovers().stream().map(removal::removeLeftover).filter(Objects::nonNull).forEach(failures::add);
        for (final Path file : plan.log()) {
            files.watch().remove(file);
            try {
                deletion.accept(file);
            } catch (final StorageException failure) {
                failures.add(failure.getMessage());
            }
        }
        // A snapshot that stays under its name would count as damaged without its bases.
        final Set<String> neededBases = new HashSet<>();
        for (final SnapshotManifest snapshot : plan.snapshots()) {
            if (!neededBases.contains(snapshot.name())) {
                files.watch().remove(dir.resolve(snapshot.name()));
                Optional.ofNullable(removal.remove(snapshot.name())).ifPresent(failures::add);
            }
            if (io.exists(dir.resolve(snapshot.name()))) {
                snapshot.base().ifPresent(base -> neededBases.add(base.name()));
            }
        }
        files.log().load();
        files.record(plan.catalog());
        return failures;
    }

    /** Returns true if a failure was caused by the backup's volume being full. */
    public static boolean isVolumeFull(final Throwable failure, final Path dir) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).anyMatch(cause -> cause instanceof StorageException storage &&
            storage.kind() == StorageException.Kind.NO_SPACE && storage.path() != null &&
            storage.path().toAbsolutePath().startsWith(dir.toAbsolutePath()));
    }

    private record Plan(CatalogFile catalog, List<BackupPoint> dropped, List<SnapshotManifest> snapshots, List<String> leftovers, List<Path> log) {
    }

    /** Thrown if the older backups are needed, because the newest is damaged. */
    public static final class DamagedException extends EngineException {
        private static final long serialVersionUID = 1L;

        DamagedException(final String message) {
            super(message);
        }
    }

    /** Thrown if a reader keeps pruning from deleting anything. */
    public static final class InUseException extends EngineException {
        private static final long serialVersionUID = 1L;

        InUseException(final String message) {
            super(message);
        }
    }

    /** Thrown after pruning has deleted everything else, if some files could not be deleted. */
    public static final class UndeletedException extends EngineException {
        private static final long serialVersionUID = 1L;

        UndeletedException(final String message) {
            super(message);
        }
    }
}
