package io.cairn.snapshot.store;

import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.PinnedSpace;
import io.cairn.snapshot.catalog.DamagedChainException;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotParity;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.plan.CleaningPace;
import io.cairn.snapshot.plan.DiskBudget;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.write.ChainMaintenance;
import io.cairn.snapshot.write.Cleaning;
import io.cairn.snapshot.write.SnapshotBuild;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Background maintenance of published snapshots: deletes those that retention no longer keeps, one at a time, and runs compaction steps. Both pause
 * while a snapshot is being written, so that the files it depends on stay in place.
 *
 * <p>Runs on the Snapshotter. Any thread may read the counters.
 */
public final class SnapshotUpkeep {
    private static final long NOT_CHECKED = -1;
    /** After this many consecutive snapshots have failed to read their base chain, the next one is a full snapshot. */
    private static final int READ_FAILURES_MAX = 3;
    /** A snapshot's directory and its four files take whole blocks. */
    private static final long ROUNDING_BYTES = 5 * 4096;

    final ChainMaintenance chain;
    final SnapshotScrub scrub;
    final FallbackRetention fallbackRetention;
    /** The writer of the snapshot in progress, or null. {@link StoreWrites} sets it. */
    SnapshotWriter writer;
    long scratchBytesMax = Long.MAX_VALUE;
    /** Includes the copies of pinned pages to scratch files. */
    volatile long writtenBytes;
    volatile long removedCount;
    volatile long rewriteCount;

    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final Pacer rate;
    private final Set<String> undeletable = new HashSet<>();
    private final PinnedSpace pinnedSpace = new PinnedSpace(this::isRemoved);

    private SnapshotRewrite rewrite;
    private String failedRewriteName;
    /** Damage that has been detected but not yet handled. It is quarantined once no snapshot is being written. */
    private volatile DamagedChainException damage;
    private int readFailures;
    private boolean isShortOfSpace;
    private boolean isCompactionPaused;
    private long checkedChangeCount = NOT_CHECKED;
    private long measuredChangeCount = -1;
    private boolean isLogOnOtherVolume;
    private long cleaningSpaceBytes;
    private long roomBesideFallbackBytes;
    private volatile long copiedBytes;

    SnapshotUpkeep(final SnapshotContext context, final SnapshotInventory inventory) {
        this.context = context;
        this.inventory = inventory;
        chain = new ChainMaintenance(context, inventory.catalog);
        rate = new Pacer(context.rateBytesPerSecond(), null, System::nanoTime);
        scrub = new SnapshotScrub(context, inventory, new ScratchSpace(context, inventory, this), found -> damage = found);
        fallbackRetention = new FallbackRetention(context, inventory, scrub);
    }

    /** Performs one slice of work, and returns 0 if there is nothing to do. Must not be called while a snapshot is being written. */
    int doWork(final long nowNs) {
        if (damage != null) {
            quarantineDamaged();
            return 1;
        }
        if (rewrite != null) {
            return context.isUnthrottled() || rate.allows(nowNs) ? rewriteSlice(nowNs) : 0;
        }
        giveUpInheritedFallback();
        // Skip the search until the catalog changes, so that an idle store does no work and allocates nothing.
        final long changes = inventory.changeCount();
        if (changes == checkedChangeCount) {
            return scrub.doWork(nowNs);
        }
        if (removeOne() || beginRewrite()) {
            return 1;
        }
        checkedChangeCount = changes;
        return scrub.doWork(nowNs);
    }

    private void giveUpInheritedFallback() {
        if (fallbackRetention.tryGiveUpInherited(isShortOfSpace)) {
            allowRetries();
        }
    }

    /** On a volume that is short of space, a snapshot or a compaction step needs what an unfinished repair has taken. */
    void makeRoomForSnapshot() {
        if (isShortOfSpace && scrub.temporaryBytes() > 0) {
            scrub.interrupt();
        }
    }

    /** Deletes all snapshots that retention no longer keeps. Called before a new snapshot starts. */
    void removeAllDeletable() {
        giveUpInheritedFallback();
        quarantineDamaged();
        while (rewrite == null && removeOne()) {
            continue;
        }
    }

    void onPublished() {
        copiedBytes += writer.copiedBytes();
        readFailures = 0;
        allowRetries();
    }

    /** Handles a snapshot that failed after it had started reading its base chain. */
    void onCleaningFailed(final RuntimeException cause) {
        if (cause instanceof DamagedChainException found) {
            damage = found;
            quarantineDamaged();
        } else if (!(cause instanceof StorageException failure) || isInPublishedFile(failure)) {
            readFailures++;
        }
    }

    private boolean isInPublishedFile(final StorageException failure) {
        final Path dir = failure.path() == null ? null : failure.path().getParent();
        return dir != null && inventory.catalog.get(String.valueOf(dir.getFileName())) != null;
    }

    /** Returns false if reads of the chain keep failing, even though no damage has been confirmed. */
    boolean mayReadChain() {
        return readFailures < READ_FAILURES_MAX;
    }

    /** Allows failed deletions and compaction steps to be retried. */
    void allowRetries() {
        undeletable.clear();
        failedRewriteName = null;
        checkedChangeCount = NOT_CHECKED;
    }

    /** Suspends the rate limit of snapshots and compactions while {@code value} is true. */
    public void unthrottle(final boolean value) {
        context.unthrottled(value);
    }

    /** Limits how many bytes one snapshot copies from older files, to keep space free on the volume. By default only the free space limits it. */
    public void limitCleaning(final long bytes) {
        chain.copyBytesMax = bytes;
    }

    /** Limits the size of a new scratch file for the pages of views. By default only the free space limits it. */
    public void limitScratch(final long bytes) {
        scratchBytesMax = bytes;
    }

    /** Makes the store take no more new space than the supplier says is left of a quota. */
    public void limitSpace(final LongSupplier roomBytes) {
        context.limitSpace(roomBytes);
    }

    /** Lets the chain of a large state be longer than the context's {@code chainMax}, up to this length. */
    public void allowLongChains(final int lengthMax) {
        chain.longChainMax = lengthMax;
    }

    /** Returns true if the file system grants a scratch file of this size, which is deleted again. */
    public boolean canAllocate(final long bytes) {
        inventory.leftovers.requestScan();
        try (StorageFile scratch = inventory.directory.createScratch(0)) {
            scratch.allocate(bytes);
            return true;
        } catch (final StorageException refused) {
            return false;
        }
    }

    /** Returns the size of the deleted files that the arena's views keep open. */
    public long deletedOpenBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pinnedSpace.deletedOpenBytes(pages) : 0;
    }

    /** Returns the size of the newest chain's snapshots that have hard links elsewhere, as a checkpoint makes them. */
    public long linkedBytes() {
        return newestChain().stream()
            .filter(each -> context.storageIo().hasOtherLinks(context.dir().resolve(each.name()).resolve(PageFile.FILE_NAME)))
            .mapToLong(context::diskBytes).sum();
    }

    /** Returns the newest snapshot and then its bases, or an empty list. */
    private List<SnapshotManifest> newestChain() {
        return inventory.catalog.newest() == null ? List.of() : inventory.catalog.chain(inventory.catalog.newest());
    }

    /** Returns the most that the file system adds to the lengths of the published files. */
    public long roundingBytes() {
        return ROUNDING_BYTES * snapshotCount();
    }

    /** Returns the number of published snapshots, parts included. */
    public int snapshotCount() {
        return inventory.catalog.size();
    }

    /**
     * Retains only the newest snapshot, regardless of the context, to free disk space. Passing false retains a fallback again if the context enabled
     * one.
     */
    public void dropFallback(final boolean value) {
        if (fallbackRetention.setDropped(value)) {
            allowRetries();
        }
    }

    /**
     * Sets whether the volume is short of space. If so, only the newest snapshot and its fallback are retained, because older ones would keep cleaned
     * files alive.
     */
    public void shortOfSpace(final boolean value) {
        if (value != isShortOfSpace) {
            isShortOfSpace = value;
            measuredChangeCount = -1;
            checkedChangeCount = NOT_CHECKED;
        }
    }

    /** Returns the value last passed to {@link #shortOfSpace}. */
    public boolean isShortOfSpace() {
        return isShortOfSpace;
    }

    /** Returns true if a snapshot is retained that shares no file with the newest one. Thread-safe. */
    public boolean hasFallback() {
        return inventory.hasFallback();
    }

    /**
     * Returns the free space needed to clean the whole newest chain without keeping a fallback. Reads the page indexes if the chain has changed.
     * Returns the size of the state if they cannot be read, or if the format does not support cleaning.
     */
    public long cleaningRoomBytes() {
        measureCleaningSpace();
        return cleaningSpaceBytes;
    }

    /**
     * Like {@link #cleaningRoomBytes}, for a compaction that keeps the fallback: returns the peak space needed until it has freed more than it wrote.
     * Returns twice the size of the state if the page indexes cannot be read, or if the format does not support cleaning.
     */
    public long roomBesideFallbackBytes() {
        measureCleaningSpace();
        return roomBesideFallbackBytes;
    }

    /** Sets whether the log is on a separate volume, in which case compacting the log frees no space for snapshots. */
    public void logOnOtherVolume(final boolean value) {
        isLogOnOtherVolume = value;
    }

    private void measureCleaningSpace() {
        final SnapshotManifest newest = inventory.catalog.newest();
        if (measuredChangeCount != inventory.catalog.changeCount() && writer == null && rewrite == null) {
            measuredChangeCount = inventory.catalog.changeCount();
            cleaningSpaceBytes = newest == null ? 0 : newest.liveStoredBytes();
            roomBesideFallbackBytes = 2 * cleaningSpaceBytes;
            try {
                if (newest != null && newest.layout().header().hasRecords()) {
                    Cleaning.updateUsage(chain.usage, newestChain());
                    final long[] liveBytes = Cleaning.oldestFirst(chain.usage.liveBytes());
                    cleaningSpaceBytes = CleaningPace.peakSpaceBytes(ChainMaintenance.storedBytes(newestChain()), liveBytes);
                    roomBesideFallbackBytes = chain.spaceWithFallbackBytes(newestChain(), liveBytes, !isLogOnOtherVolume);
                }
            } catch (final DamagedChainException e) {
                damage = e;
            } catch (final StorageException unknown) {
                // The next snapshot reads the same files, and reports the error.
            }
        }
    }

    /** Returns the free space that a snapshot needs beyond its contents: headers, page index, manifest, and the reserve that it must leave free. */
    public long overheadBytes() {
        final SnapshotManifest newest = inventory.newest();
        final int pageCount = newest == null ? 0 : newest.pages().pageCount();
        final long indexBytes = SnapshotBuild.overheadBytes(pageCount, pageCount);
        return context.spaceReserveBytes() + indexBytes + SnapshotParity.fixedBytes(context.storageIo(), indexBytes);
    }

    /** Returns the disk space, with parity, that the state machine's files add in each snapshot. A linked file adds only its parity. */
    public long rewrittenMachineBytes() {
        final ParityLayout layout = ParityLayout.of(context.storageIo());
        return Stream.ofNullable(inventory.newest()).flatMap(newest -> newest.files().stream())
            .filter(file -> file.name().startsWith(MachineFiles.DIRECTORY + '/'))
            .mapToLong(file -> (file.linked() ? 0 : file.lengthBytes()) + layout.bytesFor(file.name(), file.lengthBytes())).sum();
    }

    /** Returns the bytes that a compaction would free in the newest chain. Thread-safe. */
    public long deadBytes() {
        final SnapshotManifest newest = inventory.newest();
        return newest == null ? 0 : Math.max(0, inventory.chainBytes() - newest.liveStoredBytes() - newest.machineBytes() -
            SnapshotBuild.overheadBytes(newest.pages().pageCount(), newest.pages().livePages()));
    }

    /** Like {@link #deadBytes}, without the headers and indexes of as many files as a compaction leaves on a volume that is short of space. */
    public long cleanableBytes() {
        final long files = Math.min(DiskBudget.FILES_PER_CHAIN, newestChain().size());
        return files == 0 ? 0 : Math.max(0, deadBytes() - (files - 1) * SnapshotBuild.fixedBytes(inventory.catalog.newest().pages().pageCount()));
    }

    /** Returns the total bytes that a compaction would free: dead pages in the newest chain and the fallback, and the log between the two. */
    public long wasteBytes() {
        final SnapshotManifest newest = inventory.catalog.newest();
        if (newest == null) {
            return 0;
        }
        final SnapshotManifest fallback = context.fallback() ? inventory.catalog.fallback() : null;
        final long neededBytes = (fallback == null ? 1 : 2) * (inventory.chainBytes() - deadBytes());
        final long fallbackBytes = fallback == null ? 0 : inventory.catalog.chain(fallback).stream().mapToLong(SnapshotManifest::storedBytes).sum();
        return Math.max(0, inventory.chainBytes() + fallbackBytes + chain.logBytes(newest.index()) - neededBytes);
    }

    /**
     * Returns an upper bound on the bytes that the running snapshot or compaction step has yet to write. Returns 0 if none is running, or if it has
     * not chosen its pages yet.
     */
    public long unwrittenBytes() {
        final long stepBytes = rewrite == null ? 0 : Math.max(0, rewrite.bytesExpected() - rewrite.bytesWritten());
        return DiskUse.withParity(writer != null ? writer.bytesLeftMax() : stepBytes);
    }

    /** Returns the bytes that the running snapshot, compaction step or repair has written. */
    public long unpublishedBytes() {
        final long stepBytes = rewrite == null ? 0 : rewrite.bytesWritten();
        return DiskUse.withParity(writer != null ? writer.bytesWritten() : stepBytes) + scrub.temporaryBytes();
    }

    /** Measures the disk space that the arena's views keep in use, and returns the stored size of their dead pages. */
    public long measureHeldBytes(final PageArena arena, final boolean hasViews, final long nowNs) {
        final long liveStoredBytes = inventory.newest() == null ? 0 : inventory.newest().liveStoredBytes();
        return arena.memory() instanceof CachedPages pages ? pinnedSpace.measure(pages, hasViews, liveStoredBytes, nowNs) : 0;
    }

    /** Returns true if the last {@link #measureHeldBytes} found space that is about to be freed. */
    public boolean isFreeingHeldBytes() {
        return pinnedSpace.isFreeing();
    }

    /** Returns true if a {@link SnapshotLease} holds a snapshot that the newest one does not need. */
    public boolean hasOutdatedLease() {
        return !inventory.held.isEmpty() && !newestChain().isEmpty() &&
            !newestChain().stream().map(SnapshotManifest::name).toList().containsAll(inventory.held);
    }

    /** Returns true if the snapshot's files have been deleted, so that closing them frees disk space. */
    public boolean isRemoved(final String name) {
        return inventory.catalog.get(name) == null && (writer == null || !name.equals(writer.name())) && !inventory.isKnownDamaged(name);
    }

    /** Keeps a compaction from starting its next step while {@code value} is true. */
    public void pauseCompaction(final boolean value) {
        if (value != isCompactionPaused) {
            isCompactionPaused = value;
            checkedChangeCount = NOT_CHECKED;
        }
    }

    /** Returns how many bytes of the running snapshot or compaction step replace live pages in older files, and so will be freed there. */
    public long copyingBytes() {
        final SnapshotManifest newest = inventory.newest();
        if (writer != null && writer.isFull() && newest != null) {
            return Math.min(writer.bytesExpected(), newest.liveStoredBytes());
        }
        return writer != null ? writer.copiedBytes() : rewrite != null ? rewrite.bytesExpected() : 0;
    }

    /**
     * Requests a compaction that rewrites the newest chain and its fallback until none of their files is older than {@code index}.
     *
     * @param index the index of a snapshot that is published or about to be, or 0 to withdraw the request.
     */
    public void compact(final long index) {
        chain.compactionIndex = index;
        allowRetries();
    }

    /** Estimates the bytes that the compaction requested by {@link #compact} still has to write. */
    public long compactionBytesLeft() {
        final long bytes = newestChain().isEmpty() ? 0 : chain.compactionBytesLeft(newestChain());
        return Math.max(0, bytes - (rewrite == null ? 0 : rewrite.bytesWritten()));
    }

    /** Returns true if the compaction requested by {@link #compact} is complete. */
    public boolean isCompacted() {
        return !newestChain().isEmpty() && chain.compactedCount(newestChain()) == 0;
    }

    /** Returns true if all work has completed or failed, so that there is nothing to do until the snapshots change. */
    public boolean isSettled() {
        return rewrite == null && damage == null && scrub.temporaryBytes() == 0 && checkedChangeCount == inventory.changeCount();
    }

    /** Returns true if a compaction step is in progress, including while it waits for the rate limit. */
    public boolean isRewriting() {
        return rewrite != null;
    }

    /** Prepares for closing: cancels compaction, and limits the final snapshot to cleaning in proportion to its own size. */
    public void onClosing() {
        chain.isClosing = true;
        cancelRewrite();
    }

    /** Cancels the running compaction step and deletes what it wrote. */
    void cancelRewrite() {
        if (rewrite != null) {
            rewrite.cancel();
            endRewrite();
            checkedChangeCount = NOT_CHECKED;
        }
    }

    /** Returns the bytes written by snapshots and compactions since the store was opened. Thread-safe. */
    public long writtenBytes() {
        return writtenBytes;
    }

    /** Returns the part of {@link #writtenBytes()} that published snapshots copied from older files. Thread-safe. */
    public long copiedBytes() {
        return copiedBytes;
    }

    /** Thread-safe. */
    boolean hasUnhandledDamage() {
        return damage != null;
    }

    void quarantineDamaged() {
        if (damage != null) {
            final DamagedChainException found = damage;
            cancelRewrite();
            inventory.rejectAndQuarantine(
                found.names().stream().filter(name -> inventory.catalog.get(name) != null).toList(), new ArrayList<>(found.findings()));
            // Cleared last, so that a closing thread sees either the damage or its result.
            damage = null;
            inventory.report(found.findings().get(0));
        }
    }

    /** Prepares to receive one snapshot of a chain. Deletes the bases left by earlier, unfinished transfers that this chain does not use. */
    void onIncoming(final SnapshotManifest manifest, final SnapshotManifest base, final long topIndex, final boolean isTop) {
        final List<String> continued = inventory.catalog.namesWithBases(base);
        inventory.catalog.pendingBases().stream().filter(part -> !continued.contains(part.name())).forEach(part -> remove(part.name()));
        inventory.incomingBases.clear();
        inventory.incomingIndex = topIndex;
        if (!isTop) {
            inventory.incomingBases.add(manifest.name());
            inventory.incomingBases.addAll(continued);
        }
    }

    /**
     * Frees space for an incoming snapshot that builds on {@code base}, by deleting received snapshots that were never restored. Retention alone
     * would keep one of their chains as the fallback. The newest chain stays, because this node's own snapshots may have expired in its favour.
     * Quarantined snapshots up to {@code topIndex} are deleted too, because the peer's snapshot replaces them.
     */
    void freeSpaceForIncoming(final SnapshotManifest base, final long topIndex) {
        removeAll(inventory.damaged.stream().filter(name -> indexOfDamaged(name) <= topIndex));
        final List<String> held = inventory.heldAnd(inventory.catalog.namesWithBases(base));
        removeAll(inventory.catalog.deletable(1, false, held).stream().map(SnapshotManifest::name).filter(inventory.unrestored::contains));
    }

    private void removeAll(final Stream<String> names) {
        names.toList().stream().filter(name -> !undeletable.contains(name)).forEach(this::remove);
    }

    private int retain() {
        return fallbackRetention.retainedCount(isShortOfSpace);
    }

    boolean removeOne() {
        final List<String> held = inventory.heldAnd(inventory.incomingBases);
        return removeFirst(inventory.catalog.deletable(retain(), context.fallback(), held).stream().map(SnapshotManifest::name)) ||
            removeFirst(inventory.damaged.stream().filter(this::isSuperseded));
    }

    /** Deletes the first of these snapshots whose deletion has not failed before, and returns false if there is none. */
    private boolean removeFirst(final Stream<String> names) {
        final Optional<String> first = names.filter(name -> !undeletable.contains(name)).findFirst();
        first.ifPresent(this::remove);
        return first.isPresent();
    }

    /**
     * Deletes one quarantined snapshot to free space. Call it only if the intact snapshots and the log can restore the state.
     *
     * @return false if there was none to delete.
     */
    public boolean removeDamaged() {
        return removeFirst(inventory.damaged.stream());
    }

    private static long indexOfDamaged(final String name) {
        return SnapshotNames.index(name.substring(0, name.length() - SnapshotNames.DAMAGED.length()));
    }

    /** Returns true if a quarantined snapshot may be deleted, because at least the retained number of newer snapshots exist. */
    private boolean isSuperseded(final String name) {
        final long index = indexOfDamaged(name);
        return inventory.catalog.withParts().stream().filter(manifest -> manifest.index() > index).count() >= retain();
    }

    private void remove(final String name) {
        if (scrub.isRepairing(name)) {
            scrub.interrupt();
        }
        final String error = inventory.directory.remove(name);
        if (error == null) {
            removedCount++;
        } else {
            undeletable.add(name);
            // The snapshot may still exist, or reappear after a power loss, so its bases must not be deleted before it.
            final SnapshotManifest manifest = inventory.catalog.get(name);
            final List<SnapshotManifest> chain = manifest == null ? null : inventory.catalog.chain(manifest);
            if (chain != null) {
                chain.forEach(element -> undeletable.add(element.name()));
            }
            inventory.onRemovalFailed(error);
        }
        if (inventory.directory.mayContain(name + SnapshotNames.DELETING)) {
            inventory.leftovers.requestScan();
        }
        if (error == null || !inventory.directory.mayContain(name)) {
            inventory.damaged.remove(name);
            inventory.onRemoved(name);
        }
    }

    private boolean beginRewrite() {
        final SnapshotManifest newest = inventory.catalog.newest();
        if (newest == null || newest.name().equals(failedRewriteName) || chain.isClosing || isCompactionPaused) {
            return false;
        }
        if (chain.compactionIndex == 0 || newest.index() < chain.compactionIndex || isCompacted()) {
            return false;
        }
        try {
            makeRoomForSnapshot();
            rewrite = new SnapshotRewrite(context, inventory, chain, newestChain());
        } catch (final RuntimeException e) {
            rewriteFailed(newest, e);
        }
        return true;
    }

    private int rewriteSlice(final long nowNs) {
        if (!rate.allows(nowNs)) {
            // The rate limit is suspended, so this early slice must not delay later ones.
            rate.reset();
        }
        final SnapshotManifest top = rewrite.top();
        try {
            final long before = rewrite.bytesWritten();
            final SnapshotManifest result = rewrite.doWork();
            rate.recordBytes(rewrite.bytesWritten() - before, nowNs);
            writtenBytes += rewrite.bytesWritten() - before;
            if (result != null) {
                copiedBytes += rewrite.bytesWritten();
                writtenBytes += SnapshotParity.bytes(context.storageIo(), result);
                endRewrite();
                inventory.add(result);
                if (inventory.stateBase() != null && inventory.stateBase().name().equals(top.name())) {
                    inventory.setStateBase(result);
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
        failedRewriteName = top.name();
        if (e instanceof DamagedChainException found) {
            damage = found;
            inventory.onMergeFailed(null);
        } else {
            inventory.onMergeFailed("the chain of " + top.name() + " could not be compacted, which is tried again later: " + e.getMessage());
        }
    }

    private void endRewrite() {
        rewrite = null;
        inventory.leftovers.requestScan();
    }
}
