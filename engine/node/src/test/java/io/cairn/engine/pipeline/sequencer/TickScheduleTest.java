package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.signal.Position;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class TickScheduleTest {
    private final PipelinePositions positions = new PipelinePositions(10, 10);
    private final TickSchedule schedule = new TickSchedule(
        new CommandPath(null, null, null, null, null, null, new ClientRegistry(1, 1 << 16, true), positions),
        new Waiting(positions, () -> 0, () -> 1), new Position(0), 1_000, true);

    @Test
    void shouldAwaitItsLastTickOnlyInTheTermThatLoggedIt() {
        positions.customTimerMs.set(5_000);
        assertTrue(schedule.isTickDue(5_000, 5_000, 99, 1));
        schedule.onTick(100, 1, 5_000);
        assertFalse(schedule.isTickDue(6_000, 6_000, 100, 1));
        assertTrue(schedule.isTickDue(6_000, 6_000, 10, 3), "the tick was truncated");
    }

    @Test
    void shouldNotLetAnIdleLeaderParkPastADeadline() {
        positions.customTimerMs.set(5_000);
        assertEquals(3, schedule.parkMaxMs(4_997));
        assertEquals(0, schedule.parkMaxMs(5_001));
    }
}
