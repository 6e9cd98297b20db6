package io.cairn.snapshot.plan;

import com.sun.management.ThreadMXBean;
import io.cairn.snapshot.plan.Plan.Action;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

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
    private static final PlanLimits DEFAULT = limits(true, true);
    private static final PlanLimits EXPLICIT_FALLBACK = limits(false, true);
    private static final PlanLimits NO_FALLBACK = limits(false, false);

    private final Measurements now = new Measurements();
    private final Plan plan = new Plan();
    private PlanLimits limits = DEFAULT;

    PlannerTest() {
        now.entries = 1;
        now.ageNs = SECOND;
        now.liveBytes = 600 * MIB;
        now.liveStoredBytes = 300 * MIB;
        now.chainBytes = 300 * MIB;
        now.cleaningSpaceBytes = 100 * MIB;
        now.cycleSpaceBytes = 300 * MIB;
        now.usedBytes = 600 * MIB;
        now.freeBytes = VOLUME - now.usedBytes;
        now.isLeading = true;
        now.wasShortOfSpace = true;
    }

    private static PlanLimits limits(final boolean mayDropFallback, final boolean hasFallback) {
        return new PlanLimits(1_000, 4096 * MIB, 400, 64 * MIB, 3600 * SECOND, 4 * SECOND, MIB, mayDropFallback, hasFallback);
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
            row("replay of next to nothing", Reason.NONE, longReplay),
            row("replay during the start", Reason.NONE, someLog.andThen(longReplay).andThen(m -> m.isStarting = true)),
            row("half the replay bound", Reason.NONE, someLog.andThen(m -> m.replayNs = 2 * SECOND)),
            row("nearly empty segment", Reason.TERMS, m -> m.hasNearlyEmptySegment = true),
            row("idle", Reason.IDLE, idle.andThen(someLog)),
            row("idle after a few entries", Reason.NONE, idle),
            row("idle after a range delete", Reason.IDLE, idle.andThen(m -> m.shrunkBytes = 150 * MIB)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("triggers")
    void shouldSnapshotForAReason(final String name, final Reason reason, final Consumer<Measurements> change) {
        change.accept(now);
        assertPlan(reason == Reason.NONE ? Action.NONE : Action.SNAPSHOT, reason);

        now.isWriting = true;
        assertPlan(Action.NONE, Reason.NONE);
        now.isWriting = false;
        now.entries = 0;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldNotSnapshotWhenEveryTriggerIsOff() {
        limits = new PlanLimits(0, 0, 0, 0, 0, 0, MIB, true, true);
        now.entries = 1L << 40;
        now.logBytes = 1L << 40;
        now.ageNs = 1L << 60;
        now.replayNs = 1L << 60;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldGiveUpTheFallbackAndThenSnapshotWhenTheLogIsFull() {
        now.isLogFull = true;
        assertPlan(Action.DROP_FALLBACK, Reason.SPACE);
        now.isFallbackDropped = true;
        assertPlan(Action.SNAPSHOT, Reason.LOG_FULL);
        now.isFreeing = true;
        assertEquals(Action.NONE, plan().action, "what was released may be enough");
    }

    @Test
    void shouldCompactAnIdleNodeOnlyIfThatFreesAsMuchAsTheStateTakes() {
        now.isIdle = true;
        now.wasteBytes = 299 * MIB;
        assertPlan(Action.NONE, Reason.NONE);
        now.isCompacting = true;
        assertPlan(Action.COMPACT, Reason.IDLE);
        now.isCompacting = false;
        now.wasteBytes = 300 * MIB;
        assertPlan(Action.COMPACT, Reason.IDLE);

        now.isClosing = true;
        assertPlan(Action.NONE, Reason.NONE);
        now.isClosing = false;
        now.isCompactionBlocked = true;
        assertPlan(Action.NONE, Reason.NONE);
        now.isCompactionBlocked = false;
        now.isIdle = false;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldTakeTheStepsInOrderAsTheVolumeFills() {
        assertEquals(List.of("snapshot", "drop the fallback", "clean", "wait", "refuse"), stepsOfAFillingVolume());
    }

    @Test
    void shouldNeverGiveUpAnExplicitFallback() {
        limits = EXPLICIT_FALLBACK;
        assertEquals(List.of("clean", "snapshot", "wait"), stepsOfAFillingVolume());
        now.isCompacting = false;
        now.wasteBytes = 0;
        assertTrue(plan().isFull);
    }

    @Test
    void shouldTakeNoSnapshotForAFullLogThatOnlyAnExplicitFallbackKeeps() {
        limits = EXPLICIT_FALLBACK;
        now.isLogFull = true;
        now.isCompactionBlocked = true;
        assertPlan(Action.NONE, Reason.NONE);
    }

    @Test
    void shouldGoOnWithAnInterruptedCompactionThatFitsBesideAnExplicitFallback() {
        limits = EXPLICIT_FALLBACK;
        now.wasteBytes = now.liveStoredBytes;
        now.freeBytes = now.cycleSpaceBytes / 2;
        now.usedBytes = VOLUME - now.freeBytes;
        assertEquals(0, plan().cleaningBytesMax);
        now.cycleSpaceBytesMin = now.freeBytes / 2;
        assertPlan(Action.COMPACT, Reason.SPACE);
    }

    @Test
    void shouldReserveAWholeCycleForAnExplicitFallback() {
        final long headroomBytes = plan().headroomBytes;
        limits = NO_FALLBACK;
        assertEquals(headroomBytes, plan().headroomBytes);
        limits = EXPLICIT_FALLBACK;
        assertEquals(headroomBytes - now.cycleSpaceBytes + now.cleaningSpaceBytes, plan().headroomBytes);
    }

    /** What is first done at each level, with changes that wait for a snapshot and just after one. */
    private List<String> stepsOfAFillingVolume() {
        final Set<String> steps = new LinkedHashSet<>();
        now.deadBytes = 150 * MIB;
        now.wasteBytes = 600 * MIB;
        for (long headroomBytes = 500 * MIB; headroomBytes >= -2 * MARGIN; headroomBytes -= MIB) {
            for (final boolean hasChanges : new boolean[] {true, false}) {
                now.entries = hasChanges ? 100 : 0;
                now.logBytes = hasChanges ? 40 * MIB : 0;
                now.dirtyBytes = now.logBytes;
                now.nextDirtyBytes = now.logBytes;
                planWithHeadroom(headroomBytes);
                steps.add(plan.action == Action.SNAPSHOT ? "snapshot" : plan.action == Action.COMPACT ? "clean" : "");
                steps.add(plan.action == Action.DROP_FALLBACK ? "drop the fallback" : "");
                steps.add(plan.growthGrantBytes == 0 ? "wait" : "");
                steps.add(plan.isFull ? "refuse" : "");
                assertEquals(plan.action == Action.NONE ? Reason.NONE : Reason.SPACE, plan.reason);
                assertTrue(plan.action == Action.NONE || plan.isShortOfSpace && plan.isUnthrottled);
                now.isCompacting |= plan.action == Action.COMPACT;
                now.isFallbackDropped |= plan.action == Action.DROP_FALLBACK;
            }
        }
        steps.remove("");
        return List.copyOf(steps);
    }

    @Test
    void shouldKeepTheFallbackWhileItIsNeededOrSpaceIsBeingFreed() {
        assertEquals(Action.DROP_FALLBACK, planWithHeadroom(MARGIN).action);
        now.isFreeing = true;
        assertEquals(Action.NONE, plan().action);
        now.isFreeing = false;
        now.isFallbackNeeded = true;
        assertEquals(Action.NONE, plan().action);
    }

    @Test
    void shouldKeepAFallbackAgainOnlyWithRoomForIt() {
        now.isFallbackDropped = true;
        assertEquals(Action.NONE, planWithHeadroom(1000 * MIB).action);
        now.liveStoredBytes = 50 * MIB;
        assertEquals(Action.KEEP_FALLBACK, plan().action);
    }

    @Test
    void shouldRefuseGrowthOnlyOnceNothingIsReclaimed() {
        limits = NO_FALLBACK;
        assertFalse(planWithHeadroom(MARGIN / 4).isFull);
        assertTrue(planWithHeadroom(MARGIN / 4 - 1).isFull);
        now.isWriting = true;
        assertFalse(planWithHeadroom(-2 * MARGIN).isFull);
        now.isFailing = true;
        assertTrue(planWithHeadroom(0).isFull, "a snapshot that keeps failing reclaims nothing");
    }

    @Test
    void shouldRefuseGrowthForAsLongAsTooLittleIsLeftToReclaim() {
        final long slackBytes = (VOLUME - 3 * MARGIN) / 9;
        assertFalse(planWithoutWaste(slackBytes + MIB).isFull);
        now.isFull = planWithoutWaste(slackBytes - MIB).isFull;
        assertTrue(now.isFull);
        now.cleaningSpaceBytes = 0;
        assertTrue(plan().isFull, "the order of the files does not matter");
        now.shrunkBytes = 2 * MIB;
        assertFalse(plan().isFull);
    }

    @Test
    void shouldKeepRoomForTheLargestBatchOfDeletes() {
        now.largestDeleteBytes = 5 * MARGIN;
        assertFalse(planWithoutWaste(9 * MARGIN / 2).isFull);
        now.isFull = planWithoutWaste(9 * MARGIN / 2 - 1).isFull;
        assertTrue(now.isFull);
        now.commandBytes = now.largestDeleteBytes;
        assertTrue(plan().deleteGrantBytes >= now.commandBytes && plan.deleteGrantBytes < now.freeBytes - now.cleaningSpaceBytes);
    }

    @Test
    void shouldNeverGiveOutMoreThanTheSpareSpace() {
        limits = NO_FALLBACK;
        now.isWriting = true;
        for (long headroomBytes = 500 * MIB; headroomBytes > -MARGIN * 7 / 8; headroomBytes -= MIB) {
            for (final long commandBytes : new long[] {0, MIB, MARGIN, 4 * MARGIN}) {
                now.commandBytes = commandBytes;
                planWithHeadroom(headroomBytes);
                final long logBytes = now.freeBytes - plan.reservedBytes;
                assertTrue(logBytes >= 0 && logBytes + plan.applyGrantBytes + plan.cleaningBytesMax <= now.freeBytes, "at " + headroomBytes);
                assertTrue(plan.growthGrantBytes <= Math.max(0, headroomBytes) && plan.growthGrantBytes <= plan.deleteGrantBytes);
            }
        }
    }

    @Test
    void shouldMakeRoomForAWaitingCommandAndRefuseItOnlyIfThatCannotHelp() {
        now.isCommandGrowth = true;
        now.commandBytes = 6 * MARGIN;
        assertTrue(planWithHeadroom(6 * MARGIN).growthGrantBytes >= now.commandBytes);
        assertEquals(Action.DROP_FALLBACK, planWithHeadroom(5 * MARGIN).action);
        now.isFallbackDropped = true;
        now.deadBytes = MARGIN / 4;
        assertPlan(Action.COMPACT, Reason.SPACE);
        assertFalse(plan.refusesCommand);
        now.deadBytes = 0;
        assertTrue(plan().refusesCommand);
        now.deadBytes = MARGIN / 4;
        now.commandBytes = VOLUME;
        assertPlan(Action.NONE, Reason.NONE);
        assertTrue(plan.refusesCommand, "it could never fit");
    }

    @Test
    void shouldNotCleanWhatViewsHoldNorLetDeletesUseTheReserveMeanwhile() {
        limits = NO_FALLBACK;
        now.deadBytes = 200 * MIB;
        now.pinnedBytes = 150 * MIB;
        now.commandBytes = MARGIN;
        assertEquals(Action.NONE, planWithHeadroom(-MARGIN / 2).action);
        assertTrue(plan.cleaningBytesMax == 0 && plan.refusesCommand);
        now.pinnedBytes = 0;
        assertPlan(Action.COMPACT, Reason.SPACE);
        assertFalse(plan.refusesCommand);
    }

    @Test
    void shouldSplitAFileWhoseReserveTakesTheHeadroom() {
        limits = NO_FALLBACK;
        now.cleaningSpaceBytes = now.liveStoredBytes;
        assertEquals(Action.COMPACT, planWithHeadroom(0).action);
    }

    @Test
    void shouldCopyLessAtATimeAsTheHeadroomShrinks() {
        limits = NO_FALLBACK;
        final long roomyBytes = planWithHeadroom(8 * MARGIN).cleaningBytesMax;
        assertTrue(planWithHeadroom(0).cleaningBytesMax < roomyBytes / 2);
        assertTrue(plan.cleaningBytesMax > 0 && plan.cleaningBytesMax <= plan.reservedBytes);
    }

    @Test
    void shouldStayFullUntilAQuarterOfTheMarginIsFree() {
        limits = NO_FALLBACK;
        now.isFull = true;
        now.isWriting = true;
        assertTrue(planWithHeadroom(MARGIN / 4 - 1).isFull);
        assertFalse(planWithHeadroom(MARGIN / 4).isFull);
        now.isFull = false;
        assertFalse(planWithHeadroom(1).isFull);
    }

    @Test
    void shouldLetDeletesIntoAFullVolumeAndReclaimWhatTheyFree() {
        limits = NO_FALLBACK;
        now.nextDirtyBytes = MIB;
        now.isFull = planWithHeadroom(-MIB).isFull;
        assertTrue(now.isFull && plan().deleteGrantBytes > MIB && plan.growthGrantBytes == 0);
        assertTrue(plan.reservedBytes > now.nextDirtyBytes + now.cleaningSpaceBytes + plan.deleteGrantBytes);

        now.shrunkBytes = 20 * MIB;
        assertPlan(Action.SNAPSHOT, Reason.SPACE);
        now.entries = 0;
        now.deadBytes = 10 * MIB;
        assertPlan(Action.COMPACT, Reason.SPACE);
        assertTrue(plan.cleaningBytesMax > 0 && plan.reservedBytes >= now.cleaningSpaceBytes);
    }

    @Test
    void shouldLetTheLogTakeTheReserveOnlyWhereNoSnapshotWillMakeRoom() {
        limits = NO_FALLBACK;
        now.nextDirtyBytes = 2 * MIB;
        now.overheadBytes = MIB;
        now.freeBytes = 3 * MIB;
        now.isLogFull = true;
        now.isFailing = true;
        now.isBackingOff = true;
        assertTrue(plan().reservedBytes >= now.cleaningSpaceBytes + 4 * MIB, "the next attempt needs its room");
        now.freeBytes--;
        assertEquals(0, plan().reservedBytes, "no snapshot fits");

        now.isFailing = false;
        now.entries = 0;
        assertEquals(3 * MIB, plan().reservedBytes, "nothing else lets a delete in");
        now.hasUnapplied = true;
        assertTrue(plan().reservedBytes >= now.cleaningSpaceBytes + 4 * MIB, "what is logged will change pages");
    }

    @Test
    void shouldNotSpendTheReserveOnTinySnapshotsWhileEntriesWaitToBeApplied() {
        limits = NO_FALLBACK;
        planWithHeadroom(-MIB);
        now.isLogFull = true;
        assertPlan(Action.SNAPSHOT, Reason.LOG_FULL);
        now.hasUnapplied = true;
        assertPlan(Action.NONE, Reason.NONE);
        now.logBytes = MARGIN / 8;
        assertPlan(Action.SNAPSHOT, Reason.LOG_FULL);
    }

    @Test
    void shouldLetDeletesAndTheApplierUseTheReserveOnlyIfNothingIsReclaimed() {
        limits = NO_FALLBACK;
        now.isFull = true;
        now.entryBytes = MARGIN;
        now.commandBytes = MIB;
        assertTrue(planWithHeadroom(-MARGIN).applyGrantBytes >= MARGIN && plan.deleteGrantBytes >= MIB);
        now.isFreeing = true;
        assertEquals(0, plan().applyGrantBytes + plan.deleteGrantBytes);
        now.isFreeing = false;
        now.isFailing = true;
        now.isBackingOff = true;
        now.isFollowing = true;
        assertEquals(0, plan().applyGrantBytes, "a follower waits for an error to pass");
    }

    @Test
    void shouldNotBeginToCleanWithoutTheRoomToFinish() {
        limits = NO_FALLBACK;
        now.deadBytes = 200 * MIB;
        assertEquals(Action.COMPACT, planWithHeadroom(-MARGIN + 1).action);
        assertEquals(Action.NONE, planWithHeadroom(-MARGIN).action);
        assertEquals(0, plan.cleaningBytesMax);
    }

    @Test
    void shouldFollowTheShorterOfTwoVolumes() {
        final long headroomBytes = plan().headroomBytes;
        now.isLogOnOtherVolume = true;
        now.logFreeBytes = VOLUME;
        assertEquals(headroomBytes, plan().headroomBytes);
        assertEquals(0, plan.reservedBytes, "no snapshot needs the volume of the log");

        now.logFreeBytes = 2 * MARGIN;
        now.logUsedBytes = VOLUME - now.logFreeBytes;
        assertPlan(Action.DROP_FALLBACK, Reason.SPACE);
        assertEquals(MARGIN, plan.headroomBytes);
        assertTrue(plan.cleaningBytesMax > now.liveStoredBytes, "the snapshots have room");
        now.isFallbackDropped = true;
        now.logBytes = 100 * MIB;
        assertPlan(Action.SNAPSHOT, Reason.SPACE);
        now.logFreeBytes = MARGIN;
        now.logUsedBytes = VOLUME - now.logFreeBytes;
        assertEquals(0, plan().growthGrantBytes);
    }

    @Test
    void shouldSlowWritersSoThatTheReplayBoundHolds() {
        now.logBytes = 20 * MIB;
        now.replayNs = 2 * SECOND;
        assertEquals(14 * MIB, plan().throttleAfterBytes, 1);
        assertEquals(18 * MIB, plan.throttleUntilBytes, 1);

        now.logBytes = 50 * MIB;
        now.replayNs = 5 * SECOND;
        assertEquals(0, plan().throttleAfterBytes);
        assertEquals(0, plan.throttleUntilBytes);
        assertTrue(plan.allowanceBytesMin > 0, "writers never stop entirely");
    }

    @ParameterizedTest
    @ValueSource(strings = {"following", "failing", "starting", "closing"})
    void shouldNotSlowWritersForTheReplayWhereThatCannotHelp(final String condition) {
        now.logBytes = 50 * MIB;
        now.replayNs = 5 * SECOND;
        now.isLeading = !condition.equals("following");
        now.isFailing = condition.equals("failing");
        now.isStarting = condition.equals("starting");
        now.isClosing = condition.equals("closing");
        assertTrue(plan().throttleAfterBytes > 100 * MIB);
    }

    @Test
    void shouldSpreadWhatIsAllowedOverTheRestOfTheSnapshot() {
        now.durationNs = 5 * SECOND;
        assertEquals(5 * SECOND, plan().horizonNs, SECOND / 10.0);
        now.isWriting = true;
        now.progress = 0.75;
        now.writingNs = 3 * SECOND;
        assertEquals(SECOND, plan().horizonNs, SECOND / 10.0);
    }

    @Test
    void shouldLiftTheRateOfASnapshotThatIsLate() {
        now.isWriting = true;
        now.progress = 0.5;
        now.nextLogBytes = 2 * MIB;
        now.nextReplayNs = SECOND / 4;
        now.replayNs = 2 * SECOND + now.nextReplayNs;
        assertFalse(plan().isUnthrottled);
        now.nextReplayNs = SECOND;
        now.replayNs = 2 * SECOND + now.nextReplayNs;
        assertTrue(plan().isUnthrottled);
        now.nextReplayNs = 0;
        now.hasTooManyCopies = true;
        assertTrue(plan().isUnthrottled);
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

    private Plan plan() {
        Planner.plan(limits, now, plan);
        return plan;
    }

    private Plan planWithHeadroom(final long headroomBytes) {
        now.freeBytes += headroomBytes - plan().headroomBytes;
        now.usedBytes = VOLUME - now.freeBytes;
        return plan();
    }

    private Plan planWithoutWaste(final long headroomBytes) {
        limits = NO_FALLBACK;
        now.cleaningSpaceBytes = 2 * MARGIN;
        now.freeBytes = now.cleaningSpaceBytes + MARGIN + headroomBytes;
        now.usedBytes = VOLUME - now.freeBytes;
        now.liveStoredBytes = now.usedBytes;
        now.liveBytes = now.usedBytes;
        return plan();
    }

    private void assertPlan(final Action action, final Reason reason) {
        assertEquals(List.of(action, reason), List.of(plan().action, plan.reason));
    }
}
