package io.cairn.engine.node.backup.write;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupFiles;
import io.cairn.engine.node.backup.BackupInfo;
import io.cairn.engine.node.backup.BackupLock;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.BackupPoint;
import io.cairn.engine.node.backup.CatalogFile;
import io.cairn.engine.node.backup.LogArchive;
import io.cairn.engine.node.backup.LogGap;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.Retention;
import io.cairn.engine.node.backup.retention.BackupPruner;
import io.cairn.engine.node.backup.source.BackupSource;
import io.cairn.engine.node.backup.source.SegmentLogSource;
import io.cairn.engine.node.backup.source.UnreadableTailException;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SuspectMarkers;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.store.SnapshotHold;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Performs one backup run. Not thread-safe.
 *
 * <p>A damaged snapshot file is repaired from its parity. Any other damaged file is renamed to {@code NAME.damaged}, and copied again if the source
 * has it.
 *
 * <p>Crash safety: every file is fsynced and verified, then published by an atomic rename. The order is:
 * <ol>
 * <li>{@code backup.info} records the source's history id, before any file of that history exists. The catalogue records from
 * where on the entries of a member's directory may be uncommitted.</li>
 * <li>Log files are copied. They precede the snapshot so that the newest snapshot never lacks entries that the last completed run had, and so that
 * the source has little time to compact them.</li>
 * <li>Snapshots are copied, each after the ones it depends on.</li>
 * <li>The catalogue records the new backup, and {@code backup.info} its last entry. Old backups are then pruned.</li>
 * </ol>
 * After a crash the directory therefore restores to the last completed backup or a later state, and the next run completes the work.
 */
public final class BackupWriter implements SnapshotCopy.Target {
    private static final int ATTEMPTS = 5;

    private final BackupOptions options;
    private final StorageIo io;
    private final Path dir;
    private final BackupSource source;
    private final Set<String> warnings = new LinkedHashSet<>();
    private final BackupFiles files;
    private BackupCatalog existing;
    /** What the backup promised before this run changed anything. */
    private CatalogFile promised;
    private BackupInfo previousInfo;
    /** The last entry that this run takes from the source. */
    private long copiedIndex;
    private boolean isTailSkipped;
    private boolean isSalvaging;
    /** The source's log after the snapshot, as the last attempt found it, or null if that is not copied. */
    private SegmentLogSource.Tail tail;
    private boolean wasDamaged;
    private final EpochClock wallClock;
    /** Null unless this run adds a snapshot to a backup that follows the log. */
    private final LogFollower follower;
    /** The snapshot to copy, or null for the newest. */
    private SnapshotHold held;

    /**
     * Prepares a backup. No file is touched until {@link #run}.
     *
     * @param wallClock the clock against which the last copied entry bounds the clock offset if the source does not know it, or null.
     * @param follower  the follower that is copying the log meanwhile, or null. Its owner holds the directory's lock.
     */
    public BackupWriter(final BackupOptions options, final BackupSource source, final EpochClock wallClock, final LogFollower follower) {
        this.options = options;
        this.source = source;
        this.wallClock = wallClock;
        this.follower = follower;
        io = options.io();
        dir = options.directory();
        files = follower == null ? new BackupFiles(io, dir, options.throttle()) : follower.files();
    }

    /** Has the backup end with this snapshot, even if the source gets a newer one. The hold is closed once the files are open. */
    public BackupWriter exactly(final SnapshotHold snapshot) {
        held = snapshot;
        return this;
    }

    private String snapshotName() {
        return held == null ? null : held.top().name();
    }

    /** Runs the backup, and returns once all copied files are durable. */
    public Outcome run() {
        BackupDirectory.checkOutsideOfNode(io, dir);
        if (!hasOnlyLog()) {
            // A source without a snapshot is refused before the directory is created.
            copyFrom(source.io(), source.snapshots()).find(snapshotName());
        }
        final BackupLock lock = follower == null ? BackupLock.forWriter(options) : null;
        try (lock) {
            final Outcome outcome = copyMakingRoom();
            try {
                new BackupPruner(options, files).asNewRun().prune(false);
            } catch (final BackupPruner.UndeletedException remaining) {
                options.onWarning().accept(remaining.getMessage());
            } catch (final EngineException notPruned) {
                options.onWarning().accept("the backup is complete, and old ones are pruned later: " + notPruned.getMessage());
                if (follower != null) {
                    follower.maintenance().onPruningPutOff();
                }
            }
            return outcome;
        }
    }

    private Outcome copyMakingRoom() {
        try {
            return copyWithRetries();
        } catch (final SnapshotException | StorageException ex) {
            if (!BackupPruner.isVolumeFull(ex, dir) || options.retention().equals(Retention.ALL)) {
                throw ex;
            }
            try {
                new BackupPruner(options, files).verifyAndPrune(true);
            } catch (final BackupPruner.UndeletedException remaining) {
                options.onWarning().accept(remaining.getMessage());
            } catch (final EngineException refusal) {
                throw new StorageException(StorageException.Kind.NO_SPACE, dir, "the volume is full: make room; " + refusal.getMessage(), ex);
            }
            return copyWithRetries();
        }
    }

    private Outcome copyWithRetries() {
        for (int attempt = 1; ; attempt++) {
            try {
                return finish(hasOnlyLog() ? copyEmptySnapshot() : copyNewestIntact(copyFrom(source.io(), source.snapshots())));
            } catch (final UnreadableTailException ex) {
                if (attempt >= ATTEMPTS) {
                    skipTail(ex);
                }
            }
        }
    }

    private boolean hasOnlyLog() {
        return source.directory() != null && !isTailSkipped && source.directory().hasOnlyLog();
    }

    private SnapshotCopy.Result copyEmptySnapshot() {
        final Path snapshots = Path.of("/", NodeStorage.SNAPSHOT_DIRECTORY);
        try (SimulatedStorageIo memory = new SimulatedStorageIo(0)) {
            source.directory().writeEmptySnapshot(memory, snapshots, logPace());
            return copyNewest(copyFrom(memory, snapshots));
        }
    }

    private SnapshotCopy copyFrom(final StorageIo from, final Path snapshots) {
        return new SnapshotCopy(from, snapshots, io, dir).throttle(options.throttle()).progress(options.progress()).holds(source.holds())
            .onSuspect(source.onSuspect()).target(this);
    }

    private SnapshotCopy.Result copyNewest(final SnapshotCopy copy) {
        if (follower != null) {
            follower.checkHistory(historyId(copy.find(snapshotName())));
        }
        try {
            return copy.run(snapshotName());
        } catch (final SnapshotException failure) {
            if (existing == null) {
                checkNotRolledBack(copy.find(snapshotName()));
            }
            throw failure;
        }
    }

    /** A source whose snapshot is not newer than the backup's fails before it is prepared. If it has forked, that must be recorded too. */
    private void checkNotRolledBack(final SnapshotManifest newest) {
        synchronized (files) {
            final BackupCatalog catalog = files.catalog();
            if (catalog.snapshots().ceilingKey(newest.index()) != null && catalog.info().historyId() == historyId(newest)) {
                final LogPoint sourceEnd = readTail(LogPoint.of(newest));
                checkEntries(new Continuity(options, catalog, source.log(), List.of(newest)), catalog.info(), sourceEnd);
            }
        }
    }

    /** Finds the {@link #tail}, and returns the last entry that the source has for this backup. */
    private LogPoint readTail(final LogPoint snapshot) {
        tail = source.directory() == null || isTailSkipped ? null : source.directory().log().tail(snapshot, logPace(), isSalvaging);
        if (tail != null && !tail.warnings().isEmpty()) {
            source.onSuspect().accept(SuspectMarkers.LOG);
        }
        return tail == null ? snapshot : tail.end();
    }

    private long historyId(final SnapshotManifest newest) {
        return source.directory() == null ? History.of(newest) : source.directory().historyId(newest);
    }

    /** A follower's polls wait while the log is read here, so its rate limit applies only to snapshots. */
    private ReadPace logPace() {
        return follower == null ? options.throttle() : ReadPace.NONE;
    }

    private SnapshotCopy.Result copyNewestIntact(final SnapshotCopy copy) {
        try {
            return copyNewest(copy);
        } catch (final SnapshotException | StorageException ex) {
            if (source.directory() == null || BackupPruner.isVolumeFull(ex, dir)) {
                throw ex;
            }
            return copy.run(source.directory().fallbackAfter(ex));
        }
    }

    static EngineException outdatedSnapshotError(final SnapshotManifest newest, final BackupSource source) {
        return new EngineException("the newest readable snapshot of the source ends at entry " + newest.index() + ", before entry " +
            source.indexMin() + "; check the source with 'cairn snapshot verify' and back up again");
    }

    private void skipTail(final UnreadableTailException cause) {
        source.onSuspect().accept(SuspectMarkers.LOG);
        final String problem = "the writes after the newest snapshot cannot be copied (" + cause.getMessage() + ")";
        if (!options.isStaleAllowed()) {
            throw new EngineException(problem + "; try again, or copy what is left with --allow-stale", cause);
        }
        if (!isSalvaging) {
            isSalvaging = true;
            return;
        }
        warnings.add(problem);
        isTailSkipped = true;
    }

    @Override
    public void prepare(final List<SnapshotManifest> incoming) {
        CloseHelper.close(held);
        synchronized (files) {
            final LogPoint end = prepareLog(incoming);
            copiedIndex = end.index();
            if (follower != null) {
                follower.onPrepared(existing, previousInfo, end);
            }
        }
    }

    /** Checks the source and copies its log. Returns the last entry of this backup. */
    private LogPoint prepareLog(final List<SnapshotManifest> incoming) {
        final SnapshotManifest top = incoming.get(incoming.size() - 1);
        if (top.index() < source.indexMin()) {
            throw outdatedSnapshotError(top, source);
        }
        existing = files.catalog();
        final LogPoint snapshot = LogPoint.of(top);
        acceptSource(incoming, readTail(snapshot));
        final boolean includesLog = options.includesLog();
        for (final Path damaged : existing.log().verify(includesLog && follower == null ? 0 : top.index())) {
            existing.log().quarantine(damaged);
            onDamaged(dir.relativize(damaged).toString());
        }
        if (includesLog) {
            copyLogBetweenSnapshots(incoming);
        }
        // A backup that ends at index 0 would count as unfinished.
        final boolean needsTail = tail != null && (includesLog || top.index() == 0 || hasNewWrites(snapshot));
        if (needsTail && !copyLog(snapshot, tail.end())) {
            throw new UnreadableTailException("the log was compacted or truncated while it was read");
        }
        existing.log().sync();
        return needsTail ? tail.end() : snapshot;
    }

    /** Throws unless the source continues the backup, and otherwise records what must be known before its first file is there. */
    private void acceptSource(final List<SnapshotManifest> incoming, final LogPoint sourceEnd) {
        final Continuity continuity = new Continuity(options, existing, source.log(), incoming);
        previousInfo = continuity.checkHistory(historyId(incoming.get(incoming.size() - 1)), source.clockOffsetMsOr(0));
        final boolean isTakenOver = continuity.isUnused() && existing.hasHistory() && existing.info().historyId() != previousInfo.historyId();
        if (isTakenOver) {
            existing.log().filesWithin(0, Long.MAX_VALUE).forEach(io::delete);
            existing.log().sync();
            existing.log().load();
        }
        checkEntries(continuity, previousInfo, sourceEnd);
        existing.catalogDamage().ifPresent(damage -> warnings.add(damage + "; it is derived from the files"));
        promised = existing.promised().withFork(continuity.checkEarlierFork(source.id()), source.id());
        if (mayCopyUncommitted() && promised.committedIndex() == CatalogFile.ALL_COMMITTED) {
            promised = promised.withCommittedIndex(continuity.lastCommitted().index());
        }
        files.record(promised);
        BackupLock.admitReaders(io, dir);
        if (!previousInfo.equals(BackupInfo.read(io, dir))) {
            previousInfo.write(io, dir);
        }
    }

    private void checkEntries(final Continuity continuity, final BackupInfo info, final LogPoint sourceEnd) {
        if (tail != null && sourceEnd.isBefore(info.index(), info.term())) {
            final LogFollower.EndedException refusal = new LogFollower.EndedException(dir + " already reaches entry " + info.index() +
                ", and the source's log is older: it ends at entry " + sourceEnd.index() + "; back up a current node, or name another directory");
            // A member may only lag, but a single node has lost those entries.
            throw mayCopyUncommitted() ? refusal : files.onFork(source.id(), refusal);
        }
        try {
            continuity.checkEntries(sourceEnd);
        } catch (final LogFollower.EndedException fork) {
            throw files.onFork(source.id(), fork);
        }
    }

    private boolean mayCopyUncommitted() {
        return source.directory() != null && source.directory().isMember();
    }

    /**
     * Returns true if the source's log has writes that the backup lacks, or contradicts the backup's log. The tick entries of an idle node alone do
     * not justify a new log file.
     */
    private boolean hasNewWrites(final LogPoint snapshot) {
        final LogPoint held = existing.log().lastContiguous(snapshot, Long.MAX_VALUE);
        if (held.index() < tail.lastWriteIndex()) {
            return true;
        }
        return held.index() > snapshot.index() && !held.equals(tail.end()) && Continuity.match(source.log(), held) != Continuity.Match.SAME;
    }

    private void copyLogBetweenSnapshots(final List<SnapshotManifest> incoming) {
        final NavigableMap<Long, SnapshotManifest> all = new TreeMap<>(existing.snapshots());
        incoming.forEach(manifest -> all.put(manifest.index(), manifest));
        final Set<String> names = new HashSet<>(new SnapshotVerifier(io).names(dir));
        incoming.forEach(manifest -> names.add(manifest.name()));
        boolean isReached = false;
        for (final SnapshotManifest from : all.subMap(Math.min(existing.floorIndex(), all.lastKey()), all.lastKey()).values()) {
            // A restore cannot start from a snapshot whose chain is incomplete, so the log after it is useful only if the log before it was copied
            // too.
            final boolean isPart = !existing.snapshots().containsKey(from.index()) && from.oldest() != null && !names.contains(from.oldest());
            isReached = (isReached || !isPart) && copyLog(LogPoint.of(from), LogPoint.of(all.higherEntry(from.index()).getValue()));
        }
    }

    /**
     * Copies the missing entries between two log positions, continuing from the last archived file that matches the source. Returns true if the
     * archive now covers the whole range.
     */
    private boolean copyLog(final LogPoint from, final LogPoint to) {
        final LogArchive log = existing.log();
        if (!isLogContiguous(from, to)) {
            final Deque<LogPoint> starts = new ArrayDeque<>(List.of(from));
            log.filesAfter(from, to.index()).forEach(file -> starts.addFirst(file.last()));
            for (final LogPoint start : starts) {
                if (start.index() < to.index() && log.copy(source.log(), start, to.index(), options.progress()) != null) {
                    break;
                }
            }
        }
        return isLogContiguous(from, to);
    }

    private boolean isLogContiguous(final LogPoint from, final LogPoint to) {
        return existing.log().reach(from, to.index()).isSameEntry(to);
    }

    @Override
    public void onRepaired(final String what) {
        warnings.add(what + "; the new backup is intact, but check that disk, and if it is the source's, run cairn compact there");
    }

    @Override
    public void onDamaged(final String what) {
        wasDamaged = true;
        warnings.add(dir + ": an earlier copy was damaged and has been set aside (" + what + "); the new backup is intact, but check the disk");
    }

    private Outcome finish(final SnapshotCopy.Result result) {
        final boolean isTailIncomplete = tail != null && !tail.isComplete();
        final boolean isSalvaged = isTailSkipped || isTailIncomplete || source.hasLostItsLog();
        final long currentAtMs = isSalvaged ? 0 : source.currentAtMs();
        warnings.addAll(tail == null ? List.of() : tail.warnings());
        warnings.addAll(source.directory() == null ? List.of() : source.directory().warnings());
        synchronized (files) {
            final BackupCatalog after = files.catalog();
            final LogPoint end = after.end();
            if (!after.snapshots().containsKey(result.manifest().index()) || end.index() < copiedIndex) {
                throw new EngineException(dir + ": files were deleted while the backup was written; stop what deletes them, and back up again");
            }
            final CatalogFile catalog = nextCatalog(after, end, isSalvaged);
            files.record(catalog);
            // Log time has reached the last entry, so an older offset that puts it further back is outdated.
            final long leastMs = wallClock == null ? Long.MIN_VALUE : end.timestampMs() - wallClock.time();
            final long offsetMs = source.clockOffsetMsOr(BackupSource.raised(previousInfo.clockOffsetMs(), leastMs));
            final BackupInfo info =
                new BackupInfo(previousInfo.historyId(), previousInfo.inheritedIndex(), end.index(), end.term(), currentAtMs, offsetMs);
            info.write(io, dir);
            final List<LogGap> gaps = reportLosses(after, end);
            if (follower != null) {
                follower.onFinished(after, catalog, info, gaps, options.retention());
            }
            return new Outcome(
                new SnapshotCopy.Result(result.manifest(), result.copiedBytes() + files.log().writtenBytes()), end.index(), end.timestampMs(),
                currentAtMs != 0, gaps, List.copyOf(warnings));
        }
    }

    private CatalogFile nextCatalog(final BackupCatalog after, final LogPoint end, final boolean isSalvaged) {
        // A follower's log thread may have met a fork since this run was prepared.
        CatalogFile catalog = after.deliverable(promised).withFork(after.promised().hasSeenFork(), after.promised().sourceId());
        final boolean endsWithOwnEntry = end.index() == copiedIndex || follower != null;
        if (endsWithOwnEntry && !mayCopyUncommitted()) {
            catalog = catalog.withCommittedIndex(CatalogFile.ALL_COMMITTED);
        }
        if (follower != null && !isSalvaged && !follower.isBackupDue(after, catalog, options.retention())) {
            return catalog;
        }
        return catalog.withPoint(new BackupPoint(previousInfo.historyId(), end.index(), end.timestampMs(), options.clock().time(),
            after.snapshots().lastEntry().getValue().name(), isSalvaged, true));
    }

    /** Warns of the restore points that could not be repaired. Returns the gaps since the previous run, or all gaps if something was lost. */
    private List<LogGap> reportLosses(final BackupCatalog after, final LogPoint end) {
        final long certainIndex = promised.committedIndex() == CatalogFile.ALL_COMMITTED ? Long.MAX_VALUE : end.index();
        final List<LogGap> lost = promised.missingFrom(after.spans()).stream().filter(gap -> gap.firstIndex() <= certainIndex).toList();
        lost.forEach(gap -> warnings.add(after.lossText(gap) + "; the new backup is intact"));
        if (!options.includesLog() || previousInfo.index() == 0) {
            return List.of();
        }
        final long firstIndex = lost.isEmpty() ? previousInfo.index() + 1 : Math.min(lost.get(0).firstIndex(), previousInfo.index() + 1);
        return LogGap.between(after.spans(), wasDamaged ? Math.min(firstIndex, after.spans().get(0).firstIndex()) : firstIndex, end.index());
    }

    /** The result of a backup run; {@code Backup.Report} documents the fields. */
    public record Outcome(SnapshotCopy.Result copy, long index, long timestampMs, boolean isCurrent, List<LogGap> gaps, List<String> warnings) {
    }
}
