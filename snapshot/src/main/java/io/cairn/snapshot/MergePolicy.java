package io.cairn.snapshot;

import java.util.List;

/**
 * Decides when page files are rewritten.
 *
 * <p>The state is rewritten when that frees as many bytes as it writes: dead pages, and the log that the fallback keeps. So each byte that increments
 * or the log write causes at most one more, whatever the size of the state. A long chain without dead pages, which a bulk load leaves, is shortened
 * by merging only its newest increments.
 *
 * <p>Under random writes beyond the cache, increments are many times as large as their log. The fallback then keeps the log instead of its
 * increments, and the newest chain may use the space that this saves, so the state is rewritten about half as often.
 *
 * <p>Chains are given with their top first. Owner: the Snapshotter.
 */
final class MergePolicy {
    /** An increment is written as a full snapshot instead if a rewrite is due anyway and would write at most this many times as much. */
    private static final int FULL_FACTOR_MAX = 4;
    /** The log replaces the increments of the fallback only if they are this many times as large. */
    private static final int INCREMENT_BYTES_PER_LOG_BYTE_MIN = 4;
    /** With the fallback, the chain, the result of its merge and the increments beside it, this makes six times the state. */
    private static final double WASTE_PER_LIVE_BYTE_MAX = 2.5;

    private final SnapshotContext context;
    private final SnapshotCatalog catalog;

    MergePolicy(final SnapshotContext context, final SnapshotCatalog catalog) {
        this.context = context;
        this.catalog = catalog;
    }

    /** How many of the newest elements of a chain to merge now: 0 for none, all of them for a full snapshot. */
    int elementsToMerge(final List<SnapshotManifest> chain) {
        final SnapshotManifest top = chain.get(0);
        final int increments = chain.size() - 1;
        if (context.mergeChainLength() == 0 || increments == 0) {
            return 0;
        }
        if (isWasteful(storedBytes(chain), top.liveBytes(), top.index())) {
            return canPostponeMerge(chain) ? 0 : chain.size();
        }
        if (top.liveBytes() <= context.smallStateBytes()) {
            return increments >= context.mergeChainLength() ? chain.size() : 0;
        }
        if (increments < Math.max(context.mergeChainLength(), context.chainMax() / 2)) {
            return 0;
        }
        // If pages go on dying at this pace, a rewrite is due soon and would copy the same pages again.
        if ((storedBytes(chain) - top.liveBytes()) * (context.chainMax() * 3 / 4) > top.liveBytes() * increments) {
            return 0;
        }

        // An older element is included once the newer ones together are as large, so a page is copied only when its file doubles.
        int count = 2;
        long bytes = storedBytes(chain.subList(0, count));
        while (count < chain.size() && storedBytes(chain.get(count)) <= bytes) {
            bytes += storedBytes(chain.get(count++));
        }
        return count;
    }

    /**
     * Whether to write a full snapshot where an increment is possible.
     *
     * @param chain          that the increment would be built on.
     * @param index          of the new snapshot.
     * @param changedBytes   that the increment would store.
     * @param liveBytes      that a full snapshot would store.
     * @param canMergeBeside false if the next snapshot would cancel a merge, so that only the writer is sure to end a chain.
     */
    boolean prefersFull(
        final List<SnapshotManifest> chain, final long index, final long changedBytes, final long liveBytes, final boolean canMergeBeside) {
        return isMostlyChanged(changedBytes, liveBytes) ||
            (!canMergeBeside || changedBytes * FULL_FACTOR_MAX >= liveBytes) && isWasteful(storedBytes(chain) + changedBytes, liveBytes, index);
    }

    boolean isMostlyChanged(final long changedBytes, final long liveBytes) {
        return changedBytes * 100 > liveBytes * context.incrementPercentMax();
    }

    /** Whether an idle node should rewrite the state. Counts the fallback too, which a second rewrite replaces. */
    boolean isWorthCompacting(final List<SnapshotManifest> chain) {
        final SnapshotManifest top = chain.get(0);
        final long usedBytes = storedBytes(chain) + fallbackBytes() + logBytes(top.index());
        final long neededBytes = (context.fallback() ? 2 : 1) * top.liveBytes();
        return usedBytes - neededBytes >= Math.max(top.liveBytes(), context.smallStateBytes() / 4);
    }

    /** How many rewrites it takes until no file that is kept is older than an index: one for the newest snapshot, one for its fallback. */
    int rewritesToReach(final List<SnapshotManifest> chain, final long index) {
        if (chain.get(chain.size() - 1).index() < index) {
            return context.fallback() ? 2 : 1;
        }
        final SnapshotManifest fallback = catalog.fallback();
        return !context.fallback() || fallback != null && catalog.bottom(fallback).index() >= index ? 0 : 1;
    }

    /** Whether a chain, once it is merged, should serve as the fallback with only its full snapshot and the log. */
    boolean prefersLogToIncrements(final List<SnapshotManifest> chain) {
        final SnapshotManifest top = chain.get(0);
        final SnapshotManifest bottom = chain.get(chain.size() - 1);
        return context.fallback() && context.retain() <= 2 && top.liveBytes() > context.cacheBytes() &&
            SnapshotMerger.canRunBesideSnapshots(top.formatVersion()) && context.logStart().getAsLong() <= bottom.index() + 1 &&
            storedBytes(chain) - storedBytes(bottom) >= INCREMENT_BYTES_PER_LOG_BYTE_MIN * (logBytes(top.index()) - logBytes(bottom.index()));
    }

    /** The merge must begin before the chain is so long that the next snapshot has to be a full one. */
    private boolean canPostponeMerge(final List<SnapshotManifest> chain) {
        if (chain.size() >= context.chainMax() || !prefersLogToIncrements(chain)) {
            return false;
        }
        final SnapshotManifest top = chain.get(0);
        final long wastedBytes = storedBytes(chain) - top.liveBytes() + Math.max(0, fallbackBytes() - top.liveBytes()) + logBytes(top.index());
        return wastedBytes < WASTE_PER_LIVE_BYTE_MAX * top.liveBytes();
    }

    private long fallbackBytes() {
        final SnapshotManifest fallback = context.fallback() ? catalog.fallback() : null;
        return fallback == null ? 0 : storedBytes(catalog.chain(fallback));
    }

    private boolean isWasteful(final long storedBytes, final long liveBytes, final long index) {
        return storedBytes - liveBytes + logBytes(index) >= Math.max(liveBytes, context.smallStateBytes());
    }

    /** Log before an index that is kept only for the fallback. */
    private long logBytes(final long index) {
        if (!context.fallback()) {
            return 0;
        }
        final long releasedBytes = context.releasableLogBytes().applyAsLong(catalog.releasableIndex(0));
        return Math.max(0, context.releasableLogBytes().applyAsLong(index) - releasedBytes);
    }

    private static long storedBytes(final List<SnapshotManifest> chain) {
        long sum = 0;
        for (final SnapshotManifest element : chain) {
            sum += storedBytes(element);
        }
        return sum;
    }

    private static long storedBytes(final SnapshotManifest element) {
        return (long)element.pages().storedPages() * element.pages().pageSize();
    }
}
