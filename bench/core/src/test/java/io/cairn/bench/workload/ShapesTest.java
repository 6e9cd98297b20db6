package io.cairn.bench.workload;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.engine.client.KeyValueTable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Short keys, series, counters and asynchronous writers leave in the store what their workload describes. */
final class ShapesTest {
    @TempDir
    private Path directory;
    private final SharedCairn store = new SharedCairn(new EngineSettings("small", null, null, Map.of()));

    @AfterEach
    void close() {
        store.close();
    }

    private static Workload parse(final String lines) {
        return WorkloadFile.parse("w", lines.replace(';', '\n'));
    }

    /** Runs a workload twice, and returns the number of calls of its mix. */
    private long run(final String lines) throws Exception {
        final Workload workload = parse(lines + ";keys = 100;value.size = 8;duration = 20ms;warmup = 0");
        store.open(directory, false);
        WorkloadLoader.load(store, workload, 1);
        long calls = 0;
        for (int turn = 0; turn < 2; turn++) {
            WorkloadLoader.readAll(store, workload);
            calls += WorkloadRunner.run(store, workload, 2, new SplittableRandom(turn)).tallies.values().stream()
                .mapToLong(tally -> tally.latencies.getTotalCount()).sum();
        }
        return calls;
    }

    private List<KeyValueTable.Row> rowsFrom(final int firstByte) throws Exception {
        return store.newClient().scan(new byte[] {(byte) firstByte}, Integer.MAX_VALUE);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5, 8, 11, 12, 30})
    void shouldMakeDistinctKeysThatAscendWithinTheirSeries(final int length) {
        final SizedKeys scattered = new SizedKeys(length, length, false, 1);
        assertEquals(5_000, IntStream.range(0, 5_000).mapToObj(number -> ByteBuffer.wrap(scattered.key(number).clone())).distinct().count());
        final SizedKeys keys = new SizedKeys(length, length, true, 10);
        for (int number = 0; number < 5_000; number++) {
            final byte[] key = keys.key(number).clone();
            assertEquals(length, key.length);
            assertEquals(number, keys.number(key));
            assertTrue(Arrays.compareUnsigned(key, keys.key(number + 10)) < 0);
            assertEquals(number % 10 < 9, Arrays.compareUnsigned(key, keys.key(9)) < 0);
        }
    }

    @Test
    void shouldAddAPointForEachPutAcrossTurns() throws Exception {
        assertEquals(100 + run("key.size = 8;key.order = ascending;series = 7;mix = putAsync"), rowsFrom(0).size());
    }

    @Test
    void shouldCountEachIncrement() throws Exception {
        assertEquals(run("mix = increment"), rowsFrom(0xFF).stream().mapToLong(row -> Long.parseLong(new String(row.value(), UTF_8))).sum());
    }

    @ParameterizedTest
    @ValueSource(strings = {"mix = count", "mix = iterate", "mix = transaction;transaction.keys = 2"})
    void shouldPassTheChecksAndAddNoKey(final String lines) throws Exception {
        run(lines);
        assertEquals(100, rowsFrom(0).size());
    }

    @Test
    void shouldGiveWritersTheirOwnKeys() throws Exception {
        run("mix = multiGet;writers = 1;writers.call = putasync;writers.keys = separate");
        assertFalse(rowsFrom(0xFE).isEmpty());
        assertEquals(100, rowsFrom(0).size() - rowsFrom(0xFE).size());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "mix = put;series = 5|w: series have ascending keys",
        "mix = delete;key.order = ascending;series = 5|w: series only grow",
        "mix = increment;key.order = ascending|need scattered keys",
        "mix = increment;ttl = 1m|sets no time to live",
        "mix = get;writers.call = putasync|w: writers.call has no effect without writers",
        "mix = get;writers.keys = separate|w: writers.keys has no effect without writers",
        "mix = count;key.size = 16|count needs the default keys",
        "mix = count 50%, delete 50%|count needs the default keys",
        "mix = iterate 50%, put 50%|iterate runs alone",
        "mix = iterate;writers = 1|iterate runs alone",
        "mix = iterate;ttl = 1m|iterate runs alone",
        "mix = get;cache = 1m-2m|expected one size",
        "mix = get;writers.call = scan|putasync"})
    void shouldRefuseSettingsThatDoNotFit(final String lines, final String words) {
        final String message = assertThrows(IllegalArgumentException.class, () -> parse(lines)).getMessage();
        assertTrue(message.contains(words), message);
    }
}
