package io.cairn.snapshot.write;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotCatalog;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotParity;
import io.cairn.snapshot.chain.ChainUsage;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.plan.CleaningPace;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.wal.io.StorageException;

import java.util.Arrays;
import java.util.List;

/**
 * Measures the newest snapshot chain for {@link CleaningPace}, and tracks the progress of a compaction. Chain arguments list the newest snapshot
 * first. Runs on the Snapshotter.
 */
public final class ChainMaintenance {
    /** Beside machine files that are this many times as large, the pages are always written whole. */
    private static final int MACHINE_BYTES_PER_PAGE_BYTE = 32;
    /** The size of one cleaning step, as a multiple of {@code smallStateBytes}. */
    private static final int STEP_FACTOR = 4;
    private static final int FILES_PER_STEP = 16;

    public final ChainUsage usage;
    /** The running compaction replaces every file older than this log index. 0 if no compaction is running. */
    public long compactionIndex;
    public long copyBytesMax = Long.MAX_VALUE;
    /** A chain may exceed {@code chainMax} up to this length, if the state is large. */
    public int longChainMax;
    public boolean isClosing;

    private final SnapshotContext context;
    private final SnapshotCatalog catalog;

    public ChainMaintenance(final SnapshotContext context, final SnapshotCatalog catalog) {
        this.context = context;
        this.catalog = catalog;
        usage = new ChainUsage(context.chainSource());
    }

    /** Estimates the stored size of a number of pages from the average page size in an earlier snapshot of the same state. */
    static long estimatedBytes(final SnapshotManifest like, final int pages) {
        return (long)((double)like.liveStoredBytes() / Math.max(1, like.pages().livePages()) * pages);
    }

    /**
     * Returns true if a full snapshot should be written instead of an incremental one. This is the case if it costs little more or, in formats that
     * cannot clean old files, if the chain is too long or holds too many dead pages.
     */
    boolean prefersFull(
        final List<SnapshotManifest> chain, final long index, final int formatVersion, final int changedPages, final int livePages,
        final boolean isInMemory) {
        final SnapshotManifest base = chain.get(0);
        final long unchangedBytes = estimatedBytes(base, livePages - changedPages);
        // A base keeps its outdated machine files on disk, and cleaning it away would copy the new ones, even if they are linked.
        if (base.machineBytes() > MACHINE_BYTES_PER_PAGE_BYTE * unchangedBytes || base.files().stream().anyMatch(SnapshotFile::linked)) {
            return true;
        }
        final long[] needed = new long[chain.size()];
        needed[0] = unchangedBytes;
        final CleaningPace pace = measure(chain, index, needed, changedPages);
        final boolean isCheap = (pace.changedBytes() + (isInMemory ? pace.logAndMachineBytes() : 0)) * 100 >
            (pace.changedBytes() + unchangedBytes) * context.incrementPercentMax();
        final boolean hasCleaning = formatVersion >= SnapshotLayout.RECORDS_VERSION;
        final long spaceBytes = hasCleaning ? pace.copyBytesMax() : freeBytes(base, changedPages);
        final boolean isAffordable = unchangedBytes <= spaceBytes && (!isClosing || unchangedBytes <= stepBytes());
        if (hasCleaning) {
            return context.chainMax() == 0 || isCheap && isAffordable;
        }
        final boolean isTooLong = chain.size() > Math.min(context.chainMax(), SnapshotCatalog.CHAIN_LENGTH_MAX);
        return isTooLong || isAffordable && (isCheap || pace.compactedCount() > 0 || pace.isWasteful(context.smallStateBytes()));
    }

    /**
     * Chooses how much the next compaction step copies. Formats that cannot clean old files copy everything in one step.
     *
     * @throws StorageException if the volume has too little free space to finish the compaction.
     */
    public CleaningPace.Choice chooseStep(final List<SnapshotManifest> chain, final long[] neededBytes) {
        final SnapshotManifest top = chain.get(0);
        final CleaningPace pace = measure(chain, top.index(), neededBytes, 0);
        final long allBytes = Arrays.stream(neededBytes).sum();
        final boolean hasRecords = top.layout().header().hasRecords();
        final long roomBytes = hasRecords ? CleaningPace.peakSpaceBytes(pace.storedBytes(), neededBytes) : allBytes;
        final long freeBytes = pace.copyBytesMax() == 0 ? 0 : freeBytes(top, 0);
        if (roomBytes > freeBytes || allBytes > 0 && freeBytes == 0) {
            throw new StorageException(StorageException.Kind.NO_SPACE, context.dir(),
                "cleaning needs " + roomBytes + " free bytes beside the reserve of the volume: delete data or make room");
        }
        // A small state is rewritten as one full snapshot instead of in several steps.
        return !hasRecords || allBytes <= Math.min(stepBytes(), pace.copyBytesMax()) ? new CleaningPace.Choice(allBytes, 0) : pace.choose();
    }

    /** Measures the chain for a snapshot that still needs {@code neededBytes} of each of its elements, oldest first. */
    CleaningPace measure(final List<SnapshotManifest> chain, final long index, final long[] neededBytes, final int changedPages) {
        final SnapshotManifest base = chain.get(0);
        final long changedBytes = estimatedBytes(base, changedPages);
        final double stateBytes = Arrays.stream(neededBytes).sum() + changedBytes;
        final double sinceFallbackBytes = stateBytes - (catalog.fallback() == null ? 0 : catalog.fallback().liveStoredBytes());
        final long grownBytes = logBytes(index) < CleaningPace.LOG_PER_COPY_MAX * sinceFallbackBytes ? 0 : (long)stateBytes - base.liveStoredBytes();
        final long pageBytes = (long)(stateBytes * base.liveBytes() / Math.max(1, base.liveStoredBytes()));
        final long logAndMachineBytes = Math.max(0, logBytes(index) - logBytes(base.index())) / 2 + base.machineBytes();
        final int compactedCount = compactionIndex > 0 && index >= compactionIndex && !isClosing ? compactedCount(chain) : 0;
        final int lengthMax = (int)Math.max(context.chainMax(), Math.min(longChainMax, stateBytes * FILES_PER_STEP / stepBytes()));
        return new CleaningPace(storedBytes(chain), neededBytes, changedBytes, grownBytes, pageBytes, logAndMachineBytes, logBytes(index),
            Math.min(copyBytesMax, freeBytes(base, changedPages)), isClosing ? 0 : stepBytes(), compactedCount, lengthMax);
    }

    /** Returns the free space that remains on the volume after writing the changed pages and the state machine's files. */
    private long freeBytes(final SnapshotManifest base, final int changedPages) {
        final long indexBytes = SnapshotBuild.overheadBytes(base.pages().pageCount(), base.pages().livePages());
        final long overheadBytes = context.spaceReserveBytes() + indexBytes + SnapshotParity.fixedBytes(context.storageIo(), indexBytes);
        final long contentBytes = DiskUse.withoutParity(context.usableBytes() - overheadBytes);
        return Math.max(0, contentBytes - base.machineBytes() - (long)changedPages * base.pages().pageSize());
    }

    private long stepBytes() {
        return Math.max(1, STEP_FACTOR * Math.min(context.smallStateBytes(), Long.MAX_VALUE / 16));
    }

    public static long[] storedBytes(final List<SnapshotManifest> chain) {
        return Cleaning.oldestFirst(chain.stream().mapToLong(SnapshotManifest::contentBytes).toArray());
    }

    /** Returns the bytes of log before {@code index} that are retained only for the fallback snapshot. */
    public long logBytes(final long index) {
        if (!context.fallback()) {
            return 0;
        }
        final long releasedBytes = context.releasableLogBytes().applyAsLong(catalog.compactableIndex(0));
        return Math.max(0, context.releasableLogBytes().applyAsLong(index) - releasedBytes);
    }

    /**
     * Returns how many of the chain's oldest snapshots the compaction still has to clean. The first pass yields a chain with no file older than the
     * compaction index. The second pass copies that chain, so that it can become the fallback.
     */
    public int compactedCount(final List<SnapshotManifest> chain) {
        if (!isCompact(chain)) {
            return (int)chain.stream().filter(element -> element.index() < compactionIndex).count();
        }
        if (!context.fallback() || catalog.fallback() != null && isCompact(catalog.chain(catalog.fallback()))) {
            return 0;
        }
        int depth = chain.size() - 1;
        while (depth > 0 && !isCompact(catalog.chain(chain.get(depth)))) {
            depth--;
        }
        return chain.size() - depth;
    }

    private boolean isCompact(final List<SnapshotManifest> chain) {
        return chain != null && chain.get(chain.size() - 1).index() >= compactionIndex;
    }

    /** Estimates the bytes that the compaction still has to write. */
    public long compactionBytesLeft(final List<SnapshotManifest> chain) {
        final long liveBytes = chain.get(0).liveStoredBytes();
        final long cleanBytes = chain.subList(0, chain.size() - compactedCount(chain)).stream().mapToLong(SnapshotManifest::contentBytes).sum();
        final long cycleBytes = compactedCount(chain) == 0 ? 0 : Math.max(0, liveBytes - cleanBytes);
        return cycleBytes + (context.fallback() && !isCompact(chain) ? liveBytes : 0);
    }

    /**
     * Returns the peak free space that a compaction needs while it keeps a fallback, up to the point where it has freed more than it wrote. Each
     * cleaned snapshot becomes the fallback, which frees only the files older than its own chain. The result depends on the files alone, so it
     * includes the progress of an interrupted compaction.
     */
    public long spaceWithFallbackBytes(final List<SnapshotManifest> chain, final long[] liveBytes, final boolean countsLog) {
        final List<SnapshotManifest> all = catalog.withParts();
        long neededBytes = 0;
        long copiedBytes = 0;
        long freedBytes = 0;
        long removedBytes = 0;
        for (int i = 0, removed = 0; i < liveBytes.length; i++) {
            copiedBytes += liveBytes[i];
            neededBytes = Math.max(neededBytes, copiedBytes - freedBytes);
            final List<SnapshotManifest> fallback = catalog.chain(chain.get(chain.size() - 1 - i));
            while (fallback != null && all.get(removed).name().compareTo(fallback.get(fallback.size() - 1).name()) < 0) {
                removedBytes += all.get(removed++).storedBytes();
            }
            freedBytes = fallback == null ? freedBytes : removedBytes + (countsLog ? logBytes(fallback.get(0).index()) : 0);
            if (freedBytes > copiedBytes) {
                return neededBytes;
            }
        }
        return Math.max(neededBytes, 2 * copiedBytes - freedBytes);
    }
}
