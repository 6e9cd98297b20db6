package io.cairn.snapshot.plan;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** How a leader with plenty of space paces its writers, to keep the replay within four seconds. */
final class PlannerPacingTest {
    private static final long MIB = 1 << 20;
    private static final long SECOND = 1_000_000_000L;

    private final WriteLimit writeLimit = new WriteLimit();
    private final Planner planner =
        new Planner(new PlanLimits(1_000, 4096 * MIB, 400, 64 * MIB, 3600 * SECOND, 4 * SECOND, MIB, FallbackMode.NONE, false, 0, 0), writeLimit);
    private final Measurements input = planner.input;

    PlannerPacingTest() {
        input.entries = 1;
        input.workNs = SECOND;
        input.ageNs = SECOND;
        input.chainBytes = 300 * MIB;
        input.isLeading = true;
        planner.budget.use.freeBytes = 2048 * MIB;
    }

    @Test
    void shouldSlowWritersSoThatTheReplayBoundHolds() {
        input.replayNs = 2 * SECOND;
        assertEquals(0.7 * SECOND, plannedLimit().fromNs, 1);
        assertEquals(0.9 * SECOND, writeLimit.untilNs, 1);

        input.replayNs = 5 * SECOND;
        assertEquals(0, plannedLimit().fromNs);
        assertEquals(0, writeLimit.untilNs);
        assertTrue(writeLimit.allowanceNsMin > 0, "writers never stop entirely");
    }

    @Test
    void shouldTakeASnapshotButNotSlowWritersWhenTheProcessMayHavePaused() {
        input.replayNs = 60 * SECOND;
        input.pausedNs = 58 * SECOND;
        assertEquals(0.7 * SECOND, plannedLimit().fromNs, 1);
        assertEquals(Reason.REPLAY, planner.plan.reason);
    }

    @Test
    void shouldNeitherSnapshotNorSlowWritersWhenTheLimitIsBelowTheCostOfASnapshot() {
        final Planner strict = new Planner(new PlanLimits(0, 0, 0, 0, 0, SECOND / 100, 4 * MIB, FallbackMode.NONE, false, 0, 0), writeLimit);
        strict.budget.use.freeBytes = 2048 * MIB;
        strict.input.entries = 1;
        strict.input.isLeading = true;
        strict.input.workNs = SECOND / 20;
        strict.input.replayNs = SECOND / 10;
        strict.plan();
        assertEquals(Reason.NONE, strict.plan.reason);
        assertTrue(writeLimit.fromNs > 100 * SECOND);
    }

    @ParameterizedTest
    @ValueSource(strings = {"following", "failing", "starting", "closing"})
    void shouldNotSlowWritersForTheReplayWhereThatCannotHelp(final String condition) {
        input.logBytes = 50 * MIB;
        input.replayNs = 5 * SECOND;
        input.isLeading = !condition.equals("following");
        input.isFailing = condition.equals("failing");
        input.isStarting = condition.equals("starting");
        input.isClosing = condition.equals("closing");
        assertTrue(plannedLimit().fromNs > 100 * SECOND);
    }

    @Test
    void shouldSpreadWhatIsAllowedOverTheRestOfTheSnapshot() {
        input.durationNs = 5 * SECOND;
        assertEquals(5 * SECOND, plannedLimit().horizonNs, SECOND / 10.0);
        input.isWriting = true;
        input.progress = 0.75;
        input.writingNs = 3 * SECOND;
        assertEquals(SECOND, plannedLimit().horizonNs, SECOND / 10.0);
    }

    private Planner plan() {
        planner.plan();
        return planner;
    }

    private WriteLimit plannedLimit() {
        plan();
        return writeLimit;
    }
}
