package io.cairn.snapshot.plan;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What the full log of a follower with unapplied entries must leave free. */
final class FollowerLogRoomTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTakeTheMarginButNoGrantWhileNothingIsCommitted(final boolean awaitsCommit) {
        final Planner planner = new Planner(new PlanLimits(0, 0, 0, 64 * MIB, 0, 0, MIB, FallbackMode.NONE, false, 0, 0), new WriteLimit());
        final DiskUse use = planner.budget.use;
        planner.input.isFollowing = true;
        planner.input.hasPeers = true;
        use.freeBytes = 100 * MIB;
        use.usedBytes = 900 * MIB;
        use.isLogFull = true;
        use.hasUnapplied = true;
        use.awaitsCommit = awaitsCommit;

        // The first plan finds the volume short, and waits for what that frees.
        final SpaceTerms terms = planner.budget.terms;
        planner.plan();
        assertEquals(terms.takenBytes + terms.margin / 2, planner.plan.logMustLeaveBytes);

        planner.plan();
        assertEquals(terms.takenBytes + (awaitsCommit ? 0 : terms.margin / 2), planner.plan.logMustLeaveBytes);
    }
}
