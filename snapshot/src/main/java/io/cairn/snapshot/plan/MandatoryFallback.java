package io.cairn.snapshot.plan;

/** Cleaning under {@code snapshot.fallback=true}: the cleaned files become the fallback, so nothing is freed until a whole cycle ends. */
final class MandatoryFallback implements CleaningModel {
    private final DiskUse use;
    private final Measurements input;

    MandatoryFallback(final DiskUse use, final Measurements input) {
        this.use = use;
        this.input = input;
    }

    /** A written byte is copied before anything is freed. */
    @Override
    public int weight() {
        return 2;
    }

    @Override
    public long reserveBytes(final long stepBytes) {
        final long cycleBytes = use.cycleSpaceBytes + Math.max(use.writingBytes - use.copyingBytes, use.changedBytes());
        return Math.max(0, cycleBytes - (copiesFreeNothing() ? 0 : use.freedByCopiesBytes()));
    }

    @Override
    public long reusableBytes(final long fileBytesMax) {
        return use.wasteBytes + use.logBytesBesideSnapshots();
    }

    /** A cycle that has started, possibly before a restart, continues as long as each step leaves the margin free for deletes. */
    @Override
    public long compactionBytes(final long stepBytes, final long marginBytes, final boolean wasFull) {
        final long cycleBytes = Math.min(use.cycleSpaceBytes, use.cycleSpaceBytesMin);
        final boolean mayHaveStarted = wasFull || input.isCompacting;
        return mayHaveStarted ? Math.min(cycleBytes, Math.max(use.cleaningSpaceBytes, stepBytes) + marginBytes) : cycleBytes;
    }

    @Override
    public long copyBytesMax(final long spaceBytes) {
        return Math.max(0, spaceBytes - use.changedBytes());
    }

    /** Only a compaction is certain to continue until the cleaned files are deleted. */
    @Override
    public boolean copiesFreeNothing() {
        return !input.isCompacting;
    }

    /** That is the room for its next snapshot. */
    @Override
    public boolean losesRoom(final long freeBytes, final long applyBytes, final long ungrantedBytes) {
        return freeBytes < use.snapshotBytes() + applyBytes;
    }

    @Override
    public boolean awaitsEntries(final boolean canCompact, final long cleaningBytes) {
        return cleaningBytes == 0;
    }

    /** A half-finished cycle has used space and freed none. */
    @Override
    public long abandonBytes() {
        return 2 * use.liveStoredBytes;
    }
}
