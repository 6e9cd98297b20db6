package io.cairn.snapshot.plan;

/**
 * Lets a node exceed {@code disk.max} if it starts with files that it cannot clean within that limit, because the limit is new or lower. It then gets
 * its reserve and a little headroom from the volume, for cleaning, deletes and committed entries. Commands that may add data wait, because their
 * changed pages would keep it from ever fitting. Once it fits, the limit is strict until the next start. Nothing is stored: after a crash the next
 * start decides again. Owned by the Snapshotter.
 */
final class LimitExcess {
    private enum Phase {
        UNDECIDED, EXCEEDING, WITHIN
    }

    private final DiskUse use;
    private Phase phase = Phase.UNDECIDED;
    /** Leaves room for one copy of what the node took. It stops a follower, whose growth only its leader could refuse. */
    private long bytesMax;

    LimitExcess(final DiskUse use) {
        this.use = use;
    }

    boolean isExceeding() {
        return phase == Phase.EXCEEDING;
    }

    /**
     * Returns by how much the limit may be exceeded now.
     *
     * @param isStuck true if nothing more can be freed without writing, and the limit leaves no room for that.
     */
    long update(final boolean isStuck, final long neededBytes, final long marginBytes) {
        final long lackingBytes = neededBytes + marginBytes - use.limitRoomBytes;
        if (lackingBytes <= 0 && !use.isReplaying && use.writingBytes == 0) {
            phase = Phase.WITHIN;
        } else if (phase == Phase.UNDECIDED && isStuck) {
            phase = Phase.EXCEEDING;
            bytesMax = Math.max(lackingBytes, use.usedBytes - use.limitRoomBytes) + use.largestDeleteBytes + SpaceTerms.SHORT_MARGINS * marginBytes;
        }
        final long wantedBytes = lackingBytes + marginBytes + Math.max(use.commandBytes, use.entryBytes);
        return phase == Phase.EXCEEDING ? Math.max(0, Math.min(bytesMax, wantedBytes)) : 0;
    }
}
