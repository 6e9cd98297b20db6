package io.cairn.engine.sim;

import io.cairn.engine.sim.TransactionLog.Event;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.URLClassLoader;
import java.util.EnumSet;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Contended transactions are strictly serializable on virtual time, where a seed repeats a failure.
 *
 * <p>It runs the callers and the checker of {@link TransactionHistoryTest} against a single node. A group of callers reads and writes either on the
 * caller's thread or through the rings, and some groups cannot pin versions. In each run the engine stalls for up to three seconds, crashes or loses
 * power, and fills its disk. There is no failover, and calls do not time out. Threads switch only where they wait or read, so races within the queues
 * are left to the real threads of that other test.
 *
 * <p>{@code -Dcairn.transaction.virtual.seeds=N} runs more seeds, and {@code -Dcairn.transaction.virtual.first} chooses the first.
 */
@Tag("full")
final class VirtualTransactionsTest {
    private static final int SEEDS_MIN = 8;
    /** Further seeds run until every event has happened, but no more than this many in all. */
    private static final int COVERING_SEEDS_MAX = 64;
    private static final int SEEDS = Integer.getInteger("cairn.transaction.virtual.seeds", SEEDS_MIN);
    private static final int FIRST_SEED = Integer.getInteger("cairn.transaction.virtual.first", 1);

    @Test
    void shouldBeStrictlySerializableWhileThreadsQueueAndChainCommits() {
        final Set<Event> missing = EnumSet.complementOf(EnumSet.of(Event.FAILOVER));
        long chainWaitCount = 0;
        long yieldCount = 0;
        final int seedsMax = SEEDS < SEEDS_MIN ? SEEDS : Math.max(SEEDS, COVERING_SEEDS_MAX);
        for (int seed = FIRST_SEED; seed < FIRST_SEED + (missing.isEmpty() ? SEEDS : seedsMax); seed++) {
            final VirtualTransactions run = new VirtualTransactions(seed);
            assertNull(assertDoesNotThrow(run::run, "seed " + seed), "seed " + seed);
            assertTrue(run.scheduler.keyWaitCount > 0, "nobody queued for a key in seed " + seed);
            chainWaitCount += run.scheduler.chainWaitCount;
            yieldCount += run.scheduler.yieldCount;
            missing.removeIf(event -> run.log.count(event) > 0);
        }
        if (SEEDS >= SEEDS_MIN) {
            // Among the events is UNCOMMITTED_INPUT: a body has run on the values of a batch in flight.
            assertEquals(Set.of(), missing, "these never happened");
            assertTrue(chainWaitCount > 0, "nobody waited for a chain");
            assertTrue(yieldCount > 0, "nobody yielded before it queued");
        }
    }

    @Test
    @Timeout(300)
    void shouldRepeatARunExactly() {
        final String first = trace(1);
        final String second = trace(2);
        assertNotEquals(first, second);
        assertEquals(first, trace(1));
        assertEquals(second, trace(2));
    }

    private static String trace(final long seed) {
        final VirtualTransactions run = new VirtualTransactions(seed);
        run.run();
        return run.trace();
    }

    @Test
    @Timeout(300)
    void shouldCatchAGuessThatIsNotConfirmed() throws Exception {
        final Defect defect = new Defect("use-a-guess-without-confirming-it", "io/cairn/engine/transaction/Guesses.java",
            "boolean confirm() {", "boolean confirm() { state = State.CONFIRMED;", SEEDS_MIN);
        try (URLClassLoader loader = new Defects(Defects.findRoot()).load(defect)) {
            final String violation = String.valueOf(
                loader.loadClass(VirtualTransactions.class.getName()).getMethod("findViolation", int.class).invoke(null, defect.seedsMax()));
            assertTrue(violation.startsWith("NOT_SERIALIZABLE"), violation);
        }
    }
}
