package io.cairn.snapshot.plan;

import com.sun.management.ThreadMXBean;
import io.cairn.snapshot.plan.DiskBudget.State;
import io.cairn.snapshot.plan.Plan.Action;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.lang.management.ManagementFactory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A state of 300 MiB on a volume of 2 GiB, whose margin is 64 MiB. Nothing is due until a test changes a measurement. */
final class PlannerTest {
    private static final long MIB = 1 << 20;
    private static final long SECOND = 1_000_000_000L;
    private static final long VOLUME = 2048 * MIB;
    private static final long MARGIN = 64 * MIB;
    private static final PlanLimits DEFAULT = limits(FallbackMode.OPTIONAL);
    private static final PlanLimits EXPLICIT_FALLBACK = limits(FallbackMode.MANDATORY);
    private static final PlanLimits NO_FALLBACK = limits(FallbackMode.NONE);

    private final WriteLimit writeLimit = new WriteLimit();
    private Planner planner;
    private Measurements input;
    private DiskUse use;
    private Plan plan;

    PlannerTest() {
        start(DEFAULT);
    }

    private void start(final PlanLimits limits) {
        planner = new Planner(limits, writeLimit);
        input = planner.input;
        use = planner.budget.use;
        plan = planner.plan;
        input.entries = 1;
        input.ageNs = SECOND;
        use.liveBytes = 600 * MIB;
        use.liveStoredBytes = 300 * MIB;
        input.chainBytes = 300 * MIB;
        use.cleaningSpaceBytes = 100 * MIB;
        use.cycleSpaceBytes = 300 * MIB;
        use.usedBytes = 600 * MIB;
        use.freeBytes = VOLUME - use.usedBytes;
        input.isLeading = true;
    }

    private static PlanLimits limits(final FallbackMode fallback) {
        return new PlanLimits(1_000, 4096 * MIB, 400, 64 * MIB, 3600 * SECOND, 4 * SECOND, MIB, fallback, false, 0, 0);
    }

    private static Arguments row(final String name, final Reason reason, final Consumer<Measurements> change) {
        return Arguments.of(name, reason, change);
    }

    static Stream<Arguments> triggers() {
        final Consumer<Measurements> someLog = m -> m.logBytes = MIB;
        final Consumer<Measurements> idle = m -> m.isIdle = true;
        final Consumer<Measurements> longReplay = m -> m.replayNs = 3 * SECOND;
        final Consumer<Measurements> backoff = m -> {
            m.isFailing = true;
            m.isBackingOff = true;
        };
        return Stream.of(
            row("just below the entries", Reason.NONE, m -> m.entries = 999),
            row("entries", Reason.ENTRIES, m -> m.entries = 1_000),
            row("bytes", Reason.BYTES, m -> m.logBytes = 4096 * MIB),
            row("just below the ratio", Reason.NONE, m -> m.logBytes = 1199 * MIB),
            row("ratio", Reason.RATIO, m -> m.logBytes = 1200 * MIB),
            row("ratio below its floor", Reason.NONE, someLog.andThen(m -> m.chainBytes = 1)),
            row("interval", Reason.TIME, m -> m.ageNs = 3600 * SECOND),
            row("request", Reason.ON_DEMAND, m -> m.isRequested = true),
            row("request during a backoff", Reason.ON_DEMAND, backoff.andThen(m -> m.isRequested = true)),
            row("trigger during a backoff", Reason.NONE, backoff.andThen(m -> m.entries = 1_000)),
            row("end of a backoff", Reason.RETRY, m -> m.isFailing = true),
            row("dirty cache", Reason.DIRTY, m -> m.isCacheDirty = true),
            row("replay", Reason.REPLAY, someLog.andThen(longReplay)),
            row("replay of few bytes in many pages", Reason.REPLAY, longReplay.andThen(m -> m.dirtyBytes = MIB)),
            row("replay of few bytes that took long", Reason.REPLAY, longReplay),
            row("replay during the start", Reason.NONE, someLog.andThen(longReplay).andThen(m -> m.isStarting = true)),
            row("half the replay bound", Reason.NONE, someLog.andThen(m -> m.replayNs = 2 * SECOND)),
            row("nearly empty segment", Reason.TERMS, m -> m.hasNearlyEmptySegment = true),
            row("idle", Reason.IDLE, idle.andThen(someLog)),
            row("idle after much work", Reason.IDLE, idle.andThen(m -> m.replayNs = SECOND)),
            row("idle after little work", Reason.NONE, idle.andThen(m -> m.replayNs = SECOND / 2)),
            row("idle after a few entries", Reason.NONE, idle));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("triggers")
    void shouldSnapshotForAReason(final String name, final Reason reason, final Consumer<Measurements> change) {
        change.accept(input);
        assertPlan(reason == Reason.NONE ? Action.NONE : Action.SNAPSHOT, reason);

        input.isWriting = true;
        assertPlan(Action.NONE, Reason.NONE);
        input.isWriting = false;
        input.entries = 0;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldSnapshotAnIdleNodeAfterARangeDelete() {
        input.isIdle = true;
        use.sizeChangeBytes = -150 * MIB;
        assertPlan(Action.SNAPSHOT, Reason.IDLE);
    }

    @Test
    void shouldWriteASmallStateWholeWhenWritesHaveEndedAndChangedMuchOfIt() {
        use.liveBytes = 256 * MIB;
        use.liveStoredBytes = 128 * MIB;
        input.dirtyBytes = 32 * MIB;
        assertFalse(plan().plan.isFullSnapshot);
        input.isClosing = true;
        assertTrue(plan().plan.isFullSnapshot);
        input.dirtyBytes--;
        assertFalse(plan().plan.isFullSnapshot, "too little has changed");
        input.dirtyBytes = use.liveBytes++;
        assertFalse(plan().plan.isFullSnapshot, "too large");
        use.liveBytes--;
        assertFalse(planWithHeadroom(4 * MARGIN).plan.isFullSnapshot, "too little space");
    }

    @Test
    void shouldLetAMemberWithAMandatoryFallbackApplyOnlyWhileItsNextSnapshotFitsUnlessItLeads() {
        start(EXPLICIT_FALLBACK);
        input.entries = 0;
        input.hasPeers = true;
        input.isLeading = false;
        input.isCompactionBlocked = true;
        use.nextDirtyBytes = 10 * MIB;
        use.entryBytes = 8 * MIB;
        use.freeBytes = 18 * MIB;
        assertEquals(8 * MIB, plan().plan.applyBytes);
        use.freeBytes--;
        assertEquals(0, plan().plan.applyBytes);
        input.isLeading = true;
        assertEquals(8 * MIB, plan().plan.applyBytes);
    }

    @Test
    void shouldPassThroughTheStatesAsTheHeadroomFalls() {
        start(NO_FALLBACK);
        input.isWriting = true;
        assertEquals(State.AMPLE, planWithHeadroom(4 * MARGIN).budget.state());
        assertEquals(State.SHORT, planWithHeadroom(4 * MARGIN - 1).budget.state());
        assertEquals(State.TIGHT, planWithHeadroom(2 * MARGIN - 1).budget.state());
        assertEquals(State.EXHAUSTED, planWithHeadroom(MARGIN / 4 - 1).budget.state());
        input.isWriting = false;
        assertEquals(State.FULL, plan().budget.state());
        assertEquals(State.AT_CAPACITY, planWithoutWaste(MARGIN).budget.state());
    }

    @Test
    void shouldSnapshotOnceACopyIsClearlySmallerThanTheLog() {
        start(new PlanLimits(0, 0, 400, 64 * MIB, 0, 0, MIB, FallbackMode.OPTIONAL, true, 0, 0));
        input.logBytes = 404 * MIB;
        assertPlan(Action.NONE, Reason.NONE);
        input.logBytes = 406 * MIB;
        assertPlan(Action.SNAPSHOT, Reason.RATIO);
        use.sizeChangeBytes = use.liveBytes / 2;
        assertPlan(Action.NONE, Reason.NONE);
        use.sizeChangeBytes = 0;
        use.isFallbackDropped = true;
        assertPlan(Action.NONE, Reason.NONE);
        input.logBytes = 451 * MIB;
        assertPlan(Action.SNAPSHOT, Reason.RATIO);
    }

    @Test
    void shouldCleanLinkedFilesOnlyOutOfTheHeadroom() {
        start(NO_FALLBACK);
        use.deadBytes = 200 * MIB;
        use.linkedBytes = MARGIN;
        assertEquals(Action.COMPACT, planWithHeadroom(2 * MARGIN).plan.action);
        assertEquals(MARGIN / 2, plan.cleaningBytes);
        assertEquals(Action.NONE, planWithHeadroom(MARGIN - 1).plan.action);
        assertTrue(plan.cleaningBytes == 0 && plan.isPinnedByLinks);
    }

    @Test
    void shouldTakeTheShareOfSpillFilesFromTheLog() {
        final long leftByLogBytes = planWithHeadroom(8 * MARGIN).plan.logMustLeaveBytes;
        use.spilledBytes = MIB;
        assertEquals(leftByLogBytes + MARGIN, plan().plan.logMustLeaveBytes);
        assertEquals(MARGIN, plan.spillBytes);
    }

    @Test
    void shouldNotSnapshotWhenEveryTriggerIsOff() {
        start(new PlanLimits(0, 0, 0, 0, 0, 0, MIB, FallbackMode.OPTIONAL, true, 0, 0));
        input.entries = 1L << 40;
        input.logBytes = 1L << 40;
        input.ageNs = 1L << 60;
        input.replayNs = 1L << 60;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldGiveUpTheFallbackAndThenSnapshotWhenTheLogIsFull() {
        use.isLogFull = true;
        assertPlan(Action.DROP_FALLBACK, Reason.SPACE);
        use.isFallbackDropped = true;
        assertPlan(Action.SNAPSHOT, Reason.LOG_FULL);
        use.isFreeing = true;
        assertEquals(Action.NONE, plan().plan.action, "what was released may be enough");
    }

    @Test
    void shouldCompactAnIdleNodeOnlyIfThatFreesAsMuchAsTheStateTakes() {
        input.isIdle = true;
        use.wasteBytes = 299 * MIB;
        assertPlan(Action.NONE, Reason.NONE);
        input.isCompacting = true;
        assertPlan(Action.COMPACT, Reason.IDLE);
        input.isCompacting = false;
        use.wasteBytes = 300 * MIB;
        assertPlan(Action.COMPACT, Reason.IDLE);

        input.isClosing = true;
        assertPlan(Action.NONE, Reason.NONE);
        input.isClosing = false;
        input.isCompactionBlocked = true;
        assertPlan(Action.NONE, Reason.NONE);
        input.isCompactionBlocked = false;
        input.isIdle = false;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldTakeTheStepsInOrderAsTheVolumeFills() {
        assertEquals(List.of("snapshot", "drop the fallback", "clean", "wait", "refuse"), stepsOfAFillingVolume());
    }

    @Test
    void shouldNeverGiveUpAnExplicitFallback() {
        start(EXPLICIT_FALLBACK);
        assertEquals(List.of("clean", "snapshot", "wait"), stepsOfAFillingVolume());
        input.isCompacting = false;
        use.wasteBytes = 0;
        assertTrue(isFull(plan()));
    }

    @Test
    void shouldTakeNoSnapshotForAFullLogThatOnlyAnExplicitFallbackKeeps() {
        start(EXPLICIT_FALLBACK);
        use.isLogFull = true;
        input.isCompactionBlocked = true;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldGoOnWithAnInterruptedCompactionThatFitsBesideAnExplicitFallback() {
        start(EXPLICIT_FALLBACK);
        use.wasteBytes = use.liveStoredBytes;
        use.freeBytes = use.cycleSpaceBytes / 2;
        use.usedBytes = VOLUME - use.freeBytes;
        assertEquals(0, plan().plan.cleaningBytes);
        use.cycleSpaceBytesMin = use.freeBytes / 2;
        assertPlan(Action.COMPACT, Reason.SPACE);
    }

    @Test
    void shouldReserveAWholeCycleForAnExplicitFallback() {
        final long headroomBytes = plan().plan.headroomBytes;
        start(NO_FALLBACK);
        assertEquals(headroomBytes, plan().plan.headroomBytes);
        start(EXPLICIT_FALLBACK);
        assertEquals(headroomBytes - use.cycleSpaceBytes + use.cleaningSpaceBytes, plan().plan.headroomBytes);
    }

    /** What is first done at each level, with changes that wait for a snapshot and just after one. */
    private List<String> stepsOfAFillingVolume() {
        final Set<String> steps = new LinkedHashSet<>();
        use.deadBytes = 150 * MIB;
        use.wasteBytes = 600 * MIB;
        for (long headroomBytes = 500 * MIB; headroomBytes >= -2 * MARGIN; headroomBytes -= MIB) {
            for (final boolean hasChanges : new boolean[] {true, false}) {
                input.entries = hasChanges ? 100 : 0;
                input.logBytes = hasChanges ? 40 * MIB : 0;
                input.dirtyBytes = input.logBytes;
                use.nextDirtyBytes = input.logBytes;
                planWithHeadroom(headroomBytes);
                steps.add(plan.action == Action.SNAPSHOT ? "snapshot" : plan.action == Action.COMPACT ? "clean" : "");
                steps.add(plan.action == Action.DROP_FALLBACK ? "drop the fallback" : "");
                steps.add(plan.growthBytes == 0 ? "wait" : "");
                steps.add(isFull(planner) ? "refuse" : "");
                assertEquals(plan.action == Action.NONE ? Reason.NONE : Reason.SPACE, plan.reason);
                assertTrue(plan.action == Action.NONE || planner.budget.state().isShort() && plan.isUnthrottled);
                input.isCompacting |= plan.action == Action.COMPACT;
                use.isFallbackDropped |= plan.action == Action.DROP_FALLBACK;
            }
        }
        steps.remove("");
        return List.copyOf(steps);
    }

    @Test
    void shouldPauseACompactionOnALowVolumeUntilTheFallbackIsDropped() {
        input.isCompacting = true;
        use.isFreeing = true;
        assertEquals(0, planWithHeadroom(0).plan.cleaningBytes);
        use.isFallbackDropped = true;
        assertTrue(planWithHeadroom(0).plan.cleaningBytes > 0);
    }

    @Test
    void shouldKeepTheFallbackWhileItIsNeededOrSpaceIsBeingFreed() {
        assertEquals(Action.DROP_FALLBACK, planWithHeadroom(MARGIN).plan.action);
        use.isFreeing = true;
        assertEquals(Action.NONE, plan().plan.action);
        use.isFreeing = false;
        use.isFallbackNeeded = true;
        assertEquals(Action.NONE, plan().plan.action);
    }

    @Test
    void shouldKeepAFallbackAgainOnlyWithRoomForIt() {
        use.isFallbackDropped = true;
        assertEquals(Action.NONE, planWithHeadroom(1000 * MIB).plan.action);
        use.liveStoredBytes = 50 * MIB;
        assertEquals(Action.KEEP_FALLBACK, plan().plan.action);
    }

    @Test
    void shouldRefuseGrowthOnlyOnceNothingIsReclaimed() {
        start(NO_FALLBACK);
        assertFalse(isFull(planWithHeadroom(MARGIN / 4)));
        assertTrue(isFull(planWithHeadroom(MARGIN / 4 - 1)));
        start(NO_FALLBACK);
        input.isWriting = true;
        assertFalse(isFull(planWithHeadroom(-2 * MARGIN)));
        input.isFailing = true;
        assertTrue(isFull(planWithHeadroom(0)), "a snapshot that keeps failing reclaims nothing");
    }

    @Test
    void shouldRefuseGrowthForAsLongAsTooLittleIsLeftToReclaim() {
        start(NO_FALLBACK);
        final long slackBytes = (VOLUME - 3 * MARGIN) / 9;
        assertFalse(isFull(planWithoutWaste(slackBytes + MIB)));
        assertTrue(isFull(planWithoutWaste(slackBytes - MIB)));
        use.cleaningSpaceBytes = 0;
        assertTrue(isFull(plan()), "the order of the files does not matter");
        use.sizeChangeBytes = -2 * MIB;
        assertFalse(isFull(plan()));
    }

    @Test
    void shouldKeepRoomForTheLargestBatchOfDeletes() {
        start(NO_FALLBACK);
        use.largestDeleteBytes = 5 * MARGIN;
        assertFalse(isFull(planWithoutWaste(9 * MARGIN / 2)));
        assertTrue(isFull(planWithoutWaste(9 * MARGIN / 2 - 1)));
        use.commandBytes = use.largestDeleteBytes;
        assertTrue(plan().plan.deleteBytes >= use.commandBytes && plan.deleteBytes < use.freeBytes - use.cleaningSpaceBytes);
    }

    @Test
    void shouldNeverGiveOutMoreThanTheSpareSpace() {
        start(NO_FALLBACK);
        input.isWriting = true;
        for (long headroomBytes = 500 * MIB; headroomBytes > -MARGIN * 7 / 8; headroomBytes -= MIB) {
            for (final long commandBytes : new long[] {0, MIB, MARGIN, 4 * MARGIN}) {
                use.commandBytes = commandBytes;
                planWithHeadroom(headroomBytes);
                final long logBytes = use.freeBytes - plan.logMustLeaveBytes;
                assertTrue(logBytes >= 0 && logBytes + plan.applyBytes + plan.cleaningBytes <= use.freeBytes, "at " + headroomBytes);
                assertTrue(plan.growthBytes <= Math.max(0, headroomBytes) && plan.growthBytes <= plan.deleteBytes);
            }
        }
    }

    @Test
    void shouldMakeRoomForAWaitingCommandAndRefuseItOnlyIfThatCannotHelp() {
        use.isCommandGrowth = true;
        use.commandBytes = 6 * MARGIN;
        assertTrue(planWithHeadroom(6 * MARGIN).plan.growthBytes >= use.commandBytes);
        assertEquals(Action.DROP_FALLBACK, planWithHeadroom(5 * MARGIN).plan.action);
        use.isFallbackDropped = true;
        use.deadBytes = MARGIN / 4;
        assertPlan(Action.COMPACT, Reason.SPACE);
        assertFalse(plan.refusesCommand);
        use.deadBytes = 0;
        assertTrue(plan().plan.refusesCommand);
        use.deadBytes = MARGIN / 4;
        use.commandBytes = VOLUME;
        assertPlan(Action.NONE, Reason.NONE);
        assertTrue(plan.refusesCommand, "it could never fit");
    }

    @Test
    void shouldNotCleanWhatViewsHoldNorLetDeletesUseTheReserveMeanwhile() {
        start(NO_FALLBACK);
        use.deadBytes = 200 * MIB;
        use.pinnedBytes = 150 * MIB;
        use.commandBytes = MARGIN;
        assertEquals(Action.NONE, planWithHeadroom(-MARGIN / 2).plan.action);
        assertTrue(plan.cleaningBytes == 0 && plan.refusesCommand);
        use.pinnedBytes = 0;
        assertPlan(Action.COMPACT, Reason.SPACE);
        assertFalse(plan.refusesCommand);
    }

    @Test
    void shouldSplitAFileWhoseReserveTakesTheHeadroom() {
        start(NO_FALLBACK);
        use.cleaningSpaceBytes = use.liveStoredBytes;
        assertEquals(Action.COMPACT, planWithHeadroom(0).plan.action);
        input.isCompactionBlocked = true;
        assertPlan(Action.SNAPSHOT, Reason.SPACE);
        assertEquals(Action.NONE, planWithHeadroom(MARGIN).plan.action, "writers bring the next snapshot");
    }

    @Test
    void shouldCopyLessAtATimeAsTheHeadroomShrinks() {
        start(NO_FALLBACK);
        final long roomyBytes = planWithHeadroom(8 * MARGIN).plan.cleaningBytes;
        assertTrue(planWithHeadroom(0).plan.cleaningBytes < roomyBytes / 2);
        assertTrue(plan.cleaningBytes > 0 && plan.cleaningBytes <= plan.logMustLeaveBytes);
    }

    @Test
    void shouldStayFullUntilAQuarterOfTheMarginIsFree() {
        start(NO_FALLBACK);
        planWithHeadroom(0);
        input.isWriting = true;
        assertTrue(isFull(planWithHeadroom(MARGIN / 4 - 1)));
        assertFalse(isFull(planWithHeadroom(MARGIN / 4)));
        assertFalse(isFull(planWithHeadroom(1)));
    }

    @Test
    void shouldLetDeletesIntoAFullVolumeAndReclaimWhatTheyFree() {
        start(NO_FALLBACK);
        use.nextDirtyBytes = MIB;
        assertTrue(isFull(planWithHeadroom(-MIB)));
        assertTrue(plan().plan.deleteBytes > MIB && plan.growthBytes == 0);
        assertTrue(plan.logMustLeaveBytes > use.nextDirtyBytes + use.cleaningSpaceBytes + plan.deleteBytes);

        use.sizeChangeBytes = -20 * MIB;
        assertPlan(Action.SNAPSHOT, Reason.SPACE);
        input.entries = 0;
        use.deadBytes = 10 * MIB;
        assertPlan(Action.COMPACT, Reason.SPACE);
        assertTrue(plan.cleaningBytes > 0 && plan.logMustLeaveBytes >= use.cleaningSpaceBytes);
    }

    @Test
    void shouldLetTheLogTakeTheReserveOnlyWhereNoSnapshotWillMakeRoom() {
        start(NO_FALLBACK);
        use.nextDirtyBytes = 2 * MIB;
        use.overheadBytes = MIB;
        use.freeBytes = 3 * MIB;
        use.isLogFull = true;
        input.isFailing = true;
        input.isBackingOff = true;
        assertTrue(plan().plan.logMustLeaveBytes >= use.cleaningSpaceBytes + 4 * MIB, "the next attempt needs its room");
        use.freeBytes--;
        assertEquals(0, plan().plan.logMustLeaveBytes, "no snapshot fits");

        input.isFailing = false;
        use.freeBytes++;
        assertTrue(plan().plan.logMustLeaveBytes >= use.cleaningSpaceBytes + 4 * MIB, "so does the attempt after a damaged page");
        assertEquals(0, plan.deleteBytes);

        input.isBackingOff = false;
        input.entries = 0;

        assertEquals(3 * MIB, plan().plan.logMustLeaveBytes, "nothing else lets a delete in");
        use.hasUnapplied = true;
        assertTrue(plan().plan.logMustLeaveBytes >= use.cleaningSpaceBytes + 4 * MIB, "what is logged will change pages");
    }

    @Test
    void shouldNotSpendTheReserveOnTinySnapshotsWhileEntriesWaitToBeApplied() {
        start(NO_FALLBACK);
        planWithHeadroom(-MIB);
        use.isLogFull = true;
        assertPlan(Action.SNAPSHOT, Reason.LOG_FULL);
        use.hasUnapplied = true;
        assertPlan(Action.NONE, Reason.NONE);
        input.logBytes = MARGIN / 8;
        assertPlan(Action.SNAPSHOT, Reason.LOG_FULL);
    }

    @Test
    void shouldLetDeletesAndTheApplierUseTheReserveOnlyIfNothingIsReclaimed() {
        start(NO_FALLBACK);
        planWithHeadroom(0);
        use.entryBytes = MARGIN;
        use.commandBytes = MIB;
        assertTrue(planWithHeadroom(-MARGIN).plan.applyBytes >= MARGIN && plan.deleteBytes >= MIB);
        use.isFreeing = true;
        assertEquals(0, plan().plan.applyBytes + plan.deleteBytes);
        use.isFreeing = false;
        input.isFailing = true;
        input.isBackingOff = true;
        input.isFollowing = true;
        assertEquals(0, plan().plan.applyBytes, "a follower waits for an error to pass");
    }

    @Test
    void shouldNotBeginToCleanWithoutTheRoomToFinish() {
        start(NO_FALLBACK);
        use.deadBytes = 200 * MIB;
        assertEquals(Action.COMPACT, planWithHeadroom(-MARGIN + 1).plan.action);
        assertEquals(Action.NONE, planWithHeadroom(-MARGIN).plan.action);
        assertEquals(0, plan.cleaningBytes);
    }

    @Test
    void shouldFollowTheShorterOfTwoVolumes() {
        final long headroomBytes = plan().plan.headroomBytes;
        use.isLogOnOtherVolume = true;
        use.logFreeBytes = VOLUME;
        assertEquals(headroomBytes, plan().plan.headroomBytes);
        assertEquals(0, plan.logMustLeaveBytes, "no snapshot needs the volume of the log");

        use.logFreeBytes = 2 * MARGIN;
        use.logUsedBytes = VOLUME - use.logFreeBytes;
        assertPlan(Action.DROP_FALLBACK, Reason.SPACE);
        assertEquals(MARGIN, plan.headroomBytes);
        assertTrue(plan.cleaningBytes > use.liveStoredBytes, "the snapshots have room");
        use.isFallbackDropped = true;
        input.logBytes = 100 * MIB;
        assertPlan(Action.SNAPSHOT, Reason.SPACE);
        use.logFreeBytes = MARGIN;
        use.logUsedBytes = VOLUME - use.logFreeBytes;
        assertEquals(0, plan().plan.growthBytes);
    }

    @Test
    void shouldAllocateNothing() {
        final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
        long allocated = Long.MAX_VALUE;
        for (int round = 0; round < 20 && allocated > 0; round++) {
            final long before = threads.getCurrentThreadAllocatedBytes();
            for (long headroomBytes = 500 * MIB; headroomBytes > -MARGIN; headroomBytes -= MIB) {
                planWithHeadroom(headroomBytes);
            }
            allocated = threads.getCurrentThreadAllocatedBytes() - before;
        }
        assertEquals(0, allocated);
    }

    private Planner plan() {
        // The plan in which a volume becomes short expects the trailing log to be deleted, and refuses nothing yet.
        planner.plan();
        planner.plan();
        return planner;
    }

    private static boolean isFull(final Planner planned) {
        return planned.budget.state().refusesGrowth();
    }

    @Test
    void shouldEndTheBackoffWhenRoomForTheSnapshotReturns() {
        failSnapshot();
        assertEquals(Action.NONE, actionAt(SECOND / 4, MIB));
        assertEquals(Action.SNAPSHOT, actionAt(SECOND / 2, VOLUME));

        planner.history.onStarted();
        planner.history.onFailed(SECOND);
        assertEquals(Action.NONE, actionAt(2 * SECOND, VOLUME), "this failure had another cause");
        assertEquals(Action.SNAPSHOT, actionAt(3 * SECOND, VOLUME));
    }

    @Test
    void shouldKeepBackingOffWhenOnlyTheFailedSnapshotFilledTheVolume() {
        failSnapshot();
        assertEquals(Action.NONE, actionAt(SECOND / 100, MIB));
        assertEquals(Action.NONE, actionAt(SECOND / 2, VOLUME));
        assertEquals(Action.SNAPSHOT, actionAt(SECOND, VOLUME));
    }

    @Test
    void shouldCleanAFileInOneStepWhenTheOverheadOfASecondDoesNotFit() {
        start(NO_FALLBACK);
        use.cleaningSpaceBytes = 300 * MIB;
        use.overheadBytes = 4 * MIB;
        use.freeBytes = 309 * MIB;
        assertEquals(150 * MIB, plan().plan.cleaningBytes);

        use.freeBytes = 307 * MIB;
        assertEquals(300 * MIB, plan().plan.cleaningBytes);
    }

    @Test
    void shouldStopAFollowerBeforeItLosesTheRoomToClean() {
        start(NO_FALLBACK);
        input.hasPeers = true;
        input.isLeading = false;
        input.isFollowing = true;
        input.entries = 0;
        use.entryBytes = 32 * MIB;
        planWithoutWaste(16 * MIB - MARGIN);
        assertEquals(use.entryBytes, plan().plan.applyBytes);

        planWithoutWaste(4 * MIB - MARGIN);
        assertEquals(0, plan.applyBytes);

        planWithoutWaste(-2 * MARGIN);
        assertEquals(use.entryBytes, plan.applyBytes, "once that room is gone, only deletes can help");
    }

    @Test
    void shouldCompactOnceBeforeAFollowerStops() {
        start(NO_FALLBACK);
        input.isLeading = false;
        input.isFollowing = true;
        input.entries = 0;
        use.overheadBytes = 4 * MIB;
        assertEquals(Action.NONE, planWithoutWaste(14 * MIB - MARGIN).plan.action, "no entry waits");

        use.entryBytes = 32 * MIB;
        assertEquals(Action.NONE, planWithoutWaste(20 * MIB - MARGIN).plan.action);
        assertEquals(Action.COMPACT, planWithoutWaste(14 * MIB - MARGIN).plan.action);
        assertEquals(Action.COMPACT, planWithoutWaste(5 * MIB - MARGIN).plan.action);

        input.isCompactionBlocked = true;
        assertEquals(Action.NONE, plan().plan.action);
        assertEquals(0, plan.applyBytes);
    }

    private void failSnapshot() {
        start(new PlanLimits(0, 0, 0, 0, 0, 0, MIB, FallbackMode.NONE, false, SECOND, 30 * SECOND));
        use.nextDirtyBytes = 10 * MIB;
        planner.history.onStarted();
        planner.history.onFailed(0);
        input.isFailing = true;
    }

    private Action actionAt(final long nowNs, final long freeBytes) {
        use.freeBytes = freeBytes;
        planner.plan(1, 0, nowNs);
        return plan.action;
    }

    private Planner planWithHeadroom(final long headroomBytes) {
        use.freeBytes += headroomBytes - plan().plan.headroomBytes;
        use.usedBytes = VOLUME - use.freeBytes;
        return plan();
    }

    private Planner planWithoutWaste(final long headroomBytes) {
        use.cleaningSpaceBytes = 2 * MARGIN;
        use.freeBytes = use.cleaningSpaceBytes + MARGIN + headroomBytes;
        use.usedBytes = VOLUME - use.freeBytes;
        use.liveStoredBytes = use.usedBytes;
        use.liveBytes = use.usedBytes;
        return plan();
    }

    private void assertPlan(final Action action, final Reason reason) {
        assertEquals(List.of(action, reason), List.of(plan().plan.action, plan.reason));
    }

    @Test
    void shouldNotSlowWritersForTheLogThatGrewWhileAMachineWroteItsFiles() {
        input.logBytes = 100 * MIB;
        input.awaitsMachine = true;
        assertFalse(slowsWritersAt(9 * SECOND));
        input.awaitsMachine = false;
        assertFalse(slowsWritersAt(8 * SECOND));
        assertFalse(slowsWritersAt(SECOND));
        assertTrue(slowsWritersAt(4 * SECOND));
    }

    private boolean slowsWritersAt(final long replayNs) {
        input.replayNs = replayNs;
        input.workNs = replayNs / 2;
        planner.plan();
        return writeLimit.fromNs <= input.workPositionNs;
    }
}
