package io.cairn.snapshot;

import io.cairn.snapshot.SnapshotMerger.DamagedChainException;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.SnapshotBuffers;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Background work on published snapshots: removes what retention gave up, one at a time, and merges the newest chain when {@link MergePolicy} says
 * so. A merge begins only while no snapshot is written, and goes on beside the next ones. Nothing is removed or set aside while a snapshot is written
 * or a merge runs, so both keep the files that they build on.
 *
 * <p>Owner: the Snapshotter; the counts may be read by any thread.
 */
public final class SnapshotUpkeep {
    private static final long UNSETTLED = -1;
    /** The last snapshot before a close writes at most this many times the size of a small state more than it has to. */
    private static final int CLOSE_EXTRA_FACTOR = 16;
    /** A merge writes at least this many bytes for each byte of the increments beside it, so they add at most half the state meanwhile. */
    private static final int MERGE_BYTES_PER_INCREMENT_BYTE = 2;

    private final SnapshotContext context;
    private final SnapshotShelf shelf;
    private final MergePolicy policy;
    private final RateLimit rate;
    private final Set<String> givenUp = new HashSet<>();
    private SnapshotBuffers buffers;
    private SnapshotMerger merger;
    /** Bytes that snapshots have written since the merge began. */
    private long besideBytes;
    private String mergeFailedTop;
    /** Damage that a merge found; acted on when no snapshot is written. */
    private DamagedChainException damage;
    private boolean isIdle;
    private boolean isClosing;
    /** No file older than this index is to be kept; 0 unless a compaction was requested. */
    private long compactionIndex;
    private long settledAt = UNSETTLED;
    private volatile long removedCount;
    private volatile long mergedCount;
    private volatile long writtenBytes;

    SnapshotUpkeep(final SnapshotContext context, final SnapshotShelf shelf) {
        this.context = context;
        this.shelf = shelf;
        policy = new MergePolicy(context, shelf.catalog);
        rate = new RateLimit(context.rateBytesPerSecond());
    }

    /** One slice while no snapshot is written; 0 when there is nothing to do now. */
    int doWork(final long nowNs) {
        tickSpares(nowNs);
        if (damage != null) {
            setAsideDamaged();
            return 1;
        }
        if (merger != null) {
            return context.isHurried() || isMergeLate() || rate.allows(nowNs) ? mergeSlice(nowNs) : 0;
        }
        // What was looked at and left alone stays so until the catalog changes: an idle store neither searches nor allocates.
        final long changes = shelf.catalog.changes();
        if (changes == settledAt) {
            return 0;
        }
        if (removeOne() || beginMerge()) {
            return 1;
        }
        settledAt = changes;
        return 0;
    }

    /** One slice while a snapshot is written. The snapshot's rate paces the merge. */
    int doWorkBesideSnapshot(final long nowNs) {
        tickSpares(nowNs);
        return merger != null && isMergeLate() ? mergeSlice(nowNs) : 0;
    }

    private void tickSpares(final long nowNs) {
        shelf.spares.tick(nowNs, context.isHurried() && compactionIndex == 0 && !isClosing);
    }

    private boolean isMergeLate() {
        return merger.bytesWritten() < MERGE_BYTES_PER_INCREMENT_BYTE * besideBytes;
    }

    /** Removes all that is expendable, and begins a merge that is due and that the next snapshot will not cancel. */
    void catchUp() {
        setAsideDamaged();
        final SnapshotManifest newest = shelf.catalog.newest();
        final boolean canMergeBeside = newest != null && SnapshotMerger.canRunBesideSnapshots(newest.formatVersion());
        if (!canMergeBeside) {
            cancelMerge();
        }
        boolean isMore = merger == null;
        while (isMore) {
            isMore = removeOne();
        }
        if (merger == null && canMergeBeside) {
            beginMerge();
        }
    }

    /** A snapshot has written some bytes. */
    void onWritten(final long bytes) {
        besideBytes += bytes;
        writtenBytes += bytes;
    }

    /** A snapshot begins. A merge goes on if that snapshot can be an increment that continues the result. */
    void onSnapshotBegun(final boolean hasBase) {
        if (merger != null && !(hasBase && SnapshotMerger.canRunBesideSnapshots(merger.top().formatVersion()))) {
            cancelMerge();
        }
    }

    /** Decides for a snapshot that could be an increment. */
    boolean prefersFull(final SnapshotManifest base, final long index, final int formatVersion, final long changedBytes, final long liveBytes) {
        final boolean canMergeBeside = SnapshotMerger.canRunBesideSnapshots(formatVersion);
        // A merge that has ended since the snapshot began may have replaced its base.
        final List<SnapshotManifest> chain = shelf.catalog.chain(base.index() == shelf.newestIndex() ? shelf.catalog.newest() : base);
        if (chain != null && isClosing && liveBytes - changedBytes > CLOSE_EXTRA_FACTOR * context.smallStateBytes()) {
            return false;
        }
        final boolean isFull = chain == null || !canMergeBeside && compactionIndex > 0 || (merger == null ?
            policy.prefersFull(chain, index, changedBytes, liveBytes, canMergeBeside) : policy.isMostlyChanged(changedBytes, liveBytes));
        if (isFull) {
            cancelMerge();
        }
        return isFull;
    }

    /** A new snapshot was published: what failed may be tried again. */
    void retry() {
        givenUp.clear();
        mergeFailedTop = null;
        settledAt = UNSETTLED;
    }

    /**
     * Lifts the rate limit of snapshots and merges.
     *
     * @param value counts until it is set again.
     */
    public void hurry(final boolean value) {
        context.hurry(value);
    }

    /**
     * Lets the fallback of a state that exceeds its cache keep the log instead of its increments. By default it never does.
     *
     * @param value gives the first index from which the log can be replayed, counting releases that are under way.
     */
    public void logStart(final LongSupplier value) {
        context.logStart(value);
    }

    /**
     * While the node is idle, the state and its fallback are rewritten if that frees at least the size of the state.
     *
     * @param value counts until it is set again.
     */
    public void idle(final boolean value) {
        if (value != isIdle) {
            isIdle = value;
            settledAt = UNSETTLED;
        }
    }

    /**
     * Rewrites the newest snapshot and its fallback until no file of theirs is older than an index.
     *
     * @param index of a snapshot that is published or about to be; 0 withdraws the request.
     */
    public void compact(final long index) {
        compactionIndex = index;
        shelf.spares.release();
        retry();
    }

    /**
     * Progress of {@link #compact}.
     *
     * @return bytes of pages that it has still to write.
     */
    public long compactionBytesLeft() {
        final SnapshotManifest newest = shelf.catalog.newest();
        final List<SnapshotManifest> chain = newest == null ? null : shelf.catalog.chain(newest);
        final long bytes = chain == null ? 0 : policy.rewritesToReach(chain, compactionIndex) * newest.liveBytes();
        return Math.max(0, bytes - (merger == null ? 0 : merger.bytesWritten()));
    }

    /**
     * Outcome of {@link #compact}.
     *
     * @return true if it has reached its goal.
     */
    public boolean isCompacted() {
        final SnapshotManifest newest = shelf.catalog.newest();
        final List<SnapshotManifest> chain = newest == null ? null : shelf.catalog.chain(newest);
        return chain != null && policy.rewritesToReach(chain, compactionIndex) == 0;
    }

    /**
     * Whether all work is done, or has failed.
     *
     * @return true if there is nothing to do until the snapshots change.
     */
    public boolean isSettled() {
        return merger == null && damage == null && settledAt == shelf.catalog.changes();
    }

    /**
     * Whether a merge is in progress.
     *
     * @return true also while it waits for the rate limit.
     */
    public boolean isMerging() {
        return merger != null;
    }

    /** The store is about to be closed: a merge is given up, and a large state is not rewritten where an increment will do. */
    public void onClosing() {
        isClosing = true;
        cancelMerge();
    }

    /** Gives up a merge in progress and removes what it wrote. */
    public void cancelMerge() {
        if (merger != null) {
            merger.cancel();
            endMerge();
            settledAt = UNSETTLED;
        }
    }

    long removedCount() {
        return removedCount;
    }

    long mergedCount() {
        return mergedCount;
    }

    /**
     * What snapshots and merges have written since the store was opened. Any thread.
     *
     * @return bytes.
     */
    public long writtenBytes() {
        return writtenBytes;
    }

    void setAsideDamaged() {
        if (damage != null) {
            final DamagedChainException chain = damage;
            damage = null;
            cancelMerge();
            shelf.drop(chain.names().stream().filter(name -> shelf.catalog.get(name) != null).toList(), new ArrayList<>(chain.findings()));
            shelf.report(chain.findings().get(0));
        }
    }

    boolean removeOne() {
        final int retain = context.fallback() || context.retain() > 2 ? context.retain() : 1;
        for (final SnapshotManifest expendable : shelf.catalog.expendable(retain, context.fallback(), shelf.leased)) {
            if (!givenUp.contains(expendable.name())) {
                remove(expendable.name());
                return true;
            }
        }
        for (final String name : shelf.damaged) {
            if (isOutlived(name) && !givenUp.contains(name)) {
                remove(name);
                return true;
            }
        }
        return false;
    }

    /** A damaged one is of interest until as many whole ones as are kept anyway are newer. */
    private boolean isOutlived(final String name) {
        final long index = SnapshotNames.index(name.substring(0, name.length() - SnapshotNames.DAMAGED.length()));
        int newer = 0;
        for (final SnapshotManifest manifest : shelf.catalog.all()) {
            newer += manifest.index() > index ? 1 : 0;
        }
        return newer >= context.retain();
    }

    private void remove(final String name) {
        final String error = shelf.directory.remove(name);
        if (error == null) {
            removedCount++;
        } else {
            givenUp.add(name);
            // It may still be there, or come back after a power loss: its base must not go first.
            final SnapshotManifest manifest = shelf.catalog.get(name);
            final List<SnapshotManifest> chain = manifest == null ? null : shelf.catalog.chain(manifest);
            if (chain != null) {
                chain.forEach(element -> givenUp.add(element.name()));
            }
            shelf.onRemovalFailed(error);
        }
        if (shelf.directory.mayContain(name + SnapshotNames.DELETING)) {
            shelf.leftovers.suspect();
        }
        if (error == null || !shelf.directory.mayContain(name)) {
            shelf.damaged.remove(name);
            shelf.removed(name);
        }
    }

    private boolean beginMerge() {
        final SnapshotManifest newest = shelf.catalog.newest();
        final List<SnapshotManifest> chain = newest == null || newest.name().equals(mergeFailedTop) ? null : shelf.catalog.chain(newest);
        if (chain == null) {
            return false;
        }
        final boolean isCompacting = compactionIndex > 0 && newest.index() >= compactionIndex && policy.rewritesToReach(chain, compactionIndex) > 0;
        final int count = isCompacting || isIdle && policy.isWorthCompacting(chain) ? chain.size() : policy.elementsToMerge(chain);
        if (count == 0) {
            return false;
        }
        try {
            buffers = new SnapshotBuffers(context.sliceBytes());
            final long createdMs = shelf.directory.uniqueCreatedMs(newest.index(), newest.term(), newest.createdMs() + 1);
            merger = new SnapshotMerger(context, buffers, shelf.spares, chain, count, createdMs);
            besideBytes = 0;
        } catch (final RuntimeException e) {
            mergeFailed(newest, e);
        }
        return true;
    }

    private int mergeSlice(final long nowNs) {
        if (!rate.allows(nowNs)) {
            // A slice ahead of the rate leaves no debt.
            rate.reset();
        }
        final SnapshotManifest top = merger.top();
        try {
            final long before = merger.bytesWritten();
            final SnapshotManifest merged = merger.doWork();
            rate.spent(merger.bytesWritten() - before, nowNs);
            writtenBytes += merger.bytesWritten() - before;
            if (merged != null) {
                endMerge();
                supersedeIncrements(top, merged);
                shelf.add(merged);
                if (shelf.lineage() != null) {
                    shelf.descend(shelf.lineage().name().equals(top.name()) ? merged : shelf.lineage());
                }
                mergedCount++;
            }
        } catch (final RuntimeException e) {
            mergeFailed(top, e);
        }
        return 1;
    }

    /**
     * Comes before the merged snapshot can release any log. Crash: increments are removed newest first, so whichever is left becomes the fallback,
     * and the log reaches back beyond it.
     */
    private void supersedeIncrements(final SnapshotManifest top, final SnapshotManifest merged) {
        final List<SnapshotManifest> chain = shelf.catalog.chain(top);
        if (chain != null && !merged.isIncremental() && !isIdle && policy.prefersLogToIncrements(chain)) {
            shelf.catalog.supersede(chain, merged);
        }
    }

    private void mergeFailed(final SnapshotManifest top, final RuntimeException e) {
        endMerge();
        mergeFailedTop = top.name();
        if (e instanceof DamagedChainException) {
            damage = (DamagedChainException)e;
            shelf.onMergeFailed(null);
        } else {
            shelf.onMergeFailed("the chain of " + top.name() + " could not be merged, which is tried again after the next snapshot: " +
                e.getMessage());
        }
    }

    private void endMerge() {
        merger = null;
        shelf.leftovers.suspect();
        if (buffers != null) {
            buffers.close();
            buffers = null;
        }
    }
}
