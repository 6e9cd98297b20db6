package io.cairn.snapshot.plan;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** When a node that starts near {@code disk.max} may exceed it. Sizes are in MiB: the state has 300, and a snapshot has an overhead of 4. */
final class LimitExcessTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
        # scenario                                 | room | file | peers | surplus | fallback | exceeds
        a snapshot and the copy of a file fit      |   24 |   20 | false | false   | NONE     | false
        they do not fit                            |   23 |   20 | false | false   | NONE     | true
        a member lacks one overhead                |   20 |   20 | true  | false   | NONE     | false
        a member lacks more                        |   19 |   20 | true  | false   | NONE     | true
        the two steps that divide a large file fit |  292 |  280 | true  | false   | NONE     | false
        those steps do not fit                     |  291 |  280 | true  | false   | NONE     | true
        surplus files go first                     |    0 |   20 | false | true    | NONE     | false
        an optional fallback goes first            |    0 |   20 | false | false   | OPTIONAL | false
        """)
    void shouldExceedTheLimitOnlyIfItCannotCleanWithinIt(
        final String scenario, final long roomMib, final long fileMib, final boolean hasPeers, final boolean isSurplusLeft,
        final FallbackMode fallback, final boolean exceeds) {
        final Planner planner = new Planner(new PlanLimits(0, 0, 0, 0, 0, 0, MIB, fallback, false, 0, 0), new WriteLimit());
        final DiskUse use = planner.budget.use;
        use.liveBytes = 300 * MIB;
        use.liveStoredBytes = 300 * MIB;
        use.overheadBytes = 4 * MIB;
        use.usedBytes = 600 * MIB;
        use.freeBytes = 4096 * MIB;
        use.limitRoomBytes = roomMib * MIB;
        use.cleaningSpaceBytes = fileMib * MIB;
        use.isSurplusLeft = isSurplusLeft;
        planner.input.hasPeers = hasPeers;

        // The first plan only finds that the node is short of space.
        planner.plan();
        planner.plan();

        assertEquals(exceeds, planner.plan.excessBytes > 0, scenario);
    }
}
