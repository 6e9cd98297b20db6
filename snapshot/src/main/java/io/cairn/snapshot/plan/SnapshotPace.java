package io.cairn.snapshot.plan;

/**
 * Spreads a snapshot, and the freeing of the files that it replaces, over the time that they have. The snapshot's progress follows the largest share
 * that is used of any room. A share is 0 or less while nothing of its room is used, and 1 when the room is used up.
 *
 * <p>Only the rooms whose end slows writers, or makes the next snapshot overdue, can end a snapshot's pauses for the log's fsyncs, or
 * make it late, which lifts {@code snapshot.rate}. The others speed it up as far as those limits.
 *
 * <p>It does no I/O and allocates nothing. Owned by the Snapshotter.
 *
 * <pre>
 * room                            from                                  to                                      lifts snapshot.rate
 * replay time                     65 % of the limit: a snapshot is due  85 %: writers are slowed                yes
 * cache that cannot be evicted    3/8: a snapshot is due                1/2: writers are slowed                 yes
 * memory of old page versions     a fifth of the state                  twice that                              if it is auto, except under group
 * new log                         none                                  snapshot.trigger.bytes                  yes
 * new log                         none                                  as much as the snapshot replaces, but   no
 *                                                                       at most a fifth of the disk in use
 * disk                            twice the headroom of a short volume  a short volume                          once the volume is short
 * pages under state.memory.max    those free at the snapshot's start    half of them                            no
 * time                            the snapshot's start                  the pause before it, at most a minute   no
 * </pre>
 *
 * <p>Each fifth counts as at least 64 MiB. A snapshot that is behind in a room that lifts the rate no longer pauses for the log's fsyncs, but still
 * writes in small slices. One that is late runs at full speed until it has caught up.
 *
 * <p>A snapshot is not paced while something waits for it: a request, a backup, a checkpoint, a compaction, a close, another member, a start, the
 * handling of damage, or a write that finds too few free pages. It then goes at {@code snapshot.rate}, and faster if it is late or uses a room of
 * memory. Nor is it paced on an idle node, with {@code snapshot.rate=0}, or if the machine has its own files, which follow the pages and may take any
 * time.
 *
 * <p>Deleted snapshots and segments are freed within 80 % of the last snapshot's room of time, at 10 to 330 MiB a second. That time shrinks with the
 * room on the disk, and is zero whenever a snapshot would not be paced.
 */
final class SnapshotPace {
    /** A snapshot aims to end when this share of a room is used. */
    static final double COMPLETION_TARGET = 0.8;
    /** It is late once it is behind by the rest of the room at its start, or by half of that at its end. */
    static final double LATE_SHARE = 1 - COMPLETION_TARGET;

    /** The room of time is as long as the pause before the snapshot, up to this limit. */
    private static final long TIME_ROOM_MAX_NS = 60_000_000_000L;
    /** The room for new log is one part in this many of the disk in use, and that for old page versions of the state. */
    private static final int SIZE_PER_ROOM = 5;

    private final PlanLimits limits;
    private final Measurements input;
    private final DiskUse use;
    private final SpaceTerms space;
    private final Plan plan;
    /** That of the running snapshot, or else of the last one. */
    private long timeRoomNs;
    /** The age of the running snapshot at the last plan, and whether that plan limited its progress. */
    private long plannedNs;
    private boolean wasPaced;
    /** Holds until a snapshot has caught up, so the successor of one that ended late starts at full speed. */
    private boolean isLate;
    /** True from when a snapshot that is not paced runs short of memory, until it ends. */
    private boolean lacksMemory;

    SnapshotPace(final PlanLimits limits, final Measurements input, final DiskBudget budget, final Plan plan) {
        this.limits = limits;
        this.input = input;
        this.plan = plan;
        use = budget.use;
        space = budget.terms;
    }

    /**
     * Sets the plan's progress, throttling and time for freeing.
     *
     * @param replayShare the used share of the replay time between the start of a snapshot and the slowing of writers.
     * @param slowsWriters true if writers are slowed for the replay time.
     */
    void decide(final double replayShare, final boolean slowsWriters) {
        final double diskShare = 2 - (double)space.writableHeadroom / (SpaceTerms.SHORT_MARGINS * Math.max(1, space.tighterMargin));
        final boolean isPaced = !input.isAwaited && !input.isRequested && !input.isIdle && !input.isClosing && !space.isShort;
        if (input.isWriting) {
            timeRoomNs = Math.max(0, Math.min(TIME_ROOM_MAX_NS, input.ageNs - input.elapsedNs));
            final double copiesShare = (double)input.oldVersionBytes / roomBytes(use.liveBytes) - 1;
            final double memoryShare = Math.max(input.cacheShare, input.exceedsRateForMemory ? copiesShare : 0);
            final double urgentShare = Math.max(memoryShare, slowsWriters ? 1 : urgentLogShare(replayShare));
            final double lag = urgentShare - COMPLETION_TARGET * input.progress;
            plan.isBehind = lag > 0;
            isLate = lag > (isLate ? 0 : LATE_SHARE * (1 - input.progress / 2));
            lacksMemory |= !isPaced && memoryShare > 0;
            final double spaceShare = Math.max(Math.max(copiesShare, input.pagesShare), Math.max(diskShare, newLogShare()));
            final double timeShare = Math.max(replayShare, (double)input.elapsedNs / Math.max(1, timeRoomNs));
            advance(Math.max(urgentShare, Math.max(spaceShare, timeShare)), isPaced && !isLate);
        } else {
            lacksMemory = false;
            plan.isBehind = false;
            plannedNs = 0;
            plan.progressMax = 0;
        }
        plan.isUnthrottled = input.isClosing || space.isShort || (input.isWriting && (isLate || lacksMemory));
        plan.freeWithinNs = isPaced && !plan.isUnthrottled ? (long)(COMPLETION_TARGET * timeRoomNs * clamp(1 - diskShare)) : 0;
    }

    /** A snapshot does not become late while the log hardly grows, because then nothing runs out. */
    private double urgentLogShare(final double replayShare) {
        final double triggerShare = limits.logBytes() == 0 ? 0 : (double)input.nextLogBytes / limits.logBytes();
        return isLate || input.nextLogBytes >= limits.unitBytes() ? Math.max(replayShare, triggerShare) : 0;
    }

    /** Whatever has triggered this snapshot, the next one may be due after as much log again. */
    private double newLogShare() {
        return (double)input.nextLogBytes / Math.max(1, Math.min(input.logBytes - input.nextLogBytes, roomBytes(use.usedBytes)));
    }

    private long roomBytes(final long sizeBytes) {
        return Math.max(limits.ratioBytesMin(), sizeBytes / SIZE_PER_ROOM);
    }

    /**
     * Moves the limit on the progress towards what is due. The measurements jump, and following them directly would cause bursts. So the limit moves
     * at the average speed so far, multiplied by the ratio of the room that should be left to the room that is left. A writer that was delayed
     * makes up for only one unit at once, and for the rest through that ratio.
     */
    private void advance(final double share, final boolean isPaced) {
        final double due = share / COMPLETION_TARGET;
        final double credit = (double)limits.unitBytes() / Math.max(1, use.writingBytes);
        final double allowed = wasPaced ? Math.min(plan.progressMax, input.progress + credit) : input.progress;
        final double atAverageSpeed = due * (input.elapsedNs - plannedNs) / Math.max(1, input.elapsedNs);
        final double step = atAverageSpeed * (1 - COMPLETION_TARGET * allowed) / (1 - share);
        wasPaced = isPaced && share < 1;
        plan.progressMax = wasPaced ? clamp(Math.max(allowed, Math.min(due, allowed + step))) : 1;
        plannedNs = input.elapsedNs;
    }

    private static double clamp(final double share) {
        return Math.max(0, Math.min(1, share));
    }
}
