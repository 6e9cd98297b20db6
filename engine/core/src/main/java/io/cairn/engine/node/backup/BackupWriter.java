package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.ForeignFiles;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.ReadPace;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotVerifier;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Performs one backup run. Not thread-safe.
 *
 * <p>Crash safety: every file is fsynced and verified, then published by an atomic rename. The order is:
 * <ol>
 * <li>{@code backup.info} records the source's history id, before any file of that history exists.</li>
 * <li>Log files are copied. They precede the snapshot so that the newest snapshot never lacks entries that the last completed run had, and so that
 * the source has little time to compact them.</li>
 * <li>Snapshots are copied, each after the ones it depends on. Retention then removes old ones.</li>
 * <li>{@code backup.info} records the new last entry. Log files that no snapshot needs are then deleted.</li>
 * </ol>
 * After a crash the directory therefore restores to the last completed backup or a later state, and the next run completes the work.
 */
public final class BackupWriter implements SnapshotCopy.Target {
    private static final int ATTEMPTS = 5;

    private final BackupOptions options;
    private final StorageIo io;
    private final Path dir;
    private final BackupSource source;
    private final List<String> warnings = new ArrayList<>();
    private BackupCatalog existing;
    private BackupInfo previousInfo;
    private boolean isTailSkipped;
    private boolean isSalvaging;
    /** The source's log after the snapshot, as the last attempt found it, or null if that is not copied. */
    private SegmentLogSource.Tail tail;
    private boolean wasDamaged;
    private final EpochClock wallClock;
    /** Null unless this run adds a snapshot to a backup that follows the log. */
    private final LogFollower follower;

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
    }

    /** Runs the backup, and returns once all copied files are durable. */
    public Outcome run() {
        checkOutsideOfNode(options);
        final SnapshotCopy copy = new SnapshotCopy(source.io(), source.snapshots(), io, dir)
            .throttle(options.throttle()).progress(options.progress()).retain(options.retain()).holds(source.holds()).target(this);
        final SnapshotManifest newest = copy.find(null);
        if (follower != null) {
            follower.checkHistory(historyId(newest));
        }
        final DirectoryLock lock = follower == null ? lock(options) : null;
        try (lock) {
            for (int attempt = 1; ; attempt++) {
                try {
                    return finish(copyNewestIntact(copy));
                } catch (final UnreadableTailException ex) {
                    if (attempt >= ATTEMPTS) {
                        skipTail(ex);
                    }
                }
            }
        }
    }

    private static void checkOutsideOfNode(final BackupOptions options) {
        final Path absolute = options.directory().toAbsolutePath().normalize();
        if (absolute.endsWith(NodeStorage.SNAPSHOT_DIRECTORY) && DirectorySource.isDataDirectory(options.io(), absolute.getParent())) {
            throw ownSnapshotsError(options.directory());
        }
    }

    /** Creates the backup directory if it is missing, and locks it. */
    public static DirectoryLock lock(final BackupOptions options) {
        checkOutsideOfNode(options);
        if (options.io() instanceof MappedStorageIo && new SnapshotVerifier(options.io()).names(options.directory()).isEmpty()) {
            ForeignFiles.checkNewLine(options.directory().resolve(BackupInfo.FILE_NAME));
        }
        options.io().createDirectories(options.directory());
        return options.io().lock(options.directory());
    }

    private long historyId(final SnapshotManifest newest) {
        return source.directory() == null ? History.of(newest) : source.directory().historyId(newest);
    }

    /** A follower's polls wait while the log is read here, so its rate limit applies only to snapshots. */
    private ReadPace logPace() {
        return follower == null ? options.throttle() : ReadPace.NONE;
    }

    /** Returns the monitor that keeps a follower from changing the log files and {@code backup.info}. */
    private Object logGuard() {
        return follower == null ? this : follower;
    }

    private SnapshotCopy.Result copyNewestIntact(final SnapshotCopy copy) {
        try {
            return copy.run(null);
        } catch (final SnapshotException | StorageException ex) {
            if (source.directory() == null) {
                throw ex;
            }
            return copy.run(source.directory().fallbackAfter(ex));
        }
    }

    /** Returns the error for an attempt to back up into a node's own snapshot directory. */
    public static EngineException ownSnapshotsError(final Path dir) {
        return new EngineException(dir + ": here a node keeps its own snapshots; name a directory outside of it");
    }

    static EngineException outdatedSnapshotError(final SnapshotManifest newest, final BackupSource source) {
        return new EngineException("the newest readable snapshot of the source ends at entry " + newest.index() + ", before entry " +
            source.indexMin() + "; check the source with 'cairn snapshot verify' and back up again");
    }

    private void skipTail(final UnreadableTailException cause) {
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
        synchronized (logGuard()) {
            // A follower has the log already, unless it has only just begun or has fallen behind.
            final LogPoint end = prepareLog(incoming, follower == null ? options.includesLog() : follower.isBroken());
            if (follower != null) {
                follower.onPrepared(incoming.get(incoming.size() - 1), end);
            }
        }
    }

    /** Checks the source and copies its log. Returns the last entry of this backup. */
    private LogPoint prepareLog(final List<SnapshotManifest> incoming, final boolean includesLog) {
        final SnapshotManifest top = incoming.get(incoming.size() - 1);
        if (top.index() < source.indexMin()) {
            throw outdatedSnapshotError(top, source);
        }
        existing = new BackupCatalog(io, dir, logPace());
        final LogPoint snapshot = LogPoint.of(top);
        tail = source.directory() == null || isTailSkipped ? null : source.directory().log().tail(snapshot, logPace(), isSalvaging);
        previousInfo = checkHistory(incoming);
        if (tail != null && tail.end().isBefore(previousInfo.index(), previousInfo.term())) {
            throw new EngineException(dir + " already reaches entry " + previousInfo.index() + ", and the source's log is older: it ends at entry " +
                tail.end().index() + "; back up a current node, or name another directory");
        }
        if (!previousInfo.equals(BackupInfo.read(io, dir))) {
            previousInfo.write(io, dir);
        }
        for (final Path damaged : existing.log().verify(includesLog && follower == null ? 0 : top.index())) {
            existing.log().quarantine(damaged);
            onDamaged(dir.relativize(damaged).toString());
        }
        if (includesLog) {
            copyLogBetweenSnapshots(incoming);
        }
        final boolean needsTail = tail != null && (includesLog || hasNewWrites(snapshot));
        if (needsTail && !copyLog(snapshot, tail.end())) {
            throw new UnreadableTailException("the log was compacted or truncated while it was read");
        }
        existing.log().sync();
        return needsTail ? tail.end() : snapshot;
    }

    /**
     * Rejects a source whose history differs from the backup's, unless it was restored from the backup's last entry. Returns the backup record to
     * continue from.
     */
    private BackupInfo checkHistory(final List<SnapshotManifest> incoming) {
        final SnapshotManifest top = incoming.get(incoming.size() - 1);
        final long historyId = historyId(top);
        final BackupInfo info = existing.info();
        if (info == null || info.index() == 0 && existing.snapshots().isEmpty()) {
            // The check is skipped for the same history: an interrupted first run may have left only old chain files that the source has since
            // cleaned away.
            if (info == null || info.historyId() != historyId) {
                checkUnreadable(incoming);
            }
            return new BackupInfo(historyId, 0, 0, 0, 0, source.clockOffsetMsOr(0));
        }
        if (info.historyId() == historyId) {
            checkNotForked(top);
            return info;
        }
        final LogPoint end = existing.snapshots().isEmpty() ? null : existing.end();
        final boolean hasLastEntry = end != null && end.index() >= info.index();
        final boolean isRestoredFromEnd = hasLastEntry && (incoming.stream().map(LogPoint::of).anyMatch(end::equals) || doesSourceContinue(end));
        if (!isRestoredFromEnd) {
            throw new EngineException(dir + " holds backups of history " + History.name(info.historyId()) + ", and the source has history " +
                History.name(historyId) + " (another cluster or node, or a restored one); name another directory");
        }
        return new BackupInfo(historyId, end.index(), end.index(), end.term(), info.currentAtMs(), info.clockOffsetMs());
    }

    /**
     * Rejects a directory whose snapshots are all unrestorable, unless one has the same name as a snapshot of the source. Nothing else shows that
     * they belong to the source.
     */
    private void checkUnreadable(final List<SnapshotManifest> incoming) {
        final List<String> names = new SnapshotVerifier(io).names(dir);
        if (!names.isEmpty() && incoming.stream().map(SnapshotManifest::name).noneMatch(names::contains)) {
            throw new EngineException(dir + ": its snapshots are damaged or incomplete, and may belong to another history; name another directory");
        }
    }

    /**
     * Rejects a source whose log does not continue the backup's newest snapshot. A data directory that was copied by hand keeps the original's
     * history id, but its later entries differ.
     */
    private void checkNotForked(final SnapshotManifest top) {
        final Long index = existing.snapshots().lowerKey(top.index());
        if (index != null && index.equals(existing.snapshots().lastKey())) {
            final DirectBuffer next = source.log().read(index + 1, index + 1);
            if (next.capacity() > 0 && !new EntryCursor(LogPoint.of(existing.snapshots().get(index))).wrap(next).next()) {
                throw new EngineException(dir + " holds backups of another history: the source's log differs at entry " + index +
                    "; name another directory");
            }
        }
    }

    private boolean doesSourceContinue(final LogPoint point) {
        return new EntryCursor(point).wrap(source.log().read(point.index() + 1, point.index() + 1)).next();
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
        return held.index() > snapshot.index() && !held.equals(tail.end()) && !doesSourceContinue(held);
    }

    private void copyLogBetweenSnapshots(final List<SnapshotManifest> incoming) {
        final NavigableMap<Long, SnapshotManifest> all = new TreeMap<>(existing.snapshots());
        incoming.forEach(manifest -> all.put(manifest.index(), manifest));
        final Set<String> names = new HashSet<>(new SnapshotVerifier(io).names(dir));
        incoming.forEach(manifest -> names.add(manifest.name()));
        boolean isReached = false;
        for (final SnapshotManifest from : all.headMap(all.lastKey()).values()) {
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
        final LogPoint reached = existing.log().lastContiguous(from, to.index());
        return reached.index() == to.index() && reached.chain() == to.chain();
    }

    @Override
    public boolean isProtected(final SnapshotManifest manifest) {
        return History.of(manifest) != previousInfo.historyId();
    }

    @Override
    public void onDamaged(final String what) {
        wasDamaged = true;
        warnings.add(dir + ": an earlier copy was damaged and has been set aside (" + what + "); the new backup is intact, but check the disk");
    }

    private Outcome finish(final SnapshotCopy.Result result) {
        final BackupCatalog after;
        final LogPoint end;
        final long currentAtMs = isTailSkipped || tail != null && !tail.isComplete() ? 0 : source.currentAtMs();
        warnings.addAll(tail == null ? List.of() : tail.warnings());
        warnings.addAll(source.directory() == null ? List.of() : source.directory().warnings());
        synchronized (logGuard()) {
            after = new BackupCatalog(io, dir, logPace());
            end = after.end();
            // Log time has reached the last entry, so an older offset that puts it further back is outdated.
            final long leastMs = wallClock == null ? Long.MIN_VALUE : end.timestampMs() - wallClock.time();
            final long offsetMs = source.clockOffsetMsOr(BackupSource.raised(previousInfo.clockOffsetMs(), leastMs));
            final BackupInfo info =
                new BackupInfo(previousInfo.historyId(), previousInfo.inheritedIndex(), end.index(), end.term(), currentAtMs, offsetMs);
            info.write(io, dir);
            if (follower != null) {
                follower.onFinished(result.manifest(), info);
            }
        }
        if (options.retain() > 0) {
            deleteUnneededLog(after);
        }
        final boolean reportsGaps = options.includesLog() && follower == null && previousInfo.index() > 0;
        return new Outcome(
            new SnapshotCopy.Result(result.manifest(), result.copiedBytes() + existing.log().writtenBytes()), end.index(), end.timestampMs(),
            currentAtMs != 0, reportsGaps ? gaps(after.spans()) : List.of(), List.copyOf(warnings));
    }

    private void deleteUnneededLog(final BackupCatalog catalog) {
        final List<SnapshotManifest> own = catalog.snapshots().values().stream().filter(manifest -> !isProtected(manifest)).toList();
        if (own.size() >= options.retain()) {
            try (GradualRemoval removal = new GradualRemoval(io, dir)) {
                catalog.log().delete(
                    previousInfo.inheritedIndex(), own.get(0).index(), options.throttle().isLimited() ? removal::delete : io::delete);
                removal.finish();
            }
        }
    }

    /** Returns the gaps in the backup's log since the previous run, or all gaps if damage was found. */
    private List<Gap> gaps(final List<BackupCatalog.Span> spans) {
        final List<Gap> gaps = new ArrayList<>();
        long covered = wasDamaged ? Math.min(previousInfo.index(), spans.get(0).lastIndex()) : previousInfo.index();
        for (final BackupCatalog.Span span : spans) {
            if (span.firstIndex() > covered + 1) {
                gaps.add(new Gap(covered + 1, span.firstIndex() - 1));
            }
            covered = Math.max(covered, span.lastIndex());
        }
        return gaps;
    }

    /** An inclusive range of entries that the backup lacks, so that a restore cannot stop at any of them. */
    public record Gap(long firstIndex, long lastIndex) {
    }

    /** The result of a backup run; {@code Backup.Report} documents the fields. */
    public record Outcome(SnapshotCopy.Result copy, long index, long timestampMs, boolean isCurrent, List<Gap> gaps, List<String> warnings) {
    }
}
