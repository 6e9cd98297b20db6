package io.cairn.snapshot.plan;

/**
 * Slows a snapshot so that it disturbs writers less, yet ends before they reach a limit. The files that it replaces are freed just as gradually. It
 * does no I/O and allocates nothing. Owned by the Snapshotter.
 *
 * <p>A snapshot has one of three speeds:
 *
 * <ul>
 * <li><b>Full speed,</b> beyond {@code snapshot.rate}, while writers or a close wait for it, while it is late in an urgent room, and while
 * the rate is {@linkplain Measurements#isRateNeedless needless}.
 * <li><b>{@code snapshot.rate}</b> while anything else {@linkplain Measurements#isAwaited waits for it}, the node is idle, or the volume or the state
 * is nearly full. If it then uses a room of memory, it goes on at full speed.
 * <li>Otherwise it is <b>paced:</b> its progress follows the {@linkplain SnapshotRooms room} that is used most, and it ends when 80 % of that one is
 * used.
 * </ul>
 *
 * <p>{@code SnapshotWriter} ignores the pace if the state machine has files of its own.
 */
final class SnapshotPace {
    /** A snapshot aims to end when this share of a room is used. */
    static final double COMPLETION_TARGET = 0.8;
    /** It is late once it is behind by the rest of the room at its start, or by half of that at its end. */
    static final double LATE_SHARE = 1 - COMPLETION_TARGET;

    private final PlanLimits limits;
    private final Measurements input;
    private final DiskUse use;
    private final SpaceTerms space;
    private final Plan plan;
    private final SnapshotRooms rooms;
    /** That of the running snapshot, or else of the last one. */
    private long timeRoomNs;
    /** The age of the running snapshot at the last plan, and whether that plan limited its progress. */
    private long plannedNs;
    private boolean wasPaced;
    /** Holds until a snapshot has caught up, so the successor of one that ended late starts at full speed. */
    private boolean isLate;
    /** True from when a snapshot that is not paced uses a room of memory, until it ends. */
    private boolean lacksMemory;

    SnapshotPace(final PlanLimits limits, final Measurements input, final DiskBudget budget, final Plan plan) {
        this.limits = limits;
        this.input = input;
        this.plan = plan;
        use = budget.use;
        space = budget.terms;
        rooms = new SnapshotRooms(limits, input, use);
    }

    /**
     * Sets the plan's progress, throttling and time for freeing.
     *
     * @param slowsWriters true if writers are slowed for the replay time.
     */
    void decide(final boolean slowsWriters) {
        final boolean mayPace = mayPace();
        plan.isUnthrottled = input.isClosing || space.isShort;
        if (input.isWriting) {
            timeRoomNs = rooms.timeRoomNs();
            measureLag(mayPace);
            final boolean delaysWriters = slowsWriters || input.lacksPages;
            plan.isUnthrottled |= delaysWriters || isLate || lacksMemory || input.isRateNeedless;
        }
        final boolean isPaced = mayPace && !plan.isUnthrottled;
        plan.freeWithinNs = isPaced ? (long)(COMPLETION_TARGET * timeRoomNs) : 0;
        if (input.isWriting) {
            limitProgress(isPaced);
        } else {
            awaitNextSnapshot();
        }
    }

    private boolean mayPace() {
        final boolean isAwaited = input.isAwaited || input.isRequested;
        // A short volume gives up its fallback and its older log, so the pace ends well before that.
        final boolean isVolumeNearlyFull = space.writableHeadroom < 2 * SpaceTerms.SHORT_MARGINS * space.tighterMargin;
        final boolean isNearlyFull = isVolumeNearlyFull || input.isStateNearlyFull;
        return !isAwaited && !input.isIdle && !isNearlyFull;
    }

    /** Finds out by how much the snapshot trails the urgent rooms. */
    private void measureLag(final boolean mayPace) {
        // Nothing runs out while the log hardly grows, however large it is already.
        final boolean isLogUrgent = isLate || input.nextLogBytes >= limits.unitBytes() || input.nextWorkNs >= limits.unitNs();
        final double memoryShare = rooms.memoryShare();
        final double urgentShare = Math.max(memoryShare, isLogUrgent ? rooms.logShare() : 0);
        final double lag = urgentShare - COMPLETION_TARGET * input.progress;
        final double lagMax = isLate ? 0 : LATE_SHARE * (1 - input.progress / 2);
        plan.isBehind = lag > 0;
        isLate = lag > lagMax;
        lacksMemory |= !mayPace && memoryShare > 0;
    }

    private void limitProgress(final boolean isPaced) {
        final double share = rooms.largestShare();
        final boolean isLimited = isPaced && share < 1;
        plan.progressMax = isLimited ? nextProgressMax(share) : 1;
        wasPaced = isLimited;
        plannedNs = input.elapsedNs;
    }

    /**
     * Moves the limit on the progress towards what is due. The measurements jump, and following them directly would cause bursts. So the limit moves
     * at the average speed so far, multiplied by the ratio of the room that should be left to the room that is left. A writer that was delayed
     * makes up for only one unit at once, and for the rest through that ratio.
     */
    private double nextProgressMax(final double share) {
        final double due = share / COMPLETION_TARGET;
        final double credit = (double)limits.unitBytes() / Math.max(1, use.writingBytes);
        final double allowed = wasPaced ? Math.min(plan.progressMax, input.progress + credit) : input.progress;
        final double atAverageSpeed = due * (input.elapsedNs - plannedNs) / Math.max(1, input.elapsedNs);
        final double step = atAverageSpeed * (1 - COMPLETION_TARGET * allowed) / (1 - share);
        return Math.min(1, Math.max(allowed, Math.min(due, allowed + step)));
    }

    private void awaitNextSnapshot() {
        lacksMemory = false;
        plannedNs = 0;
        plan.isBehind = false;
        plan.progressMax = 0;
    }
}
