package io.cairn.engine.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Runs only seeds that have a {@link LeaseScenario}, which about one in sixteen does. {@code -Dcairn.lock.seeds=1000} runs more of them, and
 * {@code -Dcairn.lock.first} chooses where the search for them begins.
 */
@Tag("full")
final class LeaseScenarioTest {
    private static final long FIRST_SEED = Long.getLong("cairn.lock.first", 13);
    private static final int SEEDS = Integer.getInteger("cairn.lock.seeds", 1);

    @Test
    void shouldHandALockOver() {
        final Coverage coverage = new Coverage();
        final List<Long> failed = new ArrayList<>();
        LongStream.iterate(FIRST_SEED, seed -> seed + 1).filter(seed -> LeaseScenario.isPartOf(FaultMix.forSeed(seed))).limit(SEEDS).forEach(seed -> {
            final Simulation simulation = new Simulation(seed, Reduction.NONE);
            final AssertionError failure = simulation.tryRun();
            coverage.addAll(simulation.coverage());
            if (failure == null) {
                System.out.println("seed " + seed + " passed with " + simulation.coverage().count(Coverage.Event.LOCK_ACQUIRED) + " locks");
            } else {
                System.out.println(failure.getMessage());
                failed.add(seed);
            }
        });
        System.out.println(coverage);
        assertEquals(List.of(), failed);
        // A few runs end early, because a damaged cluster needs an operator.
        assertTrue(coverage.count(Coverage.Event.LOCK_HELD_BY_EVERY_USER) >= 0.9 * SEEDS);
        assertTrue(coverage.count(Coverage.Event.CACHED_WRITE_CHECKED) >= 3L * SEEDS);
    }

    @Test
    void shouldRepeatARunAlthoughItsClientsHaveThreads() {
        final Simulation first = new Simulation(13, Reduction.NONE);
        final Simulation second = new Simulation(13, Reduction.NONE);
        first.run();
        second.run();
        assertEquals(first.trace(), second.trace());
    }
}
