package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.RootPages;
import io.cairn.snapshot.store.PageCache;
import org.agrona.BitUtil;

/**
 * Notices when the cache forces snapshots that keep writing the same pages, and finds the cache size that would end it. That happens when the pages
 * that writers keep changing, such as the last leaf of each of many series, exceed the share of the cache that may be dirty.
 *
 * <p>Over a run of such snapshots, it compares the pages written with the different pages changed. Counting those takes a pass over the page
 * lifetimes, so it is done only when the run has doubled its length. Runs on the Snapshotter.
 */
final class RewriteWatch {
    private static final int WRITES_PER_PAGE_MIN = 4;
    /** A run starts again at this length, so that an earlier load does not hide a later workload for ever. */
    private static final int RUN_LENGTH_MAX = 256;
    private static final int SAMPLES_MAX = 1 << 20;
    private static final double MARGIN = 1.25;

    private final EngineStatistics statistics;
    /** The epoch of the snapshot before the run, or 0 if there was none; then the run's snapshots and their pages. */
    private long baseEpoch;
    private int runLength;
    private long writtenBytes;
    private long advisedBytes;

    RewriteWatch(final EngineStatistics statistics) {
        this.statistics = statistics;
    }

    /** Takes note of a captured snapshot, whose pin is not narrowed yet. */
    void onCaptured(final boolean isForcedByCache, final Pin pin, final PageCache cache) {
        runLength++;
        writtenBytes += cache.dirtyBytes();
        final boolean isInRun = isForcedByCache && baseEpoch != 0 && baseEpoch < pin.root().epoch() && runLength <= RUN_LENGTH_MAX;
        final boolean isCheckDue = runLength >= WRITES_PER_PAGE_MIN && Integer.bitCount(runLength) == 1;
        final boolean hasFoundRewrites = isInRun && isCheckDue && check(changedPages(pin) * cache.pageSize(), cache.capacityBytes());
        if (!isInRun || hasFoundRewrites) {
            baseEpoch = pin.root().epoch();
            runLength = 0;
            writtenBytes = 0;
        }
    }

    /** Returns true if the run has rewritten its pages. Reports that, unless a sufficient size has been named before. */
    private boolean check(final long changedBytes, final long capacityBytes) {
        if (writtenBytes < WRITES_PER_PAGE_MIN * changedBytes) {
            return false;
        }
        final long neededBytes = PageCache.capacityForDirtyBytes(changedBytes);
        if (neededBytes > Math.max(advisedBytes, capacityBytes)) {
            advisedBytes = BitUtil.findNextPositivePowerOfTwo((long)(MARGIN * neededBytes));
            statistics.onCacheTooSmall(changedBytes, advisedBytes);
        }
        return true;
    }

    private long changedPages(final Pin pin) {
        final RootPages pages = new RootPages(pin);
        final int step = 1 + pin.root().pageCount() / SAMPLES_MAX;
        long count = 0;
        for (int pageId = pin.root().pageCount() - 1; pageId >= 0; pageId -= step) {
            if (pages.isAlive(pageId) && pages.isNewer(pageId, baseEpoch)) {
                count += step;
            }
        }
        return count;
    }
}
