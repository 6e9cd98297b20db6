package io.cairn.engine.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URLClassLoader;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Transactions of all forms are strictly serializable under faults, and the check notices when they are not. */
@Tag("full")
final class TransactionHistoryTest {
    private static final String SOURCES = "engine/core:io/cairn/engine/transaction/";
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
        expectCaught(new Defect("leave-ranges-out-of-the-conditions", SOURCES + "ReadSet.java", "batch.ifCount(", "new WriteBatch().ifCount(", 1));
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
