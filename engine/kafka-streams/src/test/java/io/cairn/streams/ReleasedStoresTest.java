package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.query.Position;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.VersionedBytesStore;
import org.apache.kafka.streams.state.WindowStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Stores that an earlier release wrote with {@link #main} open with their records and changelog offsets. */
final class ReleasedStoresTest {
    private static final Duration RETENTION = Duration.ofHours(1);
    private static final int RECORDS = 100;
    private static final long STEP_MS = 30_000;
    private static final int CHAIN_RECORDS = 2000;
    private static final int CHAIN_ROUNDS = 7;
    private static final int ROUNDS_MAX = 200;

    @TempDir
    private Path dir;

    private record Task(
        KeyValueStore<Bytes, byte[]> users, WindowStore<Bytes, byte[]> windows, SessionStore<Bytes, byte[]> sessions, VersionedBytesStore prices) {
        Task(final StoreBench bench) {
            this(bench.open(CairnStores.keyValueStore("users").get()),
                bench.open(CairnStores.windowStore("windows", RETENTION, Duration.ofSeconds(1), false).get()),
                bench.open(CairnStores.sessionStore("sessions", RETENTION).get()),
                (VersionedBytesStore)bench.open(CairnStores.versionedKeyValueStore("prices", RETENTION).get()));
        }

        List<StateStore> stores() {
            return List.of(users, windows, sessions, prices);
        }

        void put(final int i) {
            users.put(key(i), value(i));
            windows.put(key(i), value(i), i * STEP_MS);
            sessions.put(new Windowed<>(key(i), new SessionWindow(i * STEP_MS, i * STEP_MS + 5)), value(i));
            prices.put(key(0), value(i), i * STEP_MS);
        }

        void close(final long offset) {
            stores().forEach(store -> StoreBench.commit(store, offset));
            stores().forEach(StateStore::close);
        }
    }

    private static Bytes key(final int i) {
        return Bytes.wrap(("key " + i).getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] value(final int i) {
        return ("value " + i).getBytes(StandardCharsets.UTF_8);
    }

    /** @param arguments the directory to write the fixture into. */
    public static void main(final String[] arguments) throws InterruptedException {
        final StoreBench bench = new StoreBench(Path.of(arguments[0]), Map.of());
        final Task task = new Task(bench);
        for (int i = 0; i < RECORDS; i++) {
            bench.input(i);
            task.put(i);
        }
        task.close(RECORDS - 1);

        // Each close writes an increment. The pause lets a release that merges in the background do so.
        for (int round = 0; round < CHAIN_ROUNDS; round++) {
            final KeyValueStore<Bytes, byte[]> chain = openChain(Path.of(arguments[0]));
            Thread.sleep(1500);
            for (int i = round == 0 ? 0 : CHAIN_RECORDS + round - 1; i < CHAIN_RECORDS + round; i++) {
                chain.put(key(i), value(i));
            }
            StoreBench.commit(chain, round);
            chain.close();
        }
    }

    private static KeyValueStore<Bytes, byte[]> openChain(final Path directory) {
        return new StoreBench(directory, Map.of()).open(CairnStores.keyValueStore("chain").get());
    }

    private void unpack(final String release) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream("released/" + release + ".zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                final Path path = dir.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(zip, path);
                }
            }
        }
    }

    /** That release did not record retention and format. */
    @Test
    void shouldComeUpRightWithOtherParametersThanItWasWrittenWith() throws IOException {
        unpack("7fa6afe");
        final StoreBench bench = new StoreBench(dir, Map.of());
        final WindowStore<Bytes, byte[]> windows =
            bench.openLogged(CairnStores.windowStore("windows", RETENTION.multipliedBy(3), Duration.ofSeconds(1), false).get());
        for (int i = 0; i < RECORDS; i++) {
            assertArrayEquals(value(i), windows.fetch(key(i), i * STEP_MS));
        }
        windows.close();
        final KeyValueStore<Bytes, byte[]> users = bench.openLogged(CairnStores.timestampedKeyValueStore("users").get());
        assertEquals(0, users.approximateNumEntries());
        assertEquals(-4L, users.committedOffset(StoreBench.CHANGELOG), "restored from the beginning");
        users.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "7fa6afe", "cbeed25c", "c1a055e0", "ac0424c9", "a68ef3c3", "8968940e", "1416d4e0", "b3c22e5c", "81781d08", "e23d2ff8", "8997e29c",
        "05638589", "791052f0", "c6c475d9", "0.2.0", "0.2.1", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0"})
    void shouldOpenEveryKindOfStoreAndContinue(final String release) throws IOException {
        unpack(release);
        for (int count = RECORDS; count < RECORDS + 2; count++) {
            final StoreBench bench = new StoreBench(dir, Map.of());
            final Task task = new Task(bench);
            for (final StateStore store : task.stores()) {
                assertEquals(count - 1L, store.committedOffset(StoreBench.CHANGELOG), store.name());
                assertEquals(Position.emptyPosition().withComponent("input", 0, count - 1), store.getPosition(), store.name());
            }
            for (int i = 0; i < count; i++) {
                assertArrayEquals(value(i), task.users().get(key(i)));
                assertArrayEquals(value(i), task.windows().fetch(key(i), i * STEP_MS));
                assertArrayEquals(value(i), task.sessions().fetchSession(key(i), i * STEP_MS, i * STEP_MS + 5));
                assertArrayEquals(ByteBuffer.allocate(Long.BYTES + value(i).length).putLong(i * STEP_MS).put(value(i)).array(),
                    task.prices().get(key(0), i * STEP_MS));
            }
            bench.input(count);
            task.put(count);
            task.close(count);
        }
    }

    /** The store has a merged snapshot with increments on it, and the chain that was merged as its fallback. */
    @Tag("full")
    @Test
    void shouldContinueAChainUntilItsFilesAreReplaced() throws IOException {
        unpack("ac0424c9");
        final List<Path> released;
        try (Stream<Path> snapshots = Files.list(dir.resolve("cairn/chain/snapshots"))) {
            released = snapshots.toList();
        }
        final SplittableRandom random = new SplittableRandom(1);
        boolean isReplaced = false;
        for (int round = CHAIN_ROUNDS; !isReplaced; round++) {
            assertTrue(round < ROUNDS_MAX, () -> "snapshots of the release are left: " + released.stream().filter(Files::exists).toList());
            isReplaced = released.stream().noneMatch(Files::exists);
            final KeyValueStore<Bytes, byte[]> chain = openChain(dir);
            assertEquals(round - 1L, chain.committedOffset(StoreBench.CHANGELOG));
            final int count = CHAIN_RECORDS + round - 1;
            for (int i = 0; i < count; i++) {
                assertArrayEquals(value(i), chain.get(key(i)));
            }
            // Cleaning follows the dead bytes. Most of the release's records are never written again.
            for (int i = 0; i < 100; i++) {
                final byte[] noise = new byte[500];
                random.nextBytes(noise);
                chain.put(key(-1 - i), noise);
            }
            chain.put(key(count), value(count));
            StoreBench.commit(chain, round);
            chain.close();
        }
    }
}
