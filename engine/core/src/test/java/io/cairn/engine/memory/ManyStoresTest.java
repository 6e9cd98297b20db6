package io.cairn.engine.memory;

import io.cairn.fsm.Jdks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** The stores of a process share one budget of cache. The property {@code seed} chooses another order of steps. */
@Tag("full")
final class ManyStoresTest {
    private static final long BUDGET_BYTES = 32 << 20;
    private static final long SEED = Long.getLong("seed", 1);

    @TempDir
    private Path dir;

    @Test
    void shouldStayWithinTheBudgetWhenStoresOpenLoadIdleAndCloseInRandomOrder() throws IOException, InterruptedException {
        assertWithinBudget("model");
    }

    @Test
    void shouldSnapshotAnIdleStoreAndTakeItsMemoryWhenAnotherIsBusy() throws IOException, InterruptedException {
        assertWithinBudget("idle");
    }

    @ParameterizedTest
    @ValueSource(strings = {"stream", "slow", "failing"})
    void shouldNeitherSlowNorRefuseAQuietStoreBecauseAnotherIsBusy(final String mode) throws IOException, InterruptedException {
        Jdks.run(Jdks.CURRENT, List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-Dio.cairn.cacheBudget=64m"), dir.resolve("output"), 0,
            QuietStoreProgram.class, mode, dir.toString());
    }

    @Test
    void shouldHoldAboutOneThreadAndLittleHeapForEachIdleStore() throws IOException, InterruptedException {
        final Properties results = new Properties();
        results.load(new StringReader(Jdks.run(Jdks.CURRENT, List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
            dir.resolve("output"), 0, IdleStoresProgram.class, dir.toString())));
        assertTrue(Integer.parseInt(results.getProperty("threads")) <= IdleStoresProgram.THREADS_MAX, results::toString);
        assertTrue(Long.parseLong(results.getProperty("heapBytesEach")) <= 3 << 19, results::toString);
    }

    @Test
    void shouldRefuseABudgetThatIsNoSize() throws IOException, InterruptedException {
        final String text = run("idle", "plenty", 1);
        assertTrue(text.contains("io.cairn.cacheBudget is 'plenty'"), text);
    }

    /** While snapshots are late, the other stores still get a quarter, so a slow disk can raise the peak. */
    private void assertWithinBudget(final String mode) throws IOException, InterruptedException {
        final Properties results = new Properties();
        results.load(new StringReader(run(mode, Long.toString(BUDGET_BYTES), 0)));
        final long peakBytes = Long.parseLong(results.getProperty("peakBytes"));
        System.out.println(mode + " with seed " + SEED + ": the caches took " + (peakBytes >> 10) + " KiB");
        assertTrue(peakBytes > BUDGET_BYTES / 2 && peakBytes <= BUDGET_BYTES + BUDGET_BYTES / 2, peakBytes + " bytes with seed " + SEED);
        assertTrue(Integer.parseInt(results.getProperty("percentBeyond")) <= 10, results + " with seed " + SEED);
    }

    private String run(final String mode, final String budget, final int exitCode) throws IOException, InterruptedException {
        return Jdks.run(Jdks.CURRENT, List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-Dio.cairn.cacheBudget=" + budget), dir.resolve("output"),
            exitCode, ManyStoresProgram.class, mode, dir.toString(), Long.toString(SEED));
    }
}
