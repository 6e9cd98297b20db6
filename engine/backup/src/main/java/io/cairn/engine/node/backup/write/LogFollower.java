package io.cairn.engine.node.backup.write;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupFiles;
import io.cairn.engine.node.backup.BackupInfo;
import io.cairn.engine.node.backup.BackupPoint;
import io.cairn.engine.node.backup.CatalogFile;
import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogArchive;
import io.cairn.engine.node.backup.LogFile;
import io.cairn.engine.node.backup.LogGap;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.LogSource;
import io.cairn.engine.node.backup.Retention;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Appends a source's committed entries to a backup, one small file for each {@link #poll}, and merges those files as they accumulate. A
 * {@link BackupWriter} on another thread adds the snapshots. The log goes on being copied meanwhile, so a large snapshot causes neither lag nor gaps.
 *
 * <p>Crash safety: a poll makes its file durable, and only then moves the end in {@code backup.info}. Entries after a gap are recorded there only
 * once the snapshot that they continue is durable. So after a crash the backup restores to at least the index last reported.
 *
 * <p>Every append proves that it continues the backup: the source must have the same history id, and each entry the chain checksum of the one
 * before. A source that fails either test ends the follower.
 *
 * <p>One thread polls. The monitor of {@link #files} guards all mutable fields that are not volatile.
 */
public final class LogFollower {
    /** Bounds what one poll copies and what one merge writes, as a multiple of {@link #snapshotBytesMin}, so that neither takes long. */
    private static final int FILE_BYTES_PER_SNAPSHOT_BYTE = 2;
    /**
     * A restore reads again what transactions have checked, however short their entries. So a snapshot is also due once they have checked this many
     * times {@link #snapshotBytesMin}, which takes a few seconds, and this many times the state, which takes as long as a log of that size.
     */
    private static final int CHECKED_BYTES_PER_SNAPSHOT_BYTE = 512;
    private static final int CHECKED_BYTES_PER_STATE_BYTE = 32;
    private static final int MERGED_FILES_MIN = 8;
    /** Without new entries, {@code backup.info} is still renewed this often, so that a restore until a recent time is not refused. */
    private static final long IDLE_INFO_MS = 5_000;
    /** A log can seem not to continue for a moment, for example while a member installs a snapshot. */
    private static final int MISSES_MAX = 3;

    private final StorageIo io;
    private final Path dir;
    private final CommittedLog source;
    private final EpochClock clock;
    private final long snapshotBytesMin;
    private final long fileBytesMax;
    /** The consecutive files that end at {@link #position} and may be merged, oldest first. */
    private final List<Written> recent = new ArrayList<>();
    private final NavigableMap<Long, LogGap> gaps = new TreeMap<>();
    private final BackupFiles files;
    private final LogArchive archive;
    /** The last entry that was copied durably, or null until the backup is resumed or its first snapshot is prepared. */
    private LogPoint position;
    /** The content of {@code backup.info}; null while no durable snapshot leads to {@link #position}. */
    private BackupInfo info;
    /** 0 until the backup is resumed or its first snapshot is prepared. */
    private volatile long historyId;
    /** The consecutive polls that found no entry to continue with, and the bytes that the current poll has read. */
    private int missCount;
    private long polledBytes;
    /** Every write acknowledged before this wall-clock time is at or before {@link #position}. */
    private long copiedAtMs;
    /** The oldest confirmed index that {@link #position} has not reached, or 0, and the time at which it was asked for. */
    private long pendingIndex;
    private long pendingAtMs;
    /** True while the source's log does not continue {@link #position}, so that only a snapshot helps. */
    private volatile boolean isBroken = true;
    /** True from the preparation of a snapshot until one is recorded. */
    private volatile boolean isUnfinished;
    /** The bytes of log to copy until the next snapshot is due. */
    private volatile long bytesUntilSnapshot;
    /** The bytes that the entries copied since the last snapshot check by digests, and how many make a snapshot due. */
    private volatile long checkedBytes;
    private volatile long checkedBytesMax = Long.MAX_VALUE;
    /** Tells from the wall-clock time whether a retention by age needs the next backup. */
    private volatile LongPredicate isDueByAge = nowMs -> false;
    private final BackupMaintenance maintenance;
    private volatile Progress progress = new Progress(0, 0, List.of());

    /** @param snapshotBytesMin a snapshot is due after this much log, or after as much as the state takes if that is more. */
    public LogFollower(final StorageIo io, final Path dir, final CommittedLog source, final EpochClock clock, final long snapshotBytesMin) {
        this.io = io;
        this.dir = dir;
        this.source = source;
        this.clock = clock;
        this.snapshotBytesMin = snapshotBytesMin;
        fileBytesMax = FILE_BYTES_PER_SNAPSHOT_BYTE * snapshotBytesMin;
        files = new BackupFiles(io, dir, ReadPace.NONE);
        archive = files.log();
        maintenance = new BackupMaintenance(io, dir, files, clock);
    }

    /** Continues a complete backup of the given history at once, without waiting for the source to take the first snapshot. */
    public void resume(final long sourceHistoryId) {
        synchronized (files) {
            final BackupCatalog catalog = files.catalog();
            final boolean isComplete = catalog.hasStoredInfo() && !catalog.snapshots().isEmpty() && catalog.incompleteReason() == null;
            if (isComplete && catalog.info().historyId() == sourceHistoryId && endsWithLastCommitted(catalog)) {
                position = catalog.end();
                info = catalog.info();
                historyId = sourceHistoryId;
                missCount = MISSES_MAX - 1;
                isBroken = false;
            }
        }
    }

    private boolean endsWithLastCommitted(final BackupCatalog catalog) {
        return catalog.promised().committedIndex() == CatalogFile.ALL_COMMITTED && archive.bytesAfter(catalog.end().index()) == 0;
    }

    /**
     * Copies the entries that have been committed since the last call. After an exception, the next call reconnects and continues.
     *
     * @return true if there are more to copy at once.
     * @throws EndedException if the backup directory has been deleted, or the source no longer has its history.
     */
    public boolean poll() {
        final LogPoint from = position();
        if (from == null) {
            return false;
        }
        try {
            final long askedMs = clock.time();
            final long committedIndex = source.confirm(from);
            checkHistory(source.historyId());
            synchronized (files) {
                return !from.equals(position) || copy(committedIndex, askedMs);
            }
        } catch (final RuntimeException ex) {
            source.close();
            maintenance.onFailure(ex);
            throw ex;
        }
    }

    /**
     * Polls until the backup has every write acknowledged before this call.
     *
     * @param addSnapshot is run, once at most, if the log alone cannot get there.
     */
    public void catchUp(final Runnable addSnapshot) {
        final long startMs = clock.time();
        maintenance.checkFiles();
        for (int attempt = 0; attempt < MISSES_MAX; attempt++) {
            while (poll() && !hasCopied(startMs)) {
                continue;
            }
            if (hasCopied(startMs) && isRestorable() && maintenance.damage() == null) {
                return;
            }
        }
        addSnapshot.run();
    }

    private boolean hasCopied(final long timeMs) {
        synchronized (files) {
            return copiedAtMs >= timeMs;
        }
    }

    private boolean isRestorable() {
        synchronized (files) {
            return !isBroken && missCount == 0 && info != null;
        }
    }

    public long nowMs() {
        return clock.time();
    }

    private LogPoint position() {
        synchronized (files) {
            return isBroken ? null : position;
        }
    }

    private boolean copy(final long committedIndex, final long askedMs) {
        maintenance.checkPresent();
        final boolean isContinued = committedIndex == position.index() || append(committedIndex);
        // Without a new entry, the first poll after a start or a miss has proved nothing yet.
        final boolean isUnproven = !isContinued || missCount > 0;
        final boolean isPositionCommitted = committedIndex < 0 || committedIndex >= position.index();
        if (isUnproven && isPositionCommitted && Continuity.match(source, position) == Continuity.Match.DIFFERENT) {
            throw files.onFork(source.sourceId(), Continuity.forkError(dir, position.index()));
        }
        if (!isContinued) {
            source.close();
            isBroken = ++missCount >= MISSES_MAX;
            return false;
        }
        missCount = 0;
        final String doubt = source.doubt();
        if (doubt == null) {
            advanceTime(committedIndex, askedMs);
        }
        if (info != null && !position.isBefore(info.index(), info.term())) {
            publish(copiedAtMs == 0 ? progress.currentAtMs() : copiedAtMs);
        }
        merge();
        if (doubt != null) {
            throw new EngineException(doubt);
        }
        return position.index() < committedIndex;
    }

    /** A follower that never catches up with its source still gets past each confirmed index, so its lag stays meaningful. */
    private void advanceTime(final long committedIndex, final long askedMs) {
        if (position.index() == committedIndex) {
            copiedAtMs = askedMs;
            pendingIndex = 0;
        } else if (position.index() >= pendingIndex) {
            copiedAtMs = pendingIndex == 0 ? copiedAtMs : pendingAtMs;
            pendingIndex = committedIndex;
            pendingAtMs = askedMs;
        }
    }

    private boolean append(final long committedIndex) {
        polledBytes = 0;
        final LogFile file =
            committedIndex < position.index() ? null : archive.copy(this::read, position, committedIndex, (name, copiedBytes, allBytes) -> { });
        if (file == null) {
            return false;
        }
        archive.sync();
        files.watch().add(file.path());
        position = file.last();
        recent.add(new Written(file, polledBytes));
        bytesUntilSnapshot -= polledBytes;
        return true;
    }

    private DirectBuffer read(final long fromIndex, final long toIndex) {
        final DirectBuffer batch = (polledBytes < fileBytesMax ? source : LogSource.NONE).read(fromIndex, toIndex);
        checkHistory(source.historyId());
        if (source.historyId() == 0 && EntryCursor.beginsHistory(batch)) {
            throw new EndedException(dir + ": the cluster was recovered, which began a new history; start a backup into another directory");
        }
        polledBytes += batch.capacity();
        checkedBytes += EntryCursor.checkedBytes(batch);
        return batch;
    }

    private void publish(final long currentAtMs) {
        if (position.index() != info.index() || Math.abs(currentAtMs - info.currentAtMs()) >= IDLE_INFO_MS) {
            final BackupInfo next =
                new BackupInfo(info.historyId(), info.inheritedIndex(), position.index(), position.term(), currentAtMs, info.clockOffsetMs());
            next.write(io, dir);
            info = next;
        }
        progress = new Progress(position.index(), currentAtMs, progress.gaps());
    }

    /** Merges the longest run of recent files whose first is at most half of it. An entry is thus rewritten a logarithmic number of times. */
    private void merge() {
        int first = recent.size();
        long mergedBytes = 0;
        long bytes = 0;
        for (int i = recent.size() - 1; i >= 0; i--) {
            bytes += recent.get(i).bytes();
            if (bytes > fileBytesMax) {
                // The run can only grow, so the older files are final.
                first -= i + 1;
                recent.subList(0, i + 1).clear();
                break;
            }
            if (2 * recent.get(i).bytes() <= bytes) {
                first = i;
                mergedBytes = bytes;
            }
        }
        final List<Written> run = recent.subList(first, recent.size());
        if (run.size() >= MERGED_FILES_MIN) {
            try {
                final LogFile merged = archive.merge(run.stream().map(Written::file).toList());
                run.forEach(part -> files.watch().remove(part.file().path()));
                files.watch().add(merged.path());
                run.clear();
                recent.add(new Written(merged, mergedBytes));
            } catch (final RuntimeException ex) {
                recent.clear();
                if (ex instanceof EngineException) {
                    maintenance.onDamage("a file in " + dir.resolve(LogArchive.DIRECTORY) + " was deleted or damaged");
                    return;
                }
                throw ex;
            }
        }
    }

    BackupFiles files() {
        return files;
    }

    public BackupMaintenance maintenance() {
        return maintenance;
    }

    /** Returns true if a snapshot should be added. Thread-safe. */
    public boolean isSnapshotDue() {
        final boolean isLogLong = bytesUntilSnapshot <= 0 || checkedBytes >= checkedBytesMax;
        return isBroken || isUnfinished || isLogLong || isDueByAge.test(clock.time()) || maintenance.damage() != null;
    }

    /** Returns what a restore would reach now. Thread-safe. */
    public Progress progress() {
        return progress;
    }

    /** Ends the follower if the source has another history. An id of 0 is not known. */
    void checkHistory(final long sourceHistoryId) {
        if (historyId != 0 && sourceHistoryId != 0 && historyId != sourceHistoryId) {
            throw new EndedException(dir + " follows history " + History.name(historyId) + ", and the source now has history " +
                History.name(sourceHistoryId) + " (it was restored, recovered or replaced); start a backup into another directory");
        }
    }

    /**
     * Called by the writer once it has accepted the source, before it copies a snapshot.
     *
     * @param anchor the snapshot's last entry, or a later one up to which the writer has copied the source's log.
     */
    void onPrepared(final BackupCatalog catalog, final BackupInfo accepted, final LogPoint anchor) {
        recent.clear();
        historyId = accepted.historyId();
        isUnfinished = true;
        if (isBroken || position.index() < anchor.index()) {
            final boolean isContinued = accepted.index() > 0 && !catalog.snapshots().isEmpty() &&
                archive.reach(LogPoint.of(catalog.snapshots().lastEntry().getValue()), anchor.index()).isSameEntry(anchor);
            info = isContinued ? accepted : null;
            position = anchor;
            missCount = 0;
            isBroken = false;
        }
    }

    /**
     * Returns true if a snapshot counts as a new backup. One that is added for a restart or a repair does not, if the log leads to it from the last
     * backup. Otherwise a loop of restarts would push all older backups out.
     */
    boolean isBackupDue(final BackupCatalog after, final CatalogFile catalog, final Retention retention) {
        if (catalog.points().isEmpty()) {
            return true;
        }
        final BackupPoint last = catalog.points().get(catalog.points().size() - 1);
        final boolean isBeforeGap = last.index() < catalog.spans().get(catalog.spans().size() - 1).firstIndex();
        if (isBeforeGap || last.historyId() != historyId) {
            return true;
        }
        // Rows can be checked in minutes while the log takes days to grow, so such a backup must not push an older one out.
        final boolean isDueByChecks = checkedBytes >= checkedBytesMax && retention.count() == 0;
        return bytesUntilBackup(after, last) <= 0 || isDueByChecks || retention.isBackupDue(last, clock.time());
    }

    private long bytesUntilBackup(final BackupCatalog catalog, final BackupPoint last) {
        final long stateBytes = catalog.snapshots().floorEntry(last.index()).getValue().liveStoredBytes();
        return Math.max(snapshotBytesMin, stateBytes) - archive.bytesAfter(last.index());
    }

    /** Called by the writer once its snapshot is durable, and recorded in {@code catalog} and {@code written}. */
    void onFinished(
        final BackupCatalog after, final CatalogFile catalog, final BackupInfo written, final List<LogGap> newGaps,
        final Retention retention) {
        info = written;
        recent.clear();
        if (written.index() < position.index()) {
            // A file was deleted meanwhile, and its entries are copied again.
            position = after.end();
            copiedAtMs = written.currentAtMs();
        }
        files.watch().watch(after);
        final BackupPoint last = catalog.points().get(catalog.points().size() - 1);
        bytesUntilSnapshot = bytesUntilBackup(after, last);
        final SnapshotManifest newest = after.snapshots().lastEntry().getValue();
        checkedBytes = 0;
        checkedBytesMax = !NodeSettings.KEY_VALUE_NAME.equals(newest.machineName()) ? Long.MAX_VALUE :
            Math.max(CHECKED_BYTES_PER_SNAPSHOT_BYTE * snapshotBytesMin, CHECKED_BYTES_PER_STATE_BYTE * newest.liveStoredBytes());
        isDueByAge = nowMs -> retention.isBackupDue(last, nowMs);
        newGaps.forEach(gap -> gaps.put(gap.firstIndex(), gap));
        progress = new Progress(written.index(), Math.max(written.currentAtMs(), copiedAtMs), List.copyOf(gaps.values()));
        isUnfinished = false;
    }

    /**
     * @param index the last entry that a restore reaches.
     * @param currentAtMs the backup has every write acknowledged before this wall-clock time.
     * @param gaps those that have arisen since the follower began, oldest first.
     */
    public record Progress(long index, long currentAtMs, List<LogGap> gaps) {
    }

    private record Written(LogFile file, long bytes) {
    }

    /** Thrown if a backup cannot go on in its directory, so that retrying is useless. */
    public static final class EndedException extends EngineException {
        private static final long serialVersionUID = 1L;

        public EndedException(final String message) {
            super(message);
        }
    }
}
