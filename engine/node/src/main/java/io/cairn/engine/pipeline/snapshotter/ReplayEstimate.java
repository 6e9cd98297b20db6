package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.WriteLimit;

/**
 * Estimates how long a restart would take to replay the log. The estimate is the time that the entries originally took to apply, plus the time to
 * read the log and to read each changed or checked page once. Half of the page read time is assumed to overlap with applying. A restart runs in a
 * new JVM, whose first seconds are slower. The entries that this process replayed were timed in such a JVM already, and get no allowance for it.
 *
 * <p>Runs on the Snapshotter, unless a method allows any thread.
 */
final class ReplayEstimate {
    /** The cost per page with a cold OS page cache: when warming reads all pages in file order, and when a miss reads a single page. */
    private static final long NS_PER_WARMED_PAGE = 8_000;
    private static final long NS_PER_MISSED_PAGE = 24_000;
    /**
     * Reading the whole state is faster than reading single pages if a replay touches one page in this many. The second value is for custom machines,
     * whose pages cannot be read ahead.
     */
    private static final long PAGES_PER_TOUCHED_PAGE = NS_PER_MISSED_PAGE / NS_PER_WARMED_PAGE;
    private static final long PAGES_PER_TOUCHED_CUSTOM_PAGE = 10;
    /** A batch is assumed to dirty one page per this many bytes of log. */
    private static final long LOG_BYTES_PER_PAGE = 512;
    /** While its compilers are busy, a new JVM takes this much longer than a warm one, up to a total delay. */
    private static final double NEW_JVM_DELAY_SHARE = 0.6;
    private static final long NEW_JVM_DELAY_MAX_NS = 6_000_000_000L;

    private final NodeStorage storage;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final long lastIndexAtStart;
    private final long pagesPerTouchedPage;
    private final boolean mayBeCrashLoop;

    /** The counters when the state was last restored, or captured for a snapshot that has since been published. A replay would start here. */
    private volatile ApplierProgress publishedProgress;
    /** The counters at the last capture or restore. It becomes {@link #publishedProgress} when that snapshot is published. */
    private ApplierProgress capturedProgress;

    /** True until the log that was found at the start has been applied. */
    private boolean isRecovering;

    /**
     * The Applier's progress counters at one point in time.
     *
     * @param recoveredNs the replay time from here to the end of the log that was found at the start; 0 until that has been applied.
     */
    private record ApplierProgress(
        long index, long logBytes, long applyTimeNs, long pauseNs, long checkedBytes, long livePages, long changedBytes, long recoveredNs) {
        /** The recovered time includes the pauses so far, so they are not left out a second time. */
        ApplierProgress withRecovered(final long durationNs, final long pausesSoFarNs) {
            return new ApplierProgress(index, logBytes, applyTimeNs, pausesSoFarNs, checkedBytes, livePages, changedBytes, durationNs);
        }

        long workPositionNs() {
            return WriteLimit.workNs(logBytes, applyTimeNs - pauseNs);
        }
    }

    ReplayEstimate(final NodeStorage storage, final PipelinePositions positions, final PipelineCounts counts) {
        this.storage = storage;
        this.positions = positions;
        this.counts = counts;
        lastIndexAtStart = positions.appended.get();
        mayBeCrashLoop = storage.log().lastTerm() - storage.state().term() > 1;
        isRecovering = positions.applied.get() < lastIndexAtStart;
        pagesPerTouchedPage = storage.state().isKeyValue() ? PAGES_PER_TOUCHED_PAGE : PAGES_PER_TOUCHED_CUSTOM_PAGE;
        onRestored();
    }

    /** Estimates how many pages a range of the log dirties, assuming that no page is changed twice. */
    private static long touchedPages(final long entries, final long logBytes) {
        return Math.max(entries, logBytes / LOG_BYTES_PER_PAGE);
    }

    /** Returns true while the node is replaying its log after a restart. Any thread may call this. */
    boolean isStarting() {
        return positions.applied.get() < Math.min(lastIndexAtStart, positions.committed.get());
    }

    /** Notes what the replay at the start has cost, once it has ended. Call this after {@link #isStarting()}, so that no end is missed. */
    void update() {
        if (isRecovering && positions.applied.get() >= lastIndexAtStart) {
            isRecovering = false;
            final long applyTimeNs = counts.applyTimeNs.get();
            final long pauseNs = counts.applyPauseNs.get();
            capturedProgress = capturedProgress.withRecovered(measuredNs(capturedProgress, nextDirtyBytes(), applyTimeNs), pauseNs);
            publishedProgress = publishedProgress.withRecovered(measuredNs(publishedProgress, dirtyBytes(), applyTimeNs), pauseNs);
        }
    }

    /** Returns true if several terms had begun since the snapshot that was restored. A node writes in a new term after each start. */
    boolean mayBeCrashLoop() {
        return mayBeCrashLoop;
    }

    /** Fills in the planner's measurements of the replay, and of the Applier's work. */
    void measure(final Measurements input) {
        final ApplierProgress since = publishedProgress;
        final long logBytes = positions.appliedBytes.get();
        // The Applier adds a pause to this total after the next, so a pause never counts as work.
        final long applyTimeNs = counts.applyTimeNs.get();
        final long pauseNs = counts.applyPauseNs.get();
        input.recoveredNs = since.recoveredNs;
        input.replayNs = replayNs(since, input.dirtyBytes, applyTimeNs);
        input.pausedNs = input.replayNs - replayNs(since, input.dirtyBytes, applyTimeNs - (pauseNs - since.pauseNs));
        input.workPositionNs = WriteLimit.workNs(logBytes, applyTimeNs - pauseNs);
        input.workNs = Math.max(0, input.workPositionNs - since.workPositionNs());
        input.nextWorkNs = Math.max(0, input.workPositionNs - capturedProgress.workPositionNs());
    }

    /** Returns true if the cache should be warmed. During a replay, that would otherwise delay the reads of the pages that the replay needs. */
    boolean isWorthWarming() {
        return !isStarting() || touchesMuchOfState();
    }

    /**
     * Returns true if the log after the newest snapshot touches so many pages that it is faster to read all of them in file order. The size of its
     * entries is extrapolated from those applied so far. Any thread may call this.
     */
    boolean touchesMuchOfState() {
        final ApplierProgress since = publishedProgress;
        final long bytesPerEntry = logBytes() / Math.max(1, positions.applied.get() - since.index);
        final long entries = Math.max(lastIndexAtStart, positions.committed.get()) - since.index;
        return touchedPages(entries, entries * bytesPerEntry) * pagesPerTouchedPage > since.livePages;
    }

    /** Returns the bytes of log applied since the newest snapshot. Any thread may call this. */
    long logBytes() {
        return positions.appliedBytes.get() - publishedProgress.logBytes;
    }

    /** Returns the size of the pages that are in no snapshot yet. Any thread may call this. */
    long dirtyBytes() {
        return storage.cache().dirtyBytes();
    }

    /** Returns the estimated replay time if the node restarted now. Any thread may call this. */
    long replayNs() {
        return replayNs(publishedProgress, dirtyBytes(), counts.applyTimeNs.get());
    }

    /** Like {@link #logBytes()}, but as if the snapshot in progress were already published. The next method does the same for dirty bytes. */
    long nextLogBytes() {
        return Math.max(0, positions.appliedBytes.get() - capturedProgress.logBytes);
    }

    long nextDirtyBytes() {
        return Math.max(0, Math.min(dirtyBytes(), changedBytes() - capturedProgress.changedBytes));
    }

    /** Records the log position at which the state was captured for a snapshot. */
    void onCaptured(final long index, final long logBytes) {
        capturedProgress = progress(index, logBytes, counts.capturedApplyTimeNs.get(), counts.livePages.get());
    }

    void onPublished() {
        publishedProgress = capturedProgress;
    }

    /** Resets the estimate after the state has been restored from a snapshot. */
    void onRestored() {
        final SnapshotManifest manifest = storage.state().manifest();
        final long livePages = manifest == null ? 0 : manifest.pages().livePages();
        publishedProgress = progress(positions.applied.get(), positions.appliedBytes.get(), counts.applyTimeNs.get(), livePages);
        capturedProgress = publishedProgress;
    }

    private ApplierProgress progress(final long index, final long logBytes, final long applyTimeNs, final long livePages) {
        return new ApplierProgress(
            index, logBytes, applyTimeNs, counts.applyPauseNs.get(), counts.checkedBytes.get(), livePages, changedBytes(), 0);
    }

    private long changedBytes() {
        return storage.cache().changedBytes(storage.state().tables().arena());
    }

    private int pageSize() {
        return storage.state().tables().arena().pageSize();
    }

    private long replayNs(final ApplierProgress since, final long dirtyBytes, final long applyTimeNs) {
        final long measuredNs = measuredNs(since, dirtyBytes, applyTimeNs);
        final long warmNs = Math.max(0, measuredNs - since.recoveredNs);
        return measuredNs + Math.min((long)(warmNs * NEW_JVM_DELAY_SHARE), NEW_JVM_DELAY_MAX_NS);
    }

    /** Estimates the time to replay from {@code since} at the speed seen in this process. Newly allocated pages need no read, and are excluded. */
    private long measuredNs(final ApplierProgress since, final long dirtyBytes, final long applyTimeNs) {
        final long logBytes = Math.max(0, positions.appliedBytes.get() - since.logBytes);
        final long readPages = Math.max(0, dirtyBytes / pageSize() - Math.max(0, counts.livePages.get() - since.livePages));
        final boolean fitsCache = !storage.state().tables().arena().memory().exceedsCache();
        // A transaction has just read the rows that it checks, so the measured time lacks their misses. They lie in adjacent pages.
        final long checkedPages = (counts.checkedBytes.get() - since.checkedBytes) / pageSize();
        final long wholeStateNs = since.livePages * (fitsCache ? NS_PER_WARMED_PAGE : NS_PER_MISSED_PAGE);
        final long readNs = Math.min(readPages * NS_PER_MISSED_PAGE + checkedPages * NS_PER_WARMED_PAGE, wholeStateNs);
        return WriteLimit.workNs(logBytes, Math.max(readNs, applyTimeNs - since.applyTimeNs + readNs / 2));
    }
}
