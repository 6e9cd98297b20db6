package io.cairn.bench.peers.store;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.workload.SharedCairn;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.WorkloadFile;
import io.cairn.engine.client.KeyValueTable.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

@Tag("full")
final class StoresTest {
    private static final int VALUE_BYTES = 100;
    private static final int KEYS = 200;

    @TempDir
    Path directory;

    private final KeyBytes bytes = new KeyBytes(16, VALUE_BYTES);

    private static PeerStore store(final String name) {
        return switch (name) {
            case "rocksdb" -> new SharedRocks(WorkloadFile.builtIn("queue"));
            case "lmdb" -> new SharedLmdb(1 << 20);
            default -> new SharedMvStore();
        };
    }

    private static SharedStore storeOrCairn(final String name) {
        return "cairn".equals(name) ? new SharedCairn(new EngineSettings("small", null, null, Map.of())) : store(name);
    }

    private byte[] key(final int number) {
        return bytes.key(number).byteArray().clone();
    }

    private byte[] value(final int number) {
        return bytes.value(number, 0).byteArray().clone();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "lmdb", "mvstore"})
    void shouldFindWhatWasPutAloneAndInBatchesAfterItWasOpenedAgain(final String name) throws Exception {
        final PeerStore store = store(name);
        // MVStore runs only in the key-value suite, which neither deletes nor copies rows.
        final boolean isFull = !"mvstore".equals(name);
        store.open(directory, false);
        try (PeerStore.PeerClient client = store.newClient()) {
            client.putAll(IntStream.range(isFull ? 0 : 1, KEYS).mapToObj(number -> new Row(key(number), value(number))).toList());
            client.put(key(KEYS), value(KEYS));
            if (isFull) {
                client.delete(key(0));
            }
        }
        store.close();

        store.open(directory, true);
        try (PeerStore.PeerClient client = store.newClient(); PeerStore.PeerClient pinned = store.newClient()) {
            pinned.pin();
            client.put(key(KEYS + 1), value(KEYS + 1));
            for (int number = 1; number <= KEYS + 1; number++) {
                assertEquals(number, client.firstLong(key(number), VALUE_BYTES));
            }
            assertEquals(PeerStore.ABSENT, client.firstLong(key(0), VALUE_BYTES));
            assertEquals(PeerStore.ABSENT, pinned.firstLong(key(KEYS + 1), VALUE_BYTES));
            assertEquals(16 + 7 - 1, pinned.sum(key(7), 1, VALUE_BYTES) % VALUE_BYTES);
            if (isFull) {
                assertEquals(KEYS + 1, client.scan(new byte[16], 2 * KEYS).size());
            }
        } finally {
            store.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "lmdb", "cairn"})
    void shouldCountAndIterateFromAKeyInUnsignedOrder(final String name) throws Exception {
        final SharedStore store = storeOrCairn(name);
        store.open(directory, false);
        try (SharedStore.Client client = store.newClient()) {
            for (final byte[] key : new byte[][] {{1}, {2}, {2, 0}, {3}, {3, 0}, {(byte) 200}}) {
                client.put(key, key);
            }

            assertEquals(2, client.count(new byte[] {2}, new byte[] {3}));
            assertEquals(3, client.count(new byte[] {2}, new byte[] {3, 0}));
            assertEquals(0, client.count(new byte[] {4}, new byte[] {5}));
            assertEquals(3, client.count(new byte[] {3}, new byte[] {(byte) 201}));
            assertArrayEquals(new byte[][] {{2}, {2, 0}}, client.iterate(new byte[] {2}, 2).stream().map(Row::value).toArray());
            assertEquals(1, client.iterate(new byte[] {4}, 2).size());
        } finally {
            store.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "lmdb", "cairn"})
    void shouldLoseNoUpdateOfConcurrentTransactionsAndCreateNoKey(final String name) throws Exception {
        final SharedStore store = storeOrCairn(name);
        final byte[] key = key(0);
        final byte[] otherKey = key(1);
        store.open(directory, false);
        try (SharedStore.Client client = store.newClient()) {
            assertNull(client.replace(List.of(new Row(key, new byte[] {0})), null).get(0));
            assertNull(client.get(key));
            client.put(key, new byte[] {0});
            client.put(otherKey, new byte[] {0});

            final List<Byte> seen = new ArrayList<>(IntStream.range(1, 100).parallel().mapToObj(next -> {
                try (SharedStore.Client own = store.newClient()) {
                    final byte[] value = {(byte) next};
                    final List<byte[]> old = own.replace(List.of(new Row(key, value), new Row(otherKey, value)), null);
                    assertArrayEquals(old.get(0), old.get(1));
                    return old.get(0)[0];
                } catch (final Exception ex) {
                    throw new IllegalStateException(ex);
                }
            }).toList());

            seen.add(client.get(key)[0]);
            assertEquals(100, Set.copyOf(seen).size());
        } finally {
            store.close();
        }
    }
}
