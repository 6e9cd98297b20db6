package io.cairn.engine.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class LeaseScenarioTest {
    @Test
    void shouldHandALockOver() {
        final Simulation simulation = new Simulation(13, Reduction.NONE);
        simulation.run();
        final Coverage coverage = simulation.coverage();
        assertTrue(coverage.count(Coverage.Event.LOCK_ACQUIRED) > 1, coverage.toString());
    }
}
