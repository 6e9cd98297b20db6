package io.cairn.snapshot.plan;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The capacity assumes that no file exceeds two steps of cleaning. So a larger file must be divided before its reserve refuses writes. */
final class FileDivisionTest {
    private static final long MARGIN_BYTES = 8 << 20;
    private static final long FILE_BYTES_MAX = 2 * MARGIN_BYTES;
    private static final long OVERHEAD_BYTES = 64 << 10;

    private final Planner planner =
        new Planner(new PlanLimits(0, 0, 0, 0, 0, 0, MARGIN_BYTES / 2, FallbackMode.NONE, false, 0, 0), new WriteLimit());

    @Test
    void shouldDivideAFileWhoseReserveStopsWritersHoweverLittleItIsTooLarge() {
        for (long excessBytes = 1; excessBytes <= 4 * MARGIN_BYTES; excessBytes *= 2) {
            assertEquals(Plan.Action.COMPACT, actionWith(FILE_BYTES_MAX + excessBytes, 0), excessBytes + " bytes too large");
        }
    }

    @Test
    void shouldTakeASnapshotIfThatFileIsTheNewest() {
        planner.input.isCompactionBlocked = true;
        planner.input.entries = 1;
        assertEquals(Plan.Action.SNAPSHOT, actionWith(FILE_BYTES_MAX + 1, 0));
    }

    @Test
    void shouldLeaveThatFileAloneWhileWritersHaveRoom() {
        assertEquals(Plan.Action.NONE, actionWith(FILE_BYTES_MAX + 1, MARGIN_BYTES));
        assertFalse(planner.budget.state().refusesGrowth());
    }

    @Test
    void shouldNotCompactAFullVolumeWhoseFilesAreSmall() {
        assertEquals(Plan.Action.NONE, actionWith(FILE_BYTES_MAX, 0));
        assertTrue(planner.budget.state().refusesGrowth());
    }

    /** The first plan on a short volume waits for the trailing log to be deleted. */
    private Plan.Action actionWith(final long fileBytes, final long headroomBytes) {
        final DiskUse use = planner.budget.use;
        use.liveStoredBytes = 8 * MARGIN_BYTES;
        use.usedBytes = use.liveStoredBytes;
        use.overheadBytes = OVERHEAD_BYTES;
        use.cleaningSpaceBytes = fileBytes;
        use.freeBytes = fileBytes + 2 * OVERHEAD_BYTES + MARGIN_BYTES + headroomBytes;
        planner.plan();
        planner.plan();
        assertEquals(headroomBytes, planner.plan.headroomBytes);
        return planner.plan.action;
    }
}
