package io.cairn.snapshot.plan;

/**
 * Measures how much of each room a running snapshot has used. A room is an amount that writers use up until the snapshot ends. Its share is 0 at the
 * room's start, and 1 at its end. Owned by the Snapshotter.
 *
 * <pre>
 * room                            from                                to                                      urgent
 * replay time                     65 % of the limit: snapshot is due  85 %: writers are slowed                yes
 * cache that cannot be evicted    3/8: a snapshot is due              1/2: writers are slowed                 yes
 * memory of old page versions     a fifth of the state                two fifths                              if the rate may be exceeded for it
 * log until the next snapshot     none                                snapshot.trigger.bytes                  yes
 * disk that the new log takes     none                                as much as the snapshot replaces, but   no
 *                                                                     at most a fifth of the disk in use
 * time                            the snapshot's start                half of the time since the last one     no
 * </pre>
 *
 * <p>Each fifth counts as at least 64 MiB. Only an urgent room can make a snapshot exceed {@code snapshot.rate}.
 */
final class SnapshotRooms {
    /** A snapshot starts at this fraction of the replay limit. Starting earlier would throttle writers less, but write much more. */
    static final double REPLAY_DUE = 0.65;
    /** Writers are throttled from this fraction of the replay limit on. */
    static final double REPLAY_THROTTLE = 0.85;

    private static final double CACHE_DUE = 3.0 / 8;
    private static final double CACHE_THROTTLE = 1.0 / 2;
    private static final long TIME_ROOM_MAX_NS = 60_000_000_000L;

    private final PlanLimits limits;
    private final Measurements input;
    private final DiskUse use;

    SnapshotRooms(final PlanLimits limits, final Measurements input, final DiskUse use) {
        this.limits = limits;
        this.input = input;
        this.use = use;
    }

    /** Returns the largest share of all rooms. */
    double largestShare() {
        final double spaceShare = Math.max(oldVersionsShare(), newLogShare());
        final double timeShare = Math.max(replayShare(), used(input.elapsedNs, 0, Math.max(1, timeRoomNs())));
        return Math.max(memoryShare(), Math.max(spaceShare, timeShare));
    }

    /** Returns the largest share of the urgent rooms of memory. */
    double memoryShare() {
        final double cacheShare = used(input.unevictableFraction, CACHE_DUE, CACHE_THROTTLE);
        return input.exceedsRateForMemory ? Math.max(cacheShare, oldVersionsShare()) : cacheShare;
    }

    /** Returns the largest share of the urgent rooms that the log uses up. */
    double logShare() {
        final double triggerShare = limits.logBytes() == 0 ? 0 : used(input.nextLogBytes, 0, limits.logBytes());
        return Math.max(replayShare(), triggerShare);
    }

    /**
     * Returns the room of time. Only the time since this node's start counts, so that a program which runs briefly completes a snapshot that is
     * overdue. After a long time without changes, the snapshot must still end before {@code snapshot.trigger.interval} asks for the next.
     */
    long timeRoomNs() {
        final long sinceLastNs = Math.min(input.ageNs, input.uptimeNs) - input.elapsedNs;
        final long periodNs = limits.intervalNs() == 0 ? sinceLastNs : Math.min(sinceLastNs, limits.intervalNs());
        return Math.max(0, Math.min(TIME_ROOM_MAX_NS, periodNs / 2));
    }

    private double replayShare() {
        return limits.replayNs() == 0 ? 0 : used((double)input.replayNs / limits.replayNs(), REPLAY_DUE, REPLAY_THROTTLE);
    }

    private double oldVersionsShare() {
        final long fifthBytes = fifthOf(use.liveBytes);
        return used(input.oldVersionBytes, fifthBytes, 2 * fifthBytes);
    }

    /** Whatever has triggered this snapshot, the next one may be due after as much log again. */
    private double newLogShare() {
        final long replacedBytes = Math.max(1, input.logBytes - input.nextLogBytes);
        return used(input.nextLogBytes, 0, Math.min(replacedBytes, fifthOf(use.usedBytes)));
    }

    private long fifthOf(final long sizeBytes) {
        return Math.max(limits.ratioBytesMin(), sizeBytes / 5);
    }

    /** Returns 0 at {@code from}, and 1 at {@code to}. */
    private static double used(final double value, final double from, final double to) {
        return (value - from) / (to - from);
    }
}
