package io.cairn.snapshot.plan;

import java.util.Arrays;

/**
 * Decides which live pages of its chain a snapshot copies, so that old files can be removed. Pure.
 *
 * <p><i>Waste</i> is the dead bytes of the chain plus half the log that the fallback keeps: the fallback is as large as the chain, so a dead byte is
 * stored twice and a byte of log once. The <i>allowance</i> is four fifths of the live bytes, plus a fifth of what compression saves.
 * While the waste is below it, nothing is copied. Above it, the bytes copied per byte written grow with the waste, and the chain settles at about
 * twice its live bytes.
 */
public final class CleaningPace {
    /**
     * The bytes copied per byte written equal the excess over the allowance, as a share of the live bytes. A steeper rule oscillates under uniform
     * writes, whose excess stays below the knee. Cold data needs more copies, and gets them beyond it.
     */
    private static final double KNEE = 0.3;
    private static final double GAIN_BEYOND_KNEE = 3;
    /** A file of which this share is due is cleaned entirely, because a partly cleaned one takes room and frees none. */
    private static final double ROUND_UP_SHARE = 0.2;
    private static final double COPIED_PER_WRITTEN_MAX = 4;
    /** Cleaning that frees this many times what it copies does not wait for writes. */
    private static final int CHEAP_FILE_FACTOR = 8;
    private static final int CHEAP_CHAIN_FACTOR = 3;
    /** A step is at least this part of the state. */
    private static final int STEPS_PER_CYCLE = 16;
    /** A reader follows no chain of more than 1,000 elements. */
    private static final int LENGTH_MAX = 990;

    /** The stored bytes of each element of the chain, the oldest first. */
    public long[] storedBytes;
    /** The bytes of each element that the new snapshot still needs. */
    public long[] liveBytes;
    /** Estimated size of the changed pages. */
    public long changedBytes;
    /** The size of the state in memory. */
    public long pageBytes;
    /** Log and machine files since the base, weighted like the waste. */
    public long otherBytes;
    /** The log that only the fallback needs. */
    public long logBytes;
    /** The room for copies. */
    public long copyBytesMax;
    /** The most that one snapshot copies beyond the pace of the writes, unless the state is large; 0 for nothing. */
    public long stepBytes;
    /** How many of the oldest elements a compaction wants gone. */
    public int compactedCount;
    /** The most elements before the new one. */
    public int lengthMax;

    /**
     * What to copy.
     *
     * @param oldestBytes live bytes to take from the oldest elements, in order. The last of them may be cleaned in part.
     * @param newestCount how many of the newest elements to take entirely.
     */
    public record Choice(long oldestBytes, int newestCount) {
    }

    /** The free bytes that cleaning this chain from end to end needs, if each file is removed once it is clean. */
    public static long roomBytes(final long[] storedBytes, final long[] liveBytes) {
        long needed = 0;
        long freed = 0;
        for (int i = 0; i < storedBytes.length; i++) {
            needed = Math.max(needed, liveBytes[i] - freed);
            freed += storedBytes[i] - liveBytes[i];
        }
        return needed;
    }

    /** Whether the waste has reached the live bytes, which is when a format without cleaning writes a full snapshot. */
    public boolean isWasteful(final long wasteBytesMin) {
        return wasteBytes() + logBytes / 2 >= Math.max(stateBytes(), wasteBytesMin);
    }

    public Choice choose() {
        final long step = stepBytes == 0 ? 0 : Math.max(stepBytes, stateBytes() / STEPS_PER_CYCLE);
        final long allowance = (4 * stateBytes() + Math.max(0, pageBytes - stateBytes())) / 5;
        final double excess = (double)(wasteBytes() - allowance) / Math.max(1, stateBytes());
        final double copiedPerWritten = Math.max(0, excess) + GAIN_BEYOND_KNEE * Math.max(0, excess - KNEE);
        final long paced = roundToFiles((long)((changedBytes + otherBytes) * Math.min(COPIED_PER_WRITTEN_MAX, copiedPerWritten)));
        int dueCount = wasteBytes() >= CHEAP_CHAIN_FACTOR * allowance ? liveBytes.length : compactedCount;
        while (dueCount < liveBytes.length && liveBytes[dueCount] * CHEAP_FILE_FACTOR <= storedBytes[dueCount]) {
            dueCount++;
        }
        final long due = Arrays.stream(liveBytes, 0, dueCount).sum();
        return boundLength(Math.min(copyBytesMax, Math.max(paced, Math.min(due, step))), step);
    }

    /** Ends at a file's end, unless that file is larger than what this snapshot writes anyway. */
    private long roundToFiles(final long bytes) {
        long whole = 0;
        for (final long live : liveBytes) {
            if (whole + live > bytes) {
                return live > changedBytes + otherBytes ? bytes : bytes - whole >= ROUND_UP_SHARE * live ? whole + live : whole;
            }
            whole += live;
        }
        return whole;
    }

    /**
     * Many small snapshots would make the chain too long before it has enough waste. The last quarter of its length is used like a binary counter:
     * a snapshot takes in the newest elements that are about its own size, so a page is copied once for each doubling.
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
