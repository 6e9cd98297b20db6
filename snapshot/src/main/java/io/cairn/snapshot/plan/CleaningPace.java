package io.cairn.snapshot.plan;

import java.util.Arrays;

/**
 * Decides how many live pages a snapshot copies from its chain, so that old files can be deleted. This is the garbage collection policy of the
 * snapshot files. It does no I/O.
 *
 * <p>The <i>waste</i> is the chain's dead bytes plus half of the log retained for the fallback. The log counts half because a dead byte is stored
 * twice, in the chain and in the fallback. The <i>allowance</i> is four fifths of the live bytes, plus a fifth of what compression saves. Nothing is
 * copied while the waste is below the allowance. Above it, the bytes copied per byte written grow with the waste, and the chain settles at about
 * twice its live bytes.
 *
 * <p>More space would save little. If overwrites are uniform and the chain is {@code c} times its live bytes, a fraction {@code u = exp(-x)} of a
 * cleaned file is live, where {@code c = x / (1 - exp(-x))}. Each changed byte then costs {@code 1 / (1 - u)} bytes of writing: 1.7 if {@code c} is
 * 1.5, 1.26 if it is 2, and 1.06 if it is 3. Real files hold more live bytes than this, because pages with few keys change less often.
 *
 * @param storedBytes the stored bytes of each snapshot in the chain, oldest first.
 * @param liveBytes the bytes that the new snapshot still needs from each snapshot in the chain, oldest first.
 * @param changedBytes the estimated stored size of the changed pages.
 * @param grownBytes the part of that by which the state has grown, or 0 unless the log of its growth is clearly larger than a copy.
 * @param pageBytes the uncompressed size of the state.
 * @param logAndMachineBytes the other bytes written since the base snapshot: half of the log, as in the waste, plus the state machine's files.
 * @param logBytes the bytes of log that are retained only for the fallback.
 * @param copyBytesMax the maximum number of bytes that the snapshot may copy.
 * @param stepBytes the most that one snapshot copies independently of the write volume, or 0 for nothing. The limit is raised for a large state.
 * @param compactedCount how many of the oldest snapshots a running compaction needs to have cleaned.
 * @param lengthMax the maximum number of older snapshots that the new one may depend on.
 */
public record CleaningPace(
    long[] storedBytes, long[] liveBytes, long changedBytes, long grownBytes, long pageBytes, long logAndMachineBytes, long logBytes,
    long copyBytesMax, long stepBytes, int compactedCount, int lengthMax) {
    /**
     * Up to this point, the bytes copied per byte written equal the excess waste as a fraction of the live bytes. A steeper slope would oscillate
     * under uniform writes, which stay below this point. Cold data needs more copying, so the slope rises beyond it.
     */
    private static final double KNEE = 0.3;
    private static final double GAIN_BEYOND_KNEE = 3;
    /** If at least this fraction of a file is due for cleaning, all of it is cleaned, because a partly cleaned file frees no space. */
    private static final double ROUND_UP_SHARE = 0.2;
    private static final double COPIED_PER_WRITTEN_MAX = 4;
    /** Cleaning that frees at least this many times what it copies starts at once, regardless of the write volume. */
    private static final int CHEAP_FILE_FACTOR = 8;
    private static final int CHEAP_CHAIN_FACTOR = 3;
    /** The log that is kept for the fallback is replaced by a second copy of the state once it is this many times as large. */
    public static final double LOG_PER_COPY_MAX = 1.5;
    /** Keeps the fallback within the last 2/5 of a state's growth. It is not rounded to files, which would then get larger in every cycle. */
    private static final double WRITTEN_PER_GROWN = 2.5;
    /** A cleaning step may cover at least 1 / STEPS_PER_CYCLE of the state. */
    private static final int STEPS_PER_CYCLE = 16;
    /** Keeps chains below the 1,000 snapshots that a reader will follow. */
    private static final int LENGTH_MAX = 990;

    /**
     * The pages that a snapshot should copy.
     *
     * @param oldestBytes how many live bytes to copy, starting with the oldest snapshot. The last one reached may be cleaned only partly.
     * @param newestCount how many of the newest snapshots to copy completely.
     */
    public record Choice(long oldestBytes, int newestCount) {
    }

    /** Returns the peak free space needed to clean a whole chain, if each file is deleted as soon as it has been cleaned. */
    public static long peakSpaceBytes(final long[] storedBytes, final long[] liveBytes) {
        long needed = 0;
        long freed = 0;
        for (int i = 0; i < storedBytes.length; i++) {
            needed = Math.max(needed, liveBytes[i] - freed);
            freed += storedBytes[i] - liveBytes[i];
        }
        return needed;
    }

    /** Returns true if the waste has reached the size of the live data. Formats that cannot clean old files then write a full snapshot. */
    public boolean isWasteful(final long wasteBytesMin) {
        return wasteBytes() + logBytes / 2 >= Math.max(stateBytes(), wasteBytesMin);
    }

    public Choice choose() {
        final long step = stepBytes == 0 ? 0 : Math.max(stepBytes, stateBytes() / STEPS_PER_CYCLE);
        final long allowance = (4 * stateBytes() + Math.max(0, pageBytes - stateBytes())) / 5;
        final double excess = (double)(wasteBytes() - allowance) / Math.max(1, stateBytes());
        final double copiedPerWritten = Math.max(0, excess) + GAIN_BEYOND_KNEE * Math.max(0, excess - KNEE);
        final long paced = roundToFiles((long)((changedBytes + logAndMachineBytes) * Math.min(COPIED_PER_WRITTEN_MAX, copiedPerWritten)));
        final boolean isCopySmallerThanLog = logBytes >= Math.max(LOG_PER_COPY_MAX * stateBytes(), stepBytes / 4);
        int dueCount = isCopySmallerThanLog || wasteBytes() >= CHEAP_CHAIN_FACTOR * allowance ? liveBytes.length : compactedCount;
        while (dueCount < liveBytes.length && liveBytes[dueCount] * CHEAP_FILE_FACTOR <= storedBytes[dueCount]) {
            dueCount++;
        }
        final long forGrowth = logBytes < Math.max(stateBytes() / 2, stepBytes / 4) ? 0 : (long)(WRITTEN_PER_GROWN * grownBytes) - changedBytes;
        final long due = Math.max(Arrays.stream(liveBytes, 0, dueCount).sum(), Math.min(forGrowth, stateBytes() - changedBytes));
        return boundLength(Math.min(copyBytesMax, Math.max(paced, Math.min(due, step))), step);
    }

    /** Rounds the bytes to copy to a file boundary, unless the file at that point is larger than the new data of this snapshot. */
    private long roundToFiles(final long bytes) {
        long whole = 0;
        for (final long live : liveBytes) {
            if (whole + live > bytes) {
                return live > changedBytes + logAndMachineBytes ? bytes : bytes - whole >= ROUND_UP_SHARE * live ? whole + live : whole;
            }
            whole += live;
        }
        return whole;
    }

    /**
     * Limits the chain's length, which many small snapshots could exceed before there is enough waste to clean. In the last quarter of the allowed
     * length, a snapshot absorbs the newest ones of about its own size, as in size-tiered compaction. A page is then copied once per doubling.
     */
    private Choice boundLength(final long wantedBytes, final long step) {
        int first = 0;
        long cleaned = 0;
        while (first < liveBytes.length && cleaned + liveBytes[first] <= wantedBytes) {
            cleaned += liveBytes[first++];
        }
        int end = liveBytes.length;
        long taken = 0;
        final long takenMax = Math.min(2 * step, copyBytesMax - wantedBytes);
        while (end - first > lengthMax - lengthMax / 4 && liveBytes[end - 1] <= Math.min(2 * (changedBytes + taken), takenMax - taken)) {
            taken += liveBytes[--end];
        }
        while (end - first > Math.min(lengthMax, LENGTH_MAX)) {
            final long firstCost = cleaned + liveBytes[first] - Math.max(cleaned, wantedBytes);
            final long cost = Math.min(firstCost, liveBytes[end - 1]);
            if (Math.max(cleaned, wantedBytes) + taken + cost > copyBytesMax && end - first <= LENGTH_MAX) {
                break;
            }
            if (cost == firstCost) {
                cleaned += liveBytes[first++];
            } else {
                taken += liveBytes[--end];
            }
        }
        return new Choice(Math.max(cleaned, wantedBytes), liveBytes.length - end);
    }

    private long stateBytes() {
        return Arrays.stream(liveBytes).sum() + changedBytes;
    }

    private long wasteBytes() {
        return Arrays.stream(storedBytes).sum() - Arrays.stream(liveBytes).sum() + logBytes / 2;
    }
}
