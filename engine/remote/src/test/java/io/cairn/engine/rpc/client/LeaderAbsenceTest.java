package io.cairn.engine.rpc.client;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

final class LeaderAbsenceTest {
    private static final long MS = 1_000_000;

    private final LeaderAbsence absence = new LeaderAbsence(500 * MS, 2_000 * MS, 0);

    @Test
    void shouldGiveAFailoverTheWholeTimeoutAfterAMissedHeartbeat() {
        for (long ms = 0; ms < 3_000; ms += 20) {
            absence.update(1, ms * MS);
            assertEquals(ms > 2_500, absence.isLost());
        }
        absence.update(2, 3_000 * MS);
        assertFalse(absence.isLost() || absence.isOverdue());
    }

    @Test
    void shouldNotTakeAPauseOfTheClientForALoss() {
        absence.update(1, 0);
        absence.update(1, 60_000 * MS);
        assertFalse(absence.isLost());
    }
}
