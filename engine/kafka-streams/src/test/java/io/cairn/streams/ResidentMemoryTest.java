package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.state.KeyValueStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** {@code cairn.memory.max.bytes} as the kernel counts it, in a JVM whose heap is small and resident from the start. */
@Tag("soak")
class ResidentMemoryTest {
    private static final int BOUND_MIB = 16;
    /** Buffers of the snapshots and merges in progress, and the classes and code that the JVM adds meanwhile. */
    private static final int ALLOWANCE_MIB = 32;
    private static final int STORES = 200;
    private static final int VALUE_BYTES = 400;
    private static final int KEYS_PER_STORE = 4 * (BOUND_MIB << 20) / STORES / VALUE_BYTES + 1;
    private static final int OVERWRITES = 40_000;

    @Test
    void shouldKeepHundredsOfStoresWithFourTimesTheBoundResidentWithinIt(@TempDir final Path directory) throws InterruptedException {
        final List<String> flags = List.of("-Xms64m", "-Xmx64m", "-XX:+AlwaysPreTouch");
        try (JavaProcess process = JavaProcess.start(
            directory.resolve("output.txt"), JavaProcess.ownClassPath(), flags, Program.class.getName(), directory.resolve("task").toString())) {
            assertEquals(0, process.await(), process::output);
        }
    }

    static final class Program {
        private Program() {
        }

        public static void main(final String[] arguments) throws IOException {
            final StoreBench bench = new StoreBench(Path.of(arguments[0]), Map.of(StreamsSettings.MEMORY_KEY, Integer.toString(BOUND_MIB << 20)));
            final KeyValueStore<Bytes, byte[]> first = bench.openLogged(CairnStores.keyValueStore("first").get());
            put(first, 0);
            StoreBench.commit(first, 0);
            first.close();
            final long beforeMib = statusMib("VmRSS");

            final List<KeyValueStore<Bytes, byte[]>> stores =
                IntStream.range(0, STORES).mapToObj(number -> bench.openLogged(CairnStores.keyValueStore("store-" + number).get())).toList();
            final SplittableRandom random = new SplittableRandom(4);
            final int loaded = STORES * KEYS_PER_STORE;
            for (int i = 0; i < loaded + OVERWRITES; i++) {
                put(stores.get(i % STORES), i < loaded ? i / STORES : random.nextInt(KEYS_PER_STORE));
            }
            stores.forEach(store -> assertEquals(KEYS_PER_STORE, store.approximateNumEntries()));
            final long growthMib = statusMib("VmHWM") - beforeMib;
            assertTrue(growthMib <= BOUND_MIB + ALLOWANCE_MIB, "the peak of resident memory has grown by " + growthMib + " MiB");
        }

        private static void put(final KeyValueStore<Bytes, byte[]> store, final int number) {
            store.put(Bytes.wrap(ByteBuffer.allocate(Integer.BYTES).putInt(number).array()), new byte[VALUE_BYTES]);
        }

        private static long statusMib(final String field) throws IOException {
            return Files.readAllLines(Path.of("/proc/self/status")).stream().filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10).sum();
        }
    }
}
