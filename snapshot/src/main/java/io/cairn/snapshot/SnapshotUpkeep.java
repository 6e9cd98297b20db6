package io.cairn.snapshot;

import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.plan.Planner;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Background work on published snapshots: removes what retention gave up, one at a time, and takes the steps of a compaction. Both wait while a
 * snapshot is written, so that one keeps the files that it reads and builds on.
 *
 * <p>Owner: the Snapshotter; the counts may be read by any thread.
 */
public final class SnapshotUpkeep {
    private static final long UNSETTLED = -1;
    /** After so many snapshots in a row have failed to read their chain, the next one is written from memory. */
    private static final int READ_FAILURES_MAX = 3;

    final ChainUpkeep chain;

    private final SnapshotContext context;
    private final SnapshotShelf shelf;
    private final Pacer rate;
    private final boolean isFallbackConfigured;
    private final Set<String> givenUp = new HashSet<>();

    private SnapshotWriter writer;
    private SnapshotRewrite rewrite;
    private String failedTop;
    /** Acted on when no snapshot is written. */
    private DamagedChainException damage;
    private int readFailures;
    private boolean isFallbackDropped;
    private boolean isShortOfSpace;
    private boolean isIdle;
    /** Whether {@link #idle} has begun the compaction. */
    private boolean isIdleCompaction;
    private long settledAt = UNSETTLED;
    private long measuredAt = -1;
    private boolean isLogApart;
    private long roomBytes;
    private long roomBesideFallbackBytes;
    private volatile long removedCount;
    private volatile long rewriteCount;
    private volatile long writtenBytes;
    private volatile long copiedBytes;

    SnapshotUpkeep(final SnapshotContext context, final SnapshotShelf shelf) {
        this.context = context;
        this.shelf = shelf;
        chain = new ChainUpkeep(context, shelf.catalog);
        rate = new Pacer(context.rateBytesPerSecond(), null, System::nanoTime);
        isFallbackConfigured = context.fallback();
    }

    /** One slice while no snapshot is written; 0 when there is nothing to do now. */
    int doWork(final long nowNs) {
        if (damage != null) {
            setAsideDamaged();
            return 1;
        }
        if (rewrite != null) {
            return context.isUnthrottled() || rate.allows(nowNs) ? rewriteSlice(nowNs) : 0;
        }
        // What was looked at and left alone stays so until the catalog changes: an idle store neither searches nor allocates.
        final long changes = shelf.catalog.changes();
        if (changes == settledAt) {
            return 0;
        }
        if (removeOne() || beginRewrite()) {
            return 1;
        }
        settledAt = changes;
        return 0;
    }

    /** Before a snapshot: removes all that is expendable. */
    void catchUp() {
        setAsideDamaged();
        while (rewrite == null && removeOne()) {
            continue;
        }
    }

    /** @param value the snapshot that is being written; null once it is done. */
    void onWriter(final SnapshotWriter value) {
        writer = value;
    }

    boolean isWriting(final String name) {
        return writer != null && name.equals(writer.name());
    }

    /** A snapshot or a copy of pinned pages has written some bytes. */
    void onWritten(final long bytes) {
        writtenBytes += bytes;
    }

    void onPublished() {
        copiedBytes += writer.copiedBytes();
        readFailures = 0;
        retry();
    }

    /** A snapshot has failed after it began to read its chain. */
    void onCleaningFailed(final RuntimeException cause) {
        if (cause instanceof DamagedChainException found) {
            damage = found;
            setAsideDamaged();
        } else if (!(cause instanceof StorageException failure) || isInPublishedFile(failure)) {
            readFailures++;
        }
    }

    private boolean isInPublishedFile(final StorageException failure) {
        final Path dir = failure.path() == null ? null : failure.path().getParent();
        return dir != null && shelf.catalog.get(String.valueOf(dir.getFileName())) != null;
    }

    /** False if the files of the chain keep failing although they are not known to be damaged. */
    boolean mayReadChain() {
        return readFailures < READ_FAILURES_MAX;
    }

    /** What failed may be tried again. */
    void retry() {
        givenUp.clear();
        failedTop = null;
        settledAt = UNSETTLED;
    }

    /**
     * Lifts the rate limit of snapshots and compactions.
     *
     * @param value counts until it is set again.
     */
    public void unthrottle(final boolean value) {
        context.unthrottled(value);
    }

    /**
     * Bounds what one snapshot copies from older files, so that the rest of the volume stays free. By default only the free space does.
     *
     * @param bytes counts until it is set again.
     */
    public void limitCleaning(final long bytes) {
        chain.copyBytesMax = bytes;
    }

    /**
     * Keeps only the newest snapshot, whatever the context says, to make room on the volume.
     *
     * @param value false to keep a fallback again from now on, if the context had one.
     */
    public void dropFallback(final boolean value) {
        if (value != isFallbackDropped) {
            isFallbackDropped = value;
            context.fallback(isFallbackConfigured && !value);
            shelf.refresh();
            retry();
        }
    }

    /**
     * While the volume is short of space, no more snapshots are retained than the newest and its fallback: the others would keep cleaned files.
     *
     * @param value counts until it is set again.
     */
    public void shortOfSpace(final boolean value) {
        if (value != isShortOfSpace) {
            isShortOfSpace = value;
            measuredAt = -1;
            settledAt = UNSETTLED;
        }
    }

    /** @return the last value of {@link #shortOfSpace}. */
    public boolean isShortOfSpace() {
        return isShortOfSpace;
    }

    /**
     * Whether there is a fallback now. Any thread.
     *
     * @return true if a snapshot is kept that shares no file with the newest.
     */
    public boolean hasFallback() {
        return shelf.hasFallback();
    }

    /**
     * The room that the newest chain needs to be cleaned from end to end without a fallback. Reads its index if the chain has changed.
     *
     * @return bytes; the size of the state if the index cannot be read, or if the format has no cleaning.
     */
    public long cleaningRoomBytes() {
        measureRoom();
        return roomBytes;
    }

    /**
     * As {@link #cleaningRoomBytes}, for a compaction beside the fallback, until it has freed more than it took.
     *
     * @return bytes; twice the size of the state if the index cannot be read, or if the format has no cleaning.
     */
    public long roomBesideFallbackBytes() {
        measureRoom();
        return roomBesideFallbackBytes;
    }

    /** @param value true if the log has a volume of its own, so that releasing it makes no room for snapshots. */
    public void logApart(final boolean value) {
        isLogApart = value;
    }

    private void measureRoom() {
        final SnapshotManifest newest = shelf.catalog.newest();
        if (measuredAt != shelf.catalog.changes() && writer == null && rewrite == null) {
            measuredAt = shelf.catalog.changes();
            roomBytes = newest == null ? 0 : newest.liveStoredBytes();
            roomBesideFallbackBytes = 2 * roomBytes;
            try {
                if (newest != null && newest.layout().header().hasRecords()) {
                    roomBytes = chain.roomBytes(shelf.catalog.chain(newest));
                    roomBesideFallbackBytes = chain.roomBesideFallbackBytes(shelf.catalog.chain(newest), !isLogApart);
                }
            } catch (final DamagedChainException e) {
                damage = e;
            } catch (final StorageException unknown) {
                // The next snapshot reads the same files, and reports the error.
            }
        }
    }

    /**
     * What a snapshot needs to be free besides its contents: headers, index, manifest, and the reserve that it leaves.
     *
     * @return bytes.
     */
    public long overheadBytes() {
        final SnapshotManifest newest = shelf.newest();
        final int pageCount = newest == null ? 0 : newest.pages().pageCount();
        return context.spaceReserveBytes() + SnapshotBuild.overheadBytes(pageCount, pageCount);
    }

    /**
     * What a compaction would free in the newest chain. Any thread.
     *
     * @return bytes.
     */
    public long deadBytes() {
        final SnapshotManifest newest = shelf.newest();
        return newest == null ? 0 : Math.max(0, shelf.chainBytes() - newest.liveStoredBytes() - newest.machineBytes() -
            SnapshotBuild.overheadBytes(newest.pages().pageCount(), newest.pages().livePages()));
    }

    /**
     * What a compaction would free in all: dead pages of the newest chain and of the fallback, and the log between them.
     *
     * @return bytes.
     */
    public long wasteBytes() {
        final SnapshotManifest newest = shelf.catalog.newest();
        if (newest == null) {
            return 0;
        }
        final SnapshotManifest fallback = context.fallback() ? shelf.catalog.fallback() : null;
        final long neededBytes = (fallback == null ? 1 : 2) * (shelf.chainBytes() - deadBytes());
        final long fallbackBytes = fallback == null ? 0 : shelf.catalog.chain(fallback).stream().mapToLong(SnapshotManifest::storedBytes).sum();
        return Math.max(0, shelf.chainBytes() + fallbackBytes + chain.logBytes(newest.index()) - neededBytes);
    }

    /**
     * The most that the snapshot or the step of a compaction in progress has yet to write.
     *
     * @return bytes; 0 if there is none, or its pages are not chosen yet.
     */
    public long unwrittenBytes() {
        return writer != null ? writer.bytesLeftMax() : rewrite != null ? Math.max(0, rewrite.bytesExpected() - rewrite.bytesWritten()) : 0;
    }

    /**
     * How much of what is in progress takes the place of live pages in older files, and so is freed there.
     *
     * @return bytes.
     */
    public long copyingBytes() {
        final SnapshotManifest newest = shelf.newest();
        if (writer != null && writer.isFull() && newest != null) {
            return Math.min(writer.bytesExpected(), newest.liveStoredBytes());
        }
        return writer != null ? writer.copiedBytes() : rewrite != null ? rewrite.bytesExpected() : 0;
    }

    /**
     * While the store is idle, the state and its fallback are compacted if that frees at least the size of the state.
     *
     * @param value counts until it is set again.
     */
    public void idle(final boolean value) {
        if (value != isIdle) {
            isIdle = value;
            settledAt = UNSETTLED;
            if (isIdleCompaction) {
                compact(0);
            }
        }
    }

    /**
     * Cleans the newest snapshot and its fallback until no file of theirs is older than an index.
     *
     * @param index of a snapshot that is published or about to be; 0 withdraws the request.
     */
    public void compact(final long index) {
        chain.compactionIndex = index;
        isIdleCompaction = false;
        retry();
    }

    /**
     * Progress of {@link #compact}.
     *
     * @return about the bytes that it has still to write.
     */
    public long compactionBytesLeft() {
        final SnapshotManifest newest = shelf.catalog.newest();
        final long bytes = newest == null ? 0 : chain.compactionBytesLeft(shelf.catalog.chain(newest));
        return Math.max(0, bytes - (rewrite == null ? 0 : rewrite.bytesWritten()));
    }

    /**
     * Outcome of {@link #compact}.
     *
     * @return true if it has reached its goal.
     */
    public boolean isCompacted() {
        final SnapshotManifest newest = shelf.catalog.newest();
        return newest != null && chain.compactedCount(shelf.catalog.chain(newest)) == 0;
    }

    /**
     * Whether all work is done, or has failed.
     *
     * @return true if there is nothing to do until the snapshots change.
     */
    public boolean isSettled() {
        return rewrite == null && damage == null && settledAt == shelf.catalog.changes();
    }

    /**
     * Whether a step of a compaction is in progress.
     *
     * @return true also while it waits for the rate limit.
     */
    public boolean isRewriting() {
        return rewrite != null;
    }

    /** The store is about to be closed: a compaction is given up, and the last snapshot cleans no more than its own size calls for. */
    public void onClosing() {
        chain.isClosing = true;
        cancelRewrite();
    }

    /** Gives up the step of a compaction in progress and removes what it wrote. */
    void cancelRewrite() {
        if (rewrite != null) {
            rewrite.cancel();
            endRewrite();
            settledAt = UNSETTLED;
        }
    }

    long removedCount() {
        return removedCount;
    }

    long mergedCount() {
        return rewriteCount;
    }

    /**
     * What snapshots and compactions have written since the store was opened. Any thread.
     *
     * @return bytes.
     */
    public long writtenBytes() {
        return writtenBytes;
    }

    /**
     * The part of {@link #writtenBytes()} that published snapshots have copied from older files. Any thread.
     *
     * @return bytes.
     */
    public long copiedBytes() {
        return copiedBytes;
    }

    /**
     * Lifts the rate limit.
     *
     * @param value counts until it is set again.
     * @deprecated use {@link #unthrottle}.
     */
    @Deprecated
    public void hurry(final boolean value) {
        unthrottle(value);
    }

    /**
     * Has no effect.
     *
     * @param value ignored.
     * @deprecated the fallback is always the snapshot of one cleaning cycle ago.
     */
    @Deprecated
    public void logStart(final LongSupplier value) {
        // The fallback no longer depends on where the log starts.
    }

    /**
     * Whether a step of a compaction is in progress.
     *
     * @return as {@link #isRewriting()}.
     * @deprecated use that.
     */
    @Deprecated
    public boolean isMerging() {
        return isRewriting();
    }

    /**
     * Gives up the step of a compaction in progress.
     *
     * @deprecated a snapshot does that by itself; {@code compact(0)} ends a compaction.
     */
    @Deprecated
    public void cancelMerge() {
        cancelRewrite();
    }

    void setAsideDamaged() {
        if (damage != null) {
            final DamagedChainException found = damage;
            damage = null;
            cancelRewrite();
            shelf.drop(found.names().stream().filter(name -> shelf.catalog.get(name) != null).toList(), new ArrayList<>(found.findings()));
            shelf.report(found.findings().get(0));
        }
    }

    /** An element of a chain is about to be received. Removes the parts of earlier transfers that this chain does not continue. */
    void onArriving(final SnapshotManifest manifest, final SnapshotManifest base, final long topIndex, final boolean isTop) {
        final Set<SnapshotManifest> continued = new HashSet<>();
        for (SnapshotManifest element = base; element != null; element = element.isIncremental() ? shelf.catalog.base(element) : null) {
            continued.add(element);
        }
        shelf.catalog.earlyParts().stream().filter(part -> !continued.contains(part)).forEach(part -> remove(part.name()));
        shelf.arriving.clear();
        shelf.arrivingIndex = topIndex;
        if (!isTop) {
            shelf.arriving.add(manifest.name());
            continued.forEach(element -> shelf.arriving.add(element.name()));
        }
    }

    private int retain() {
        final int least = context.fallback() ? 2 : 1;
        return isFallbackDropped || isShortOfSpace || context.retain() <= 2 ? least : context.retain();
    }

    boolean removeOne() {
        final List<String> held = Stream.concat(shelf.leased.stream(), shelf.arriving.stream()).toList();
        for (final SnapshotManifest expendable : shelf.catalog.expendable(retain(), context.fallback(), held)) {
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

    /**
     * Removes one of the snapshots that were set aside as damaged, to make room. Call it only while the intact ones and the log restore the state.
     *
     * @return false if there is none.
     */
    public boolean removeDamaged() {
        for (final String name : shelf.damaged) {
            if (!givenUp.contains(name)) {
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
        for (final SnapshotManifest manifest : shelf.catalog.withParts()) {
            newer += manifest.index() > index ? 1 : 0;
        }
        return newer >= retain();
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

    private boolean beginRewrite() {
        final SnapshotManifest newest = shelf.catalog.newest();
        if (newest == null || newest.name().equals(failedTop) || chain.isClosing) {
            return false;
        }
        if (isIdle && (chain.compactionIndex == 0 || isIdleCompaction && isCompacted()) &&
            Planner.isWorthCompacting(wasteBytes(), newest.liveStoredBytes(), context.smallStateBytes() / 4)) {
            chain.compactionIndex = newest.index();
            isIdleCompaction = true;
        }
        if (chain.compactionIndex == 0 || newest.index() < chain.compactionIndex || isCompacted()) {
            return false;
        }
        try {
            rewrite = new SnapshotRewrite(context, shelf, chain, shelf.catalog.chain(newest));
        } catch (final RuntimeException e) {
            rewriteFailed(newest, e);
        }
        return true;
    }

    private int rewriteSlice(final long nowNs) {
        if (!rate.allows(nowNs)) {
            // A slice ahead of the rate leaves no debt.
            rate.reset();
        }
        final SnapshotManifest top = rewrite.top();
        try {
            final long before = rewrite.bytesWritten();
            final SnapshotManifest result = rewrite.doWork();
            rate.spent(rewrite.bytesWritten() - before, nowNs);
            writtenBytes += rewrite.bytesWritten() - before;
            if (result != null) {
                copiedBytes += rewrite.bytesWritten();
                endRewrite();
                shelf.add(result);
                if (shelf.lineage() != null && shelf.lineage().name().equals(top.name())) {
                    shelf.descend(result);
                }
                rewriteCount++;
            }
        } catch (final RuntimeException e) {
            rewriteFailed(top, e);
        }
        return 1;
    }

    private void rewriteFailed(final SnapshotManifest top, final RuntimeException e) {
        endRewrite();
        failedTop = top.name();
        if (e instanceof DamagedChainException found) {
            damage = found;
            shelf.onMergeFailed(null);
        } else {
            shelf.onMergeFailed("the chain of " + top.name() + " could not be compacted, which is tried again later: " + e.getMessage());
        }
    }

    private void endRewrite() {
        rewrite = null;
        shelf.leftovers.suspect();
    }
}
