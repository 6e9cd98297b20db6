package io.cairn.snapshot.plan;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.function.Consumer;

import static io.cairn.snapshot.plan.ModelNode.MIB;
import static io.cairn.snapshot.plan.ModelNode.REPLAY_LIMIT_NS;
import static io.cairn.snapshot.plan.ModelNode.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Runs the same loads on two {@link ModelNode}s: one with the planner's pace, and one whose snapshots never wait. */
final class SnapshotPaceTest {
    private static final long RUN_NS = 100 * SECOND;

    private final ModelNode paced = new ModelNode(false);
    private final ModelNode eager = new ModelNode(true);
    private long midSnapshotNs;

    @ParameterizedTest
    @CsvSource({"125, 0", "400, 0", "125, 0.02"})
    void shouldSpreadASnapshotAndItsRemovalsUnderASteadyLoad(final int diskMib, final double pauseChance) {
        runBoth(node -> {
            node.diskBytesPerSecond = diskMib * MIB;
            node.pauseChance = pauseChance;
            node.runFor(RUN_NS);
        });

        assertLimitsHold(0);
        check(paced.replayNsMax < 0.83 * REPLAY_LIMIT_NS, "a snapshot ends well before writers are slowed");
        check(paced.writtenPerSecondMax <= 0.6 * eager.writtenPerSecondMax, "the busiest second");
        check(paced.freedPerSecondMax <= 100 * MIB, "the most freed in a second");
        check(paced.usedBytesMax <= 1.15 * eager.usedBytesMax, "peak disk");
    }

    @ParameterizedTest
    @CsvSource({
        "125, 5000, 0.5, 0", "400, 20000, 0.5, 0", "125, 5000, 0.2, 0", "400, 20000, 0.2, 0",
        "125, 20000, 0.5, 250", "250, 20000, 0.5, 250", "125, 10000, 0.2, 550"})
    void shouldCatchUpWhenTheLoadJumpsTenfoldInMidSnapshot(
        final int diskMib, final int putsPerSecond, final double progress, final long extraStallMs) {
        runBoth(node -> {
            node.diskBytesPerSecond = diskMib * MIB;
            node.putsPerSecond = putsPerSecond;
            runToProgress(node, progress);
            node.putsPerSecond *= 10;
            node.runFor(RUN_NS / 2);
        });

        // Where the disk cannot keep up anyway, the snapshot that the jump falls into has less of its room left.
        assertEquals(extraStallMs > 0, eager.stalledNs > 0);
        assertLimitsHold(extraStallMs * 1_000_000);
    }

    @Test
    void shouldStartAtFullSpeedAfterASnapshotThatEndedLate() {
        paced.diskBytesPerSecond = 125 * MIB;
        paced.putsPerSecond = 100_000;
        paced.runFor(RUN_NS / 4);
        runToStart(paced);
        paced.tick();
        assertTrue(paced.planner.plan.isUnthrottled);

        paced.putsPerSecond = 10_000;
        runToStart(paced);
        paced.runFor(SECOND / 2);
        assertFalse(paced.planner.plan.isUnthrottled);
        assertTrue(paced.progress() < 0.1, "a lighter load is paced again");
    }

    @ParameterizedTest
    @CsvSource({"0, 11", "10, 60"})
    void shouldEndInBoundedTimeWhenWritesStopOrTrickle(final int putsPerSecond, final int secondsMax) {
        runBoth(node -> {
            node.putsPerSecond = 2_000;
            runToMidSnapshot(node);
            node.putsPerSecond = putsPerSecond;
            node.runFor((secondsMax + 2) * SECOND);
        });

        assertTrue(paced.snapshots > 0);
        assertFalse(paced.isWriting());
        assertLimitsHold(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {5_000, 20_000, 40_000})
    void shouldFollowTheDirtyPagesOfASmallCache(final int putsPerSecond) {
        runBoth(node -> {
            node.cacheBytes = 256 * MIB;
            node.diskBytesPerSecond = 125 * MIB;
            node.putsPerSecond = putsPerSecond;
            node.runFor(RUN_NS);
        });

        assertLimitsHold(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_100, 1_600, 2_100, 2_200})
    void shouldHurryOnANearlyFullDisk(final int volumeMib) {
        runBoth(node -> {
            node.volumeBytes = volumeMib * MIB;
            node.runFor(RUN_NS);
        });

        assertLimitsHold(0);
        check(paced.usedBytesMax <= 1.05 * eager.usedBytesMax, "peak disk");
        check(eager.wasShort || !paced.wasShort, "the pace does not make the volume short");
    }

    @Test
    void shouldKeepUpWithTheNewLogWhenTheLoadOnFewPagesJumps() {
        final long entries = 100_000;
        final ModelNode node = new ModelNode(false, entries, 4096 * MIB, 0);
        node.hotBytes = 20 * MIB;
        node.putsPerSecond = 1_000;
        runToStart(node);
        final double triggerBytes = node.logBytesMax;

        node.putsPerSecond = 50_000;
        node.runFor(RUN_NS / 2);

        assertTrue(node.logBytesMax < 2 * triggerBytes, node::toString);
    }

    /** At its rate, a snapshot would take four seconds, in which the log grows by 160 MiB. */
    @Test
    void shouldExceedTheRateToEndBeforeTheLogTriggersTheNextSnapshot() {
        final long triggerBytes = 100 * MIB;
        final ModelNode node = new ModelNode(false, 0, triggerBytes, 0);
        node.planner.input.exceedsRateForMemory = false;
        node.putsPerSecond = 100_000;

        node.runFor(RUN_NS / 2);

        assertTrue(node.logBytesMax < 2.1 * triggerBytes, () -> node.logBytesMax / MIB + " MiB");
    }

    @Test
    void shouldBoundTheOldVersionsWhenNoOtherRoomIsUsed() {
        final ModelNode node = new ModelNode(false, 0, 0, 0);
        node.planner.input.exceedsRateForMemory = false;
        node.putsPerSecond = 10_000;

        node.runFor(4 * RUN_NS);

        assertTrue(node.snapshots > 1 && node.oldVersionBytesMax < 0.4 * ModelNode.STATE_BYTES, node::toString);
    }

    /** One large commit takes the estimate of the replay beyond a share of its limit, and then the log no longer grows. */
    @ParameterizedTest
    @CsvSource({"0.84, false", "0.9, true"})
    void shouldExceedTheRateForAStillLogOnlyIfWritersAreSlowed(final double replayFraction, final boolean exceedsRate) {
        runToStart(paced);
        paced.tick();
        paced.planner.input.replayNs = (long)(replayFraction * REPLAY_LIMIT_NS);

        paced.planner.plan();

        assertEquals(exceedsRate, paced.writeLimit.fromNs <= paced.planner.input.workPositionNs);
        assertEquals(exceedsRate, paced.planner.plan.isUnthrottled);
    }

    @ParameterizedTest
    @ValueSource(ints = {20_000, 60_000})
    void shouldHoldTheReplayLimitOfAFollowerWithoutSlowingIt(final int putsPerSecond) {
        runBoth(node -> {
            node.isLeading = false;
            node.diskBytesPerSecond = 125 * MIB;
            node.putsPerSecond = putsPerSecond;
            node.runFor(RUN_NS);
        });

        assertLimitsHold(0);
        assertEquals(0, paced.stalledNs);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void shouldHoldTheLimitsOfASlowCustomMachine(final int secondsForOwnFiles) {
        runBoth(node -> {
            node.applyNs = 100_000;
            node.putsPerSecond = 2_000;
            node.machineNs = secondsForOwnFiles * SECOND;
            node.runFor(RUN_NS);
        });

        assertLimitsHold(0);
    }

    @Test
    void shouldKeepAnExplicitRateWhateverTheOldVersionsTake() {
        final Measurements input = paced.planner.input;
        runToStart(paced);
        paced.tick();
        input.oldVersionBytes = 200 * MIB;
        input.exceedsRateForMemory = false;
        paced.planner.plan();
        assertFalse(paced.planner.plan.isUnthrottled);
        assertEquals(1, paced.planner.plan.progressMax, "it goes as fast as the rate allows");

        input.exceedsRateForMemory = true;
        paced.planner.plan();
        assertTrue(paced.planner.plan.isUnthrottled);
    }

    @Test
    void shouldNotMakeUpForADelayInOneBurst() {
        runToStart(paced);
        final double diskBytesPerSecond = paced.diskBytesPerSecond;
        paced.diskBytesPerSecond = 9 * MIB;
        paced.runFor(SECOND);
        paced.diskBytesPerSecond = diskBytesPerSecond;

        runToStart(paced);

        check(paced.writtenPerSecondMax < 65 * MIB, "the busiest second");
        assertEquals(0, paced.stalledNs);
    }

    @Test
    void shouldStopPausingForFsyncsLongBeforeItIsLate() {
        final Measurements input = paced.planner.input;
        runToMidSnapshot(paced);
        input.progress += 0.1;
        paced.planner.plan();
        assertFalse(paced.planner.plan.isBehind);

        input.progress -= 0.15;
        paced.planner.plan();

        assertTrue(paced.planner.plan.isBehind);
        assertFalse(paced.planner.plan.isUnthrottled);
        assertTrue(paced.planner.plan.progressMax < 0.6, "the pace still limits it");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotPaceAnAwaitedSnapshotNorItsRemovals(final boolean isNextRequested) {
        runToMidSnapshot(paced);
        assertTrue(paced.planner.plan.progressMax < 0.6 && paced.planner.plan.freeWithinNs > 0);

        paced.planner.input.isAwaited = !isNextRequested;
        paced.planner.input.isRequested = isNextRequested;
        paced.planner.input.oldVersionBytes = 0;
        paced.planner.plan();

        assertEquals(1, paced.planner.plan.progressMax);
        assertEquals(0, paced.planner.plan.freeWithinNs);
        assertFalse(paced.planner.plan.isUnthrottled, "snapshot.rate still applies");
    }

    @Test
    void shouldLiftTheRateOfAnAwaitedSnapshotThatUsesARoomOfMemory() {
        final Measurements input = paced.planner.input;
        runToMidSnapshot(paced);
        input.isAwaited = true;
        input.unevictableFraction = 0.38;
        paced.planner.plan();
        assertTrue(paced.planner.plan.isUnthrottled);

        input.unevictableFraction = 0.25;
        input.oldVersionBytes = 0;
        paced.planner.plan();
        assertTrue(paced.planner.plan.isUnthrottled, "slowing it again would only cause more copies");
    }

    private void runBoth(final Consumer<ModelNode> load) {
        load.accept(paced);
        load.accept(eager);
    }

    private static void runToStart(final ModelNode node) {
        while (node.isWriting()) {
            node.tick();
        }
        while (!node.isWriting()) {
            node.tick();
        }
    }

    private void runToMidSnapshot(final ModelNode node) {
        runToProgress(node, 0.5);
    }

    /** The paced node must be run first. The other one is then run up to the same time. */
    private void runToProgress(final ModelNode node, final double progress) {
        while (node == paced ? node.progress() < progress : node.nowNs < midSnapshotNs) {
            node.tick();
        }
        midSnapshotNs = node.nowNs;
    }

    private void assertLimitsHold(final long extraStallNs) {
        check(paced.snapshots > 0 && paced.replayNsMax <= REPLAY_LIMIT_NS, "the replay time");
        check(paced.unevictableBytesMax <= 0.75 * paced.cacheBytes, "the cache");
        check(paced.unevictableBytesMax <= Math.max(paced.cacheBytes / 2, 1.02 * eager.unevictableBytesMax), "the cache beyond its half");
        check(paced.oldVersionBytesMax <= Math.max(ModelNode.STATE_BYTES * 0.4, 1.02 * eager.oldVersionBytesMax), "old page versions");
        check(paced.usedBytesMax < paced.volumeBytes, "the volume");
        check(paced.stalledNs <= 1.001 * eager.stalledNs + extraStallNs, "the time for which writers were slowed");
        check(paced.writtenBytes <= 1.05 * eager.writtenBytes, "the bytes written");
    }

    private void check(final boolean condition, final String what) {
        assertTrue(condition, () -> what + "\npaced: " + paced + "\neager: " + eager);
    }
}
