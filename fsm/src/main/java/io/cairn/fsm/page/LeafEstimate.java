package io.cairn.fsm.page;

import org.agrona.collections.Int2IntHashMap;

/**
 * Estimates the memory of the leaves that a series of writes changes, from the bytes that each gains and loses. A changed leaf takes a page. One that
 * overflows shifts rows or splits, and sparse neighbours merge. Not thread-safe.
 */
final class LeafEstimate {
    private static final int UNTOUCHED = -1;

    private final int pageSize;
    private final int roomBytes;
    /** For each changed leaf: the bytes of its rows, and what it takes beyond one page, if that is not 0. */
    private final Int2IntHashMap usedBytes = new Int2IntHashMap(UNTOUCHED);
    private final Int2IntHashMap extraBytes = new Int2IntHashMap(0);
    /** For each leaf that has split: the free bytes of its left half by its id, and of its right half by the id's complement. */
    private final Int2IntHashMap halfFreeBytes = new Int2IntHashMap(0);
    private long totalBytes;
    private long peakBytes;

    LeafEstimate(final int pageSize) {
        this.pageSize = pageSize;
        roomBytes = pageSize - PageDescriptor.HEADER_LENGTH;
    }

    /** Adds a leaf that holds this many bytes of rows. Returns false if it was added before. */
    boolean touch(final int leafId, final int rowBytes) {
        if (usedBytes.containsKey(leafId)) {
            return false;
        }
        usedBytes.put(leafId, rowBytes);
        add(pageSize);
        return true;
    }

    /**
     * Changes the bytes in a leaf that was touched.
     *
     * @param leftId with {@code rightId}, the leaves with which it could share rows.
     * @param sparseBytes the size below which this kind of write merges a leaf.
     */
    void resize(final int leafId, final int deltaBytes, final int leftId, final int rightId, final int sparseBytes) {
        if (deltaBytes > 0 && usedBytes.get(leafId) > roomBytes) {
            fillHalf(leafId, deltaBytes / 2);
            fillHalf(~leafId, deltaBytes / 2);
        }
        final int used = Math.max(0, usedBytes.get(leafId) + deltaBytes);
        usedBytes.put(leafId, used);
        // A split or merge leaves pages about two thirds full. Many rows for one place fill them better.
        final int packedBytes = used + Math.max(Math.min(used / 2, pageSize), used / 5);
        int bytes = pageSize;
        if (used > roomBytes) {
            bytes = Math.max(2 * pageSize, packedBytes);
        } else if (used < sparseBytes) {
            bytes = mayMerge(used, leftId) || mayMerge(used, rightId) ? packedBytes : pageSize;
        }
        final int extra = bytes - pageSize;
        add(extra - (extra == 0 ? extraBytes.remove(leafId) : extraBytes.put(leafId, extra)));
    }

    /** Returns true if a leaf that has not split lacks room for this many bytes. Then call {@link #tryShift} or {@link #split} before resizing it. */
    boolean overflows(final int leafId, final int deltaBytes) {
        final int used = usedBytes.get(leafId);
        return used <= roomBytes && used + deltaBytes > roomBytes;
    }

    /** Moves rows into the adjacent half of a neighbour that has split, if that has enough room. Any other shift costs a page, as a split does. */
    boolean tryShift(final int leafId, final int deltaBytes, final int neighbourId, final boolean isLeftward, final int freeBytesMin) {
        final int half = isLeftward ? ~neighbourId : neighbourId;
        if (neighbourId == PageArena.NULL_PAGE || halfFreeBytes.get(half) < Math.max(freeBytesMin, deltaBytes)) {
            return false;
        }
        final int movedBytes = (halfFreeBytes.remove(half) + deltaBytes) / 2;
        usedBytes.put(leafId, Math.max(0, usedBytes.get(leafId) - movedBytes));
        return true;
    }

    /** @param leftShare the part of the bytes that stays in the left half. */
    void split(final int leafId, final int deltaBytes, final double leftShare) {
        final int used = usedBytes.get(leafId) + deltaBytes;
        halfFreeBytes.put(leafId, Math.max(1, roomBytes - (int)(used * leftShare)));
        halfFreeBytes.put(~leafId, Math.max(1, roomBytes - (int)(used * (1 - leftShare))));
    }

    private void fillHalf(final int half, final int bytes) {
        final int freeBytes = halfFreeBytes.remove(half);
        if (freeBytes > bytes) {
            halfFreeBytes.put(half, freeBytes - bytes);
        }
    }

    private boolean mayMerge(final int used, final int otherId) {
        final int other = usedBytes.get(otherId);
        final boolean fits = used == 0 || used + other <= pageSize * 7 / 8 - PageDescriptor.HEADER_LENGTH;
        return other != UNTOUCHED && fits;
    }

    /** Adds memory outside the leaves. */
    void add(final long bytes) {
        totalBytes += bytes;
        peakBytes = Math.max(peakBytes, totalBytes);
    }

    int leaves() {
        return usedBytes.size();
    }

    long peakBytes() {
        return peakBytes;
    }
}
