package io.cairn.snapshot.plan;

/**
 * What each holder keeps on disk, and what waits for space: the input of the {@link DiskBudget}. Whatever is or will be in a snapshot file counts
 * with its parity, here and in the budget's grants. Owned by the Snapshotter.
 */
public final class DiskUse {
    /** Parity grows by at most a byte for this many bytes of a file. Its fixed part is in {@link #overheadBytes}. */
    private static final int BYTES_PER_PARITY_BYTE = 32;

    /** The free space on the snapshot volume, and the space that this node uses there, including an unfinished snapshot. */
    public long freeBytes = Long.MAX_VALUE / 4;
    public long usedBytes;
    /** What {@code disk.max} leaves on that volume; negative if the node takes more. */
    public long limitRoomBytes = Long.MAX_VALUE / 4;
    /** True if recently deleted files may still be occupying disk space. */
    public boolean isFreeing;
    /** True if something may be left that a short node soon gives up: older snapshots, spare segments, or log that only followers need. */
    public boolean isSurplusLeft;
    /** The size of loaders' spill files, which count as another program's. */
    public long spilledBytes;
    /** The size of the file of spilled pages. It does not count under {@code disk.max}, and the next snapshot frees it. */
    public long pageSpillBytes;

    /** Whether the log is on a separate volume, the free space there, what the log uses, and what it keeps once it is compacted completely. */
    public boolean isLogOnOtherVolume;
    public long logFreeBytes;
    public long logUsedBytes;
    public long logBytesMin;
    /** Whether there is no space for another log segment, and whether the log has entries that are not applied yet. */
    public boolean isLogFull;
    public boolean hasUnapplied;
    /** Whether entries from before this start are among those, and whether none of those is known to be committed. */
    public boolean isReplaying;
    public boolean awaitsCommit;

    /** The live pages of the newest snapshot, uncompressed and as stored, and how much the uncompressed state has grown (+) or shrunk (-) since. */
    public long liveBytes;
    public long liveStoredBytes;
    public long sizeChangeBytes;
    /** The most that a byte of log adds to the stored state. */
    public int storedPerLogByte = 2;
    /** The bytes that a compaction would free in the newest chain, and in total including the fallback and the log. */
    public long deadBytes;
    public long wasteBytes;
    /** What every snapshot needs beyond its pages: for the state machine's own files, and for headers and indexes. */
    public long machineBytes;
    public long overheadBytes;
    /** What the running snapshot has written of the machine's files. It has come out of the reserve for them. */
    public long writtenMachineBytes;
    /** What the next snapshot would free of the files of a machine that compacts them by itself. */
    public long machineDeadBytes;
    /** The free space needed to clean the whole chain without keeping a fallback. */
    public long cleaningSpaceBytes;

    /** For the running snapshot or compaction step: the most bytes still to write, the bytes copied from old files, and the total size. */
    public long unwrittenBytes;
    public long copyingBytes;
    public long writingBytes;
    /** Upper bounds on the changed pages of the snapshot in progress, until it has chosen its pages, and on those of the next one. */
    public long capturedDirtyBytes;
    public long nextDirtyBytes;

    /** Whether the fallback is dropped, whether the log no longer reaches back to one, and whether it must not be dropped right now. */
    public boolean isFallbackDropped;
    public boolean lacksFallback;
    public boolean isFallbackNeeded;
    /** The free space that a compaction beside a fallback needs: for the rest of both cycles, and until it has freed more than it wrote. */
    public long cycleSpaceBytes;
    public long cycleSpaceBytesMin = Long.MAX_VALUE / 4;

    /** The stored size of the dead pages that open views still need. */
    public long pinnedBytes;
    /** The size of the newest chain's files that have hard links elsewhere. Deleting them frees nothing on the volume. */
    public long linkedBytes;
    /** Who keeps files on disk that cleaning has emptied: views that are about to let go, backups, and transfers to other members. */
    public boolean isFreeingPinned;
    public boolean isHeldByBackups;
    public boolean isHeldByTransfers;

    /** The cost of the command that waits to be logged, whether it may add data, and the cost of the entry that waits to be applied; 0 for none. */
    public long commandBytes;
    public boolean isCommandGrowth;
    public long entryBytes;
    /** Whether a command waits for the effect of earlier entries, and whether those or deleted pages are still missing from the state's size. */
    public boolean isEffectAwaited;
    public boolean isEffectPending;
    /** The cost of the largest batch of deletes, and whether it is still a loose guess. */
    public long largestDeleteBytes;
    public boolean isLargestDeleteGuessed;

    /** Returns the most that this many more bytes of a snapshot file take on disk. */
    public static long withParity(final long contentBytes) {
        return contentBytes + contentBytes / BYTES_PER_PARITY_BYTE;
    }

    /** Returns the most content that fits into this space: the inverse of {@link #withParity}. */
    public static long withoutParity(final long diskBytes) {
        return diskBytes - (diskBytes + 1) / (BYTES_PER_PARITY_BYTE + 1);
    }

    /** Returns the space that both the volume and {@code disk.max} leave; negative beyond that limit. */
    public long roomBytes() {
        return Math.min(freeBytes, limitRoomBytes);
    }

    /** Returns that room once the spilled pages have left their file. */
    long roomWithoutSpillBytes() {
        return Math.min(freeBytes + pageSpillBytes, limitRoomBytes);
    }

    /** Returns the space that can be written if {@code disk.max} may be exceeded by this much. */
    long usableBytes(final long excessBytes) {
        return Math.max(0, Math.min(freeBytes, limitRoomBytes + excessBytes));
    }

    /** Returns the linked bytes whose deletion would bring no room. It does bring room under {@code disk.max}, as far as the volume has more. */
    long unfreeableBytes() {
        return Math.max(0, linkedBytes - (freeBytes - usableBytes(0)));
    }

    /** Returns the space that the copies of the running snapshot or compaction step are certain to free. */
    long freedByCopiesBytes() {
        return unfreeableBytes() > 0 ? 0 : copyingBytes;
    }

    long grownBytes() {
        return Math.max(0, sizeChangeBytes);
    }

    long shrunkBytes() {
        return Math.max(0, -sizeChangeBytes);
    }

    long changedBytes() {
        return capturedDirtyBytes + nextDirtyBytes;
    }

    /** Returns the space needed to finish the snapshot in progress and to write the next one. */
    long snapshotBytes() {
        return unwrittenBytes + changedBytes() + Math.max(0, machineBytes - writtenMachineBytes) + overheadBytes;
    }

    long logBytesBesideSnapshots() {
        return isLogOnOtherVolume ? 0 : logUsedBytes;
    }

    /** Returns what would remain on the snapshot volume if all dead bytes and the log were reclaimed. */
    long keptBytes() {
        final long shrunkStoredBytes = (long)((double)liveStoredBytes * Math.min(shrunkBytes(), liveBytes) / Math.max(1, liveBytes));
        return liveStoredBytes - shrunkStoredBytes + Math.min(logBytesBesideSnapshots(), logBytesMin) + machineBytes + 2 * overheadBytes;
    }
}
