package io.cairn.fsm.page;

import org.agrona.collections.Int2IntHashMap;

/**
 * Estimates the memory of the leaves that a series of writes changes, from the bytes that each gains and loses. A changed leaf takes a page. One that
 * overflows takes more, and sparse neighbours merge. Not thread-safe.
 */
final class LeafEstimate {
    private static final int UNTOUCHED = -1;

    private final int pageSize;
    /** For each changed leaf: the bytes of its rows, and what it takes beyond one page, if that is not 0. */
    private final Int2IntHashMap usedBytes = new Int2IntHashMap(UNTOUCHED);
    private final Int2IntHashMap extraBytes = new Int2IntHashMap(0);
    private long totalBytes;
    private long peakBytes;

    LeafEstimate(final int pageSize) {
        this.pageSize = pageSize;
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
        final int used = Math.max(0, usedBytes.get(leafId) + deltaBytes);
        usedBytes.put(leafId, used);
        // A split or merge leaves pages about two thirds full. Many rows for one place fill them better.
        final int packedBytes = used + Math.max(Math.min(used / 2, pageSize), used / 5);
        int bytes = pageSize;
        if (used > pageSize - PageDescriptor.HEADER_LENGTH) {
            final boolean mayShift = extraBytes.get(leftId) > 0 || extraBytes.get(rightId) > 0;
            bytes = mayShift ? packedBytes : Math.max(2 * pageSize, packedBytes);
        } else if (used < sparseBytes) {
            bytes = mayMerge(used, leftId) || mayMerge(used, rightId) ? packedBytes : pageSize;
        }
        final int extra = bytes - pageSize;
        add(extra - (extra == 0 ? extraBytes.remove(leafId) : extraBytes.put(leafId, extra)));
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
