package io.cairn.engine.sim;

import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.Jdks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Reads on the caller's thread are linearizable beside batches, transactions and snapshots, and the check notices when they are not.
 * Four threads use one store while its pages split, merge and are evicted.
 */
@Tag("full")
@Tag("c2")
final class ThreadedHistoryTest {
    private static final int ROUNDS = 10;
    private static final int DEFECT_ROUNDS_MAX = 600;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"callers,true", "shared,true", "callers,false"})
    void shouldRecordLinearizableHistories(final String mode, final boolean changesShape) throws Exception {
        assertNull(ThreadedRegisters.run(directory, mode, changesShape, ROUNDS));
    }

    /** The number of cores decides the default threading and how callers wait, so this needs a JVM of its own. */
    @ParameterizedTest
    @CsvSource({"auto, group, false", "shared, group, false", "dedicated, os, false", "auto, group, true", "auto, os, true"})
    void shouldRecordLinearizableHistoriesWithEightCoresAndATinyCache(final String mode, final String durability, final boolean isVirtual)
        throws Exception {
        final Path data = directory.resolve("data");
        final List<String> options =
            List.of("-XX:ActiveProcessorCount=8", "-Xmx256m", "-ea", "-D" + ThreadedRegisters.VIRTUAL_PROPERTY + "=" + isVirtual);
        Jdks.run(isVirtual ? Jdks.withVirtualThreads() : Jdks.CURRENT, options, directory.resolve("output"), 0, ThreadedHistoryTest.class,
            data.toString(), mode, durability);

        try (CountersView counters = CountersView.open(data.resolve("counters.dat"))) {
            assertEquals(8, valueOf(counters, EngineCounter.CORES));
            assertTrue(valueOf(counters, EngineCounter.CACHE_MISSES) > 0, "no page was read from the disk");
        }
    }

    private static long valueOf(final CountersView counters, final EngineCounter counter) {
        return counters.samples().stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).sum();
    }

    public static void main(final String[] args) throws Exception {
        assertNull(ThreadedRegisters.run(Path.of(args[0]), args[1], true, 2, Map.of("durability", args[2], "state.cache.size", "64k")));
    }

    @Test
    void shouldCatchReadsThatSkipValidation() throws Exception {
        assertCaught(new Defect("skip-validation", "io/cairn/fsm/page/PageVersions.java", "<= version;", "<= Long.MAX_VALUE;", 1));
    }

    @Test
    void shouldCatchAReadThatOvertakesAnAsynchronousWrite() throws Exception {
        assertCaught(new Defect("overtake-an-asynchronous-write", "io/cairn/engine/embedded/call/PendingWrites.java",
            "has(keyMark(tableId, key, keyLength))", "false", 1));
    }

    /** Batches that change the shape begin with a range delete, so they are long entries. */
    @Test
    void shouldCatchAReadOfAFrozenStateAfterItsEntryIsPublished() throws Exception {
        assertCaught(new Defect("read-a-stale-frozen-state", "io/cairn/fsm/ReadViews.java", "tables.forgetNewest();",
            "live.versions.beginFrozen();", 1), true);
    }

    private void assertCaught(final Defect defect) throws Exception {
        assertCaught(defect, false);
    }

    private void assertCaught(final Defect defect, final boolean changesShape) throws Exception {
        try (URLClassLoader loader = new Defects(Defects.findRoot()).load(defect)) {
            final String verdict = String.valueOf(loader.loadClass(ThreadedRegisters.class.getName())
                .getMethod("run", Path.class, String.class, boolean.class, int.class)
                .invoke(null, directory, "callers", changesShape, DEFECT_ROUNDS_MAX));
            System.out.println(verdict.lines().findFirst().orElseThrow());
            assertTrue(verdict.startsWith("NOT_LINEARIZABLE"), verdict);
        }
    }
}
