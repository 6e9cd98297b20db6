package io.cairn.snapshot.plan;

/** Cleaning without a fallback, or with one that can be given up: each file is deleted as soon as its live pages are copied. */
final class FileByFileCleaning implements CleaningModel {
    private final DiskUse use;
    private final Measurements input;

    FileByFileCleaning(final DiskUse use, final Measurements input) {
        this.use = use;
        this.input = input;
    }

    @Override
    public int weight() {
        return 1;
    }

    /** A new file must be cleaned too, but the pages that it replaces pay for that, except for what the state has grown. */
    @Override
    public long reserveBytes(final long stepBytes) {
        final long grownBytes = DiskUse.withParity(Math.min(input.dirtyBytes, Math.max(use.grownBytes(), use.storedPerLogByte * input.logBytes)));
        final long cleaningBytes = Math.max(Math.max(use.cleaningSpaceBytes, stepBytes), grownBytes + stepBytes / 2);
        return Math.max(grownBytes, cleaningBytes - use.freedByCopiesBytes());
    }

    /** The sum of this and the free space depends on the capacity and the live data alone, not on a restart or the progress of cleaning. */
    @Override
    public long reusableBytes(final long fileBytesMax) {
        return use.usedBytes - use.machineBytes - fileBytesMax;
    }

    @Override
    public long compactionBytes(final long stepBytes, final long marginBytes, final boolean wasFull) {
        return use.cleaningSpaceBytes;
    }

    /** The store itself keeps a step within the free space. */
    @Override
    public long copyBytesMax(final long spaceBytes) {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean copiesFreeNothing() {
        return false;
    }

    /** That is the room to clean. Once it is gone, only applying deletes can help. */
    @Override
    public boolean losesRoom(final long freeBytes, final long applyBytes, final long ungrantedBytes) {
        final long leftBytes = freeBytes - use.snapshotBytes() - use.cleaningSpaceBytes;
        return leftBytes < ungrantedBytes && -leftBytes <= Math.min(use.overheadBytes, use.cleaningSpaceBytes);
    }

    /** A member's unapplied entries may never be committed. */
    @Override
    public boolean awaitsEntries(final boolean canCompact, final long cleaningBytes) {
        return !input.hasPeers && !canCompact;
    }

    @Override
    public long abandonBytes() {
        return 0;
    }
}
