package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.History;
import io.cairn.snapshot.ReadPace;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Appends a source's committed entries to a backup, one small file for each {@link #poll}, and merges those files as they accumulate. A
 * {@link BackupWriter} on another thread adds the snapshots. The log goes on being copied meanwhile, so a large snapshot causes neither lag nor gaps.
 *
 * <p>Crash safety: a poll makes its file durable, and only then moves the end in {@code backup.info}. Entries after a gap are recorded there only
 * once the snapshot that they continue is durable. So after a crash the backup restores to at least the index last reported.
 *
 * <p>One thread polls. This object's monitor guards all mutable fields that are not volatile, the log directory and {@code backup.info}.
 */
public final class LogFollower {
    /** Bounds what one poll copies and what one merge writes, as a multiple of {@link #snapshotBytesMin}, so that neither takes long. */
    private static final int FILE_BYTES_PER_SNAPSHOT_BYTE = 2;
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
    private final NavigableMap<Long, BackupWriter.Gap> gaps = new TreeMap<>();
    private LogArchive archive;
    /** The last entry that was copied durably, or null until the backup is resumed or its first snapshot is prepared. */
    private LogPoint position;
    /** The content of {@code backup.info}; null while no durable snapshot leads to {@link #position}. */
    private BackupInfo info;
    /** 0 before the first snapshot is prepared. */
    private long historyId;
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
    /** The bytes of log to copy until the next snapshot is due. */
    private volatile long bytesUntilSnapshot;
    private volatile Progress progress = new Progress(0, 0, List.of());

    /** @param snapshotBytesMin a snapshot is due after this much log, or after as much as the state takes if that is more. */
    public LogFollower(final StorageIo io, final Path dir, final CommittedLog source, final EpochClock clock, final long snapshotBytesMin) {
        this.io = io;
        this.dir = dir;
        this.source = source;
        this.clock = clock;
        this.snapshotBytesMin = snapshotBytesMin;
        fileBytesMax = FILE_BYTES_PER_SNAPSHOT_BYTE * snapshotBytesMin;
    }

    /** Continues a complete backup of the given history at once, without waiting for the source to take the first snapshot. */
    public synchronized void resume(final long sourceHistoryId) {
        final BackupCatalog catalog = new BackupCatalog(io, dir, ReadPace.NONE);
        final BackupInfo last = BackupInfo.read(io, dir);
        final boolean isOwn = last != null && last.historyId() == sourceHistoryId && last.index() > 0 && !catalog.snapshots().isEmpty();
        if (isOwn && !catalog.end().isBefore(last.index(), last.term())) {
            archive = catalog.log();
            position = catalog.end();
            info = last;
            missCount = MISSES_MAX - 1;
            isBroken = false;
        }
    }

    /**
     * Copies the entries that have been committed since the last call. After an exception, the next call reconnects and continues.
     *
     * @return true if there are more to copy at once.
     * @throws EndedException if the backup directory has been deleted.
     */
    public boolean poll() {
        final LogPoint from = position();
        if (from == null) {
            return false;
        }
        try {
            final long askedMs = clock.time();
            final long committedIndex = source.confirm(from);
            synchronized (this) {
                return !from.equals(position) || copy(committedIndex, askedMs);
            }
        } catch (final RuntimeException ex) {
            source.close();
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
        for (int attempt = 0; attempt < MISSES_MAX; attempt++) {
            while (poll() && !hasCopied(startMs)) {
                continue;
            }
            if (hasCopied(startMs) && isRestorable()) {
                return;
            }
        }
        addSnapshot.run();
    }

    private synchronized boolean hasCopied(final long timeMs) {
        return copiedAtMs >= timeMs;
    }

    private synchronized boolean isRestorable() {
        return !isBroken && missCount == 0 && info != null;
    }

    public long nowMs() {
        return clock.time();
    }

    private synchronized LogPoint position() {
        return isBroken ? null : position;
    }

    private boolean copy(final long committedIndex, final long askedMs) {
        if (!BackupCatalog.isBackup(io, dir)) {
            throw new EndedException(dir + ": the backup was deleted or unmounted while it followed the log; start it again");
        }
        if (committedIndex != position.index() && !append(committedIndex)) {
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
        position = file.last();
        recent.add(new Written(file, polledBytes));
        bytesUntilSnapshot -= polledBytes;
        return true;
    }

    private DirectBuffer read(final long fromIndex, final long toIndex) {
        final DirectBuffer batch = (polledBytes < fileBytesMax ? source : LogSource.NONE).read(fromIndex, toIndex);
        polledBytes += batch.capacity();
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
                run.clear();
                recent.add(new Written(merged, mergedBytes));
            } catch (final RuntimeException ex) {
                recent.clear();
                if (ex instanceof EngineException) {
                    // A file was damaged after it was written, and a restore needs a later snapshot to get past it.
                    bytesUntilSnapshot = 0;
                }
                throw ex;
            }
        }
    }

    /** Returns true while the source's log does not continue the backup. */
    boolean isBroken() {
        return isBroken;
    }

    /** Returns true if a snapshot should be added. Thread-safe. */
    public boolean isSnapshotDue() {
        return isBroken || bytesUntilSnapshot <= 0;
    }

    /** Returns what a restore would reach now. Thread-safe. */
    public Progress progress() {
        return progress;
    }

    /** Called by the writer before it touches the backup. */
    synchronized void checkHistory(final long sourceHistoryId) {
        if (historyId != 0 && historyId != sourceHistoryId) {
            throw new EndedException(dir + " follows history " + History.name(historyId) + ", and the source now has history " +
                History.name(sourceHistoryId) + " (it was restored, recovered or replaced); start a backup into another directory");
        }
    }

    /**
     * Called by the writer once it has accepted the source, before it copies a snapshot.
     *
     * @param anchor the snapshot's last entry, or a later one up to which the writer has copied the source's log.
     */
    synchronized void onPrepared(final SnapshotManifest snapshot, final LogPoint anchor) {
        final BackupCatalog catalog = new BackupCatalog(io, dir, ReadPace.NONE);
        archive = catalog.log();
        recent.clear();
        historyId = catalog.info().historyId();
        if (isBroken || info == null) {
            final LogPoint held = catalog.snapshots().isEmpty() ? null : LogPoint.of(catalog.snapshots().lastEntry().getValue());
            final LogPoint reached = held == null ? null : archive.lastContiguous(held, anchor.index());
            if (reached != null) {
                // The log may not have reached the newest snapshot when it broke.
                final boolean wasBehind = position != null && position.index() < held.index();
                final LogPoint filled = wasBehind ? archive.lastContiguous(position, held.index()) : held;
                addGap(filled.index() + 1, held.index() - 1);
                addGap(reached.index() + 1, snapshot.index() - 1);
            }
            final boolean isContinued = isBroken && reached != null && reached.index() == anchor.index() && reached.chain() == anchor.chain();
            info = isContinued && catalog.info().index() > 0 ? catalog.info() : null;
        }
        if (isBroken) {
            position = anchor;
            missCount = 0;
            isBroken = false;
        }
    }

    private void addGap(final long firstIndex, final long lastIndex) {
        if (firstIndex <= lastIndex) {
            gaps.put(firstIndex, new BackupWriter.Gap(firstIndex, lastIndex));
            progress = new Progress(progress.index(), progress.currentAtMs(), List.copyOf(gaps.values()));
        }
    }

    /** Called by the writer once its snapshot is durable and recorded in {@code written}. */
    synchronized void onFinished(final SnapshotManifest snapshot, final BackupInfo written) {
        info = written;
        bytesUntilSnapshot = Math.max(snapshotBytesMin, snapshot.liveStoredBytes());
        progress = new Progress(written.index(), Math.max(written.currentAtMs(), progress.currentAtMs()), progress.gaps());
    }

    /**
     * @param index the last entry that a restore reaches.
     * @param currentAtMs the backup has every write acknowledged before this wall-clock time.
     * @param gaps those that have arisen since the follower began, oldest first.
     */
    public record Progress(long index, long currentAtMs, List<BackupWriter.Gap> gaps) {
    }

    private record Written(LogFile file, long bytes) {
    }

    /** Thrown if following cannot go on, so that retrying is useless. */
    public static final class EndedException extends EngineException {
        private static final long serialVersionUID = 1L;

        public EndedException(final String message) {
            super(message);
        }
    }
}
