package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.snapshot.SnapshotManifest;

/**
 * Estimates how long a restart would replay: the time that the entries took to apply, plus what a new process pays on top, which is reading the
 * log and reading each changed page once. Half the time of those reads may overlap with applying, which waits for the same pages.
 *
 * <p>Owner: the Snapshotter, except where a method says otherwise.
 */
final class ReplayEstimate {
    private static final long NS_PER_LOG_BYTE = 2;
    /** A start may find no page in the system's cache. It then reads from the device all pages in file order, or those that it needs. */
    private static final long NS_PER_WARMED_PAGE = 8_000;
    private static final long NS_PER_MISSED_PAGE = 24_000;
    /** A larger state is not warmed during a short replay, whose own reads would wait behind pages that it does not need. */
    private static final long WARMED_PAGES_MAX = 256 << 10;
    /** A batch is assumed to touch another page for each this many bytes. */
    private static final long LOG_BYTES_PER_PAGE = 512;

    private final NodeStorage storage;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final long lastIndexAtStart;

    private volatile Mark covered;
    private Mark frozen;

    /** How far the Applier was at some moment. */
    private record Mark(long index, long logBytes, long applyTimeNs, long livePages, long changedBytes) {
    }

    ReplayEstimate(final NodeStorage storage, final PipelinePositions positions, final PipelineCounts counts) {
        this.storage = storage;
        this.positions = positions;
        this.counts = counts;
        lastIndexAtStart = positions.appended.get();
        onRestored();
    }

    /** About how many pages a stretch of the log changes, if none is changed twice. */
    private static long touchedPages(final long entries, final long logBytes) {
        return Math.max(entries, logBytes / LOG_BYTES_PER_PAGE);
    }

    /** Whether the log of an earlier run is being replayed. */
    boolean isStarting() {
        return positions.applied.get() < Math.min(lastIndexAtStart, positions.committed.get());
    }

    /** Whether reading all pages ahead helps. During a replay that extrapolates from the entries so far. */
    boolean isWorthWarming() {
        if (!isStarting() || counts.livePages.get() <= WARMED_PAGES_MAX) {
            return true;
        }
        final long bytesPerEntry = logBytes() / Math.max(1, positions.applied.get() - covered.index);
        final long entries = lastIndexAtStart - covered.index;
        return touchedPages(entries, entries * bytesPerEntry) > counts.livePages.get() / 2;
    }

    /** Log since the newest snapshot. Any thread. */
    long logBytes() {
        return positions.appliedBytes.get() - covered.logBytes;
    }

    /** Pages that the newest snapshot does not hold. Any thread. */
    long dirtyBytes() {
        return storage.cache().dirtyBytes();
    }

    /** How long a restart would replay now. Any thread. */
    long replayNs() {
        return replayNs(covered, dirtyBytes());
    }

    /** The same three values for the snapshot in progress, as if it were published. */
    long nextLogBytes() {
        return Math.max(0, positions.appliedBytes.get() - frozen.logBytes);
    }

    long nextDirtyBytes() {
        return Math.max(0, Math.min(dirtyBytes(), changedBytes() - frozen.changedBytes));
    }

    long nextReplayNs() {
        return replayNs(frozen, nextDirtyBytes());
    }

    /** The state was frozen for a snapshot when this much log had been applied. */
    void onFrozen(final long index, final long logBytes) {
        frozen = mark(index, logBytes, counts.livePages.get());
    }

    void onPublished() {
        covered = frozen;
    }

    /** The state is that of a snapshot. */
    void onRestored() {
        final SnapshotManifest manifest = storage.state().manifest();
        covered = mark(positions.applied.get(), positions.appliedBytes.get(), manifest == null ? 0 : manifest.pages().livePages());
        frozen = covered;
    }

    private Mark mark(final long index, final long logBytes, final long livePages) {
        return new Mark(index, logBytes, counts.applyTimeNs.get(), livePages, changedBytes());
    }

    private long changedBytes() {
        return storage.cache().changedBytes(storage.state().tables().arena());
    }

    private int pageSize() {
        return storage.state().tables().arena().pageSize();
    }

    /** New pages need no read. */
    private long replayNs(final Mark mark, final long dirtyBytes) {
        final long logBytes = Math.max(0, positions.appliedBytes.get() - mark.logBytes);
        final long readPages = Math.max(0, dirtyBytes / pageSize() - Math.max(0, counts.livePages.get() - mark.livePages));
        final long readNs = Math.min(
            readPages * NS_PER_MISSED_PAGE, mark.livePages * (mark.livePages <= WARMED_PAGES_MAX ? NS_PER_WARMED_PAGE : NS_PER_MISSED_PAGE));
        return logBytes * NS_PER_LOG_BYTE + Math.max(readNs, counts.applyTimeNs.get() - mark.applyTimeNs + readNs / 2);
    }
}
