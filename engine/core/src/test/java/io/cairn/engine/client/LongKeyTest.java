package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Keys of the greatest length that differ only in their last byte, through everything that carries keys. */
@Tag("full")
@Timeout(120)
final class LongKeyTest {
    private static final int COUNT = 120;

    @TempDir
    private Path dir;

    private static byte[] key(final int number) {
        final byte[] key = new byte[Limits.KEY_BYTES_MAX];
        Arrays.fill(key, (byte)'k');
        key[key.length - 1] = (byte)number;
        return key;
    }

    private static int number(final byte[] key) {
        assertArrayEquals(key(key[key.length - 1]), key);
        return key[key.length - 1];
    }

    private static List<Integer> numbers(final int from, final int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private StorageEngine launch() {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"));
    }

    @Test
    void shouldServeLongKeysInAnEngineAndAfterARestart() {
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            write(store);
            read(store);
            engine.takeSnapshot().join();
        }
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            read(store);
            removeAndExpire(store, index -> engine.subscribe(index).requireHistory(engine.historyId()));
        }
    }

    @Test
    void shouldServeLongKeysToARemoteClient() {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                awaitFeatureLevel(store);
                write(store);
                read(store);
                removeAndExpire(store, index -> client.subscribe(index).requireHistory(client.historyId()));
            }
        }
    }

    private static void awaitFeatureLevel(final KeyValueStore store) {
        while (true) {
            try {
                store.delete(key(0));
                return;
            } catch (final KeyValueException ex) {
                assertEquals(ReplyStatus.UNSUPPORTED, ex.status());
            }
        }
    }

    private static void write(final KeyValueStore store) {
        for (int i = 0; i < COUNT; i++) {
            final int number = i * 77 % COUNT;
            store.put(key(number), new byte[]{(byte)number});
        }
    }

    private static void read(final KeyValueStore store) {
        assertArrayEquals(new byte[]{7}, store.get(key(7)));
        assertArrayEquals(new byte[]{9}, store.multiGet(List.of(key(COUNT), key(9))).get(1));
        final KeyRange range = KeyRange.all().from(key(10)).to(key(110)).after(key(19));
        assertEquals(numbers(20, 110), store.scan(range).stream().map(row -> number(row.key())).toList());
        final List<Integer> reversed = new ArrayList<>();
        try (RowIterator rows = store.iterate(KeyRange.prefix(Arrays.copyOf(key(0), Limits.KEY_BYTES_MAX - 1)).reversed())) {
            rows.forEachRemaining(row -> reversed.add(0, number(row.key())));
        }
        assertEquals(numbers(0, COUNT), reversed);
    }

    private static void removeAndExpire(final KeyValueStore store, final LongFunction<ChangeStream> streams) {
        assertEquals(80, store.deleteRange(key(40), key(COUNT), 1_000).removed());
        final long firstIndex = store.put(key(0), new byte[1], Duration.ofMillis(100));
        for (int i = 1; i < 40; i++) {
            store.put(key(i), new byte[1], Duration.ofMillis(100));
        }
        final List<Integer> seen = new ArrayList<>();
        final KeyValueChanges handler = new KeyValueChanges(change -> seen.add(number(change.key())));
        try (ChangeStream changes = streams.apply(firstIndex)) {
            while (seen.size() < 80) {
                assertTrue(changes.poll(handler, 100, Duration.ofSeconds(1)) >= 0);
            }
        }
        seen.sort(null);
        assertEquals(IntStream.range(0, 80).map(i -> i / 2).boxed().toList(), seen, "each key is put and expires");
        assertEquals(0, store.count());
    }
}
