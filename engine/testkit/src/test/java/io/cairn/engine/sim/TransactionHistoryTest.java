package io.cairn.engine.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URLClassLoader;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Transactions of all forms are strictly serializable under faults, and the check notices when they are not.
 *
 * <p>Nine threads work on twelve keys, one of them hot. They mix {@code transaction}, {@code speculativeTransaction}, {@code asMap()},
 * {@code begin()}, scans, iterators, plain writes and pinned versions. {@link TransactionCaller} records what they saw, and
 * {@link SerializabilityChecker} searches for an order that explains it.
 *
 * <p>The test runs on a single node with default settings, and on three members with embedded and remote callers. Threads and network are real, and
 * the disks are simulated. The disks fill up, and the leader is killed and restarts from what a crash or power loss leaves. A run goes on until every
 * kind of call, outcome and fault has occurred, and prints the counts.
 *
 * <p>{@code -Dcairn.transaction.seeds=N} makes more runs. A seed fixes the random choices but not the threads' timing, so a failure prints the
 * transactions that no order explains.
 */
@Tag("full")
final class TransactionHistoryTest {
    private static final String SOURCES = "io/cairn/engine/transaction/";
    private static final int SEEDS = Integer.getInteger("cairn.transaction.seeds", 1);

    @TempDir
    private Path directory;

    @Test
    void shouldBeStrictlySerializableOnASingleNode() throws InterruptedException {
        runSeeds(1);
    }

    @Test
    void shouldBeStrictlySerializableOnACluster() throws InterruptedException {
        runSeeds(3);
    }

    @Test
    void shouldCatchADirtyRead() throws Exception {
        expectCaught(new Defect("use-a-guess-without-confirming-it", SOURCES + "Guesses.java",
            "boolean confirm() {", "boolean confirm() { state = State.CONFIRMED;", 1));
    }

    @Test
    void shouldCatchAGuessThatNobodyAskedFor() throws Exception {
        expectCaught(new Defect("guess-in-every-transaction", SOURCES + "TransactionTurn.java", "mayGuess = isSpeculative;", "mayGuess = true;", 1));
    }

    @Test
    void shouldCatchAPhantom() throws Exception {
        expectCaught(new Defect("leave-ranges-out-of-the-conditions", SOURCES + "ReadSet.java",
            "ranges.get(i).addCondition(batch, ", "ranges.get(i).addCondition(new WriteBatch(), ", 1));
    }

    private void expectCaught(final Defect defect) throws Exception {
        try (URLClassLoader loader = new Defects(Defects.findRoot()).load(defect)) {
            final String violation = String.valueOf(
                loader.loadClass(ThreadedTransactions.class.getName()).getMethod("findViolation", Path.class).invoke(null, directory));
            assertTrue(violation.startsWith("NOT_SERIALIZABLE"), violation);
        }
    }

    private void runSeeds(final int members) throws InterruptedException {
        for (int seed = 1; seed <= SEEDS; seed++) {
            assertNull(ThreadedTransactions.runWithFaults(directory.resolve("seed-" + seed), members, seed), "seed " + seed);
        }
    }
}
