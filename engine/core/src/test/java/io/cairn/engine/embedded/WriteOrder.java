package io.cairn.engine.embedded;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import org.agrona.concurrent.UnsafeBuffer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

/** Makes every pair of ways to write change one key from one thread, without waiting for futures in between. The later write must win. */
final class WriteOrder {
    private static final byte[] EARLIER = "1".getBytes(US_ASCII);
    private static final byte[] LATER = "2".getBytes(US_ASCII);
    private static final byte[] LARGE = new byte[30_000];
    private static final int PAIRS_AROUND_CHANGE = 100;

    private final KeyValueStore store;
    private final Map<String, BiConsumer<byte[], byte[]>> puts = new LinkedHashMap<>();
    /** Writes that may still be on their way when their call returns. */
    private final Map<String, Consumer<byte[]>> unfinished = new LinkedHashMap<>();
    private final Map<String, Consumer<byte[]>> deletes = new LinkedHashMap<>();
    private final List<CompletableFuture<?>> futures = new ArrayList<>();
    private final List<KeyValueStore> writers = new ArrayList<>();
    private long keyCount;

    WriteOrder(final KeyValueStore store) {
        this.store = store;
        add("plain", store);
        add("timed", store.withTimeout(Duration.ofMinutes(1)));
        final KeyValueStore hurried = store.withTimeout(Duration.ofNanos(20_000));
        unfinished.put("put that times out", key -> ignoreUnknown(() -> hurried.put(key, EARLIER)));
        unfinished.put("putAsync that times out", key -> hurried.putAsync(key, EARLIER));
        unfinished.put("interrupted put", key -> {
            Thread.currentThread().interrupt();
            try {
                ignoreUnknown(() -> store.put(key, EARLIER));
            } finally {
                Thread.interrupted();
            }
        });
    }

    /** Adds the writes of another store of the same engine or client. */
    WriteOrder add(final String name, final KeyValueStore other) {
        writers.add(other);
        puts.put(name + " put", other::put);
        puts.put(name + " putAsync", (key, value) -> futures.add(other.putAsync(key, value)));
        puts.put(name + " batch", (key, value) -> other.write(new WriteBatch().put(key, value)));
        puts.put(name + " transaction", (key, value) -> other.transaction(transaction -> {
            transaction.get(key);
            transaction.put(key, value);
            return null;
        }));
        unfinished.put(name + " putAsync", key -> futures.add(other.putAsync(key, EARLIER)));
        unfinished.put(name + " large putAsync", key -> futures.add(other.putAsync(key, LARGE)));
        unfinished.put(name + " writeAsync", key -> futures.add(other.writeAsync(new WriteBatch().put(key, EARLIER))));
        unfinished.put(name + " incrementAsync", key -> futures.add(other.incrementAsync(key, 1)));
        deletes.put(name + " delete", other::delete);
        deletes.put(name + " deleteKey", key -> other.deleteKey(new UnsafeBuffer(key), 0, key.length));
        deletes.put(name + " deleteRange", key -> other.deleteRange(key, Arrays.copyOf(key, key.length + 1)));
        return this;
    }

    /** Adds the commands of a machine client of the same engine or client, which leases use too. */
    WriteOrder add(final MachineClient machine) {
        puts.put("command", (key, value) -> machine.command(putCommand(key, value)));
        unfinished.put("commandAsync", key -> futures.add(machine.commandAsync(putCommand(key, EARLIER))));
        return this;
    }

    static byte[] putCommand(final byte[] key, final byte[] value) {
        final WriteBatch batch = new WriteBatch().put(key, value);
        final byte[] command = new byte[batch.lengthBytes()];
        batch.buffer().getBytes(0, command);
        return command;
    }

    private static void ignoreUnknown(final Runnable write) {
        try {
            write.run();
        } catch (final KeyValueException ex) {
            if (ex.status() != ReplyStatus.UNKNOWN) {
                throw ex;
            }
        }
    }

    void check() {
        final List<Runnable> checks = new ArrayList<>();
        unfinished.forEach((first, earlier) -> {
            puts.forEach((second, later) -> {
                final byte[] key = KeyCodec.LONG.encode(keyCount++);
                earlier.accept(key);
                later.accept(key, LATER);
                checks.add(() -> assertArrayEquals(LATER, store.get(key), first + ", then " + second));
            });
            deletes.forEach((second, later) -> {
                final byte[] key = KeyCodec.LONG.encode(keyCount++);
                earlier.accept(key);
                later.accept(key);
                checks.add(() -> assertNull(store.get(key), first + ", then " + second));
            });
        });
        checks.add(deleteFromIndexedTable());
        futures.forEach(store::await);
        store.sync();
        checks.forEach(Runnable::run);
    }

    /** These deletes read first, and that read need not see the earlier put. Returns the check. */
    private Runnable deleteFromIndexedTable() {
        final TypedTable<Long, String> indexed =
            store.table("indexed", KeyCodec.LONG, Codec.STRING, List.of(Index.of("value", KeyCodec.STRING, value -> value)));
        for (final KeyValueStore writer : writers) {
            final KeyValueTable raw = writer.table("indexed");
            futures.add(raw.putAsync(KeyCodec.LONG.encode(++keyCount), EARLIER));
            indexed.delete(keyCount);
            futures.add(raw.putAsync(KeyCodec.LONG.encode(++keyCount), EARLIER));
            indexed.deleteRange(KeyRange.prefix(KeyCodec.LONG.encode(keyCount)));
        }
        return () -> assertEquals(0, indexed.raw().count(), "putAsync, then a delete from an indexed table");
    }

    /** Keeps writes in flight before, during and after a change of the leader. Any of them may fail, but none may undo a later one that succeeded. */
    void checkAcknowledged(final KeyValueStore reader, final Supplier<CompletableFuture<?>> leaderChange) {
        final List<Consumer<byte[]>> earlier = List.copyOf(unfinished.values());
        final Map<byte[], CompletableFuture<Long>> later = new LinkedHashMap<>();
        CompletableFuture<?> change = null;
        for (int pairsLeft = 2 * PAIRS_AROUND_CHANGE; pairsLeft > 0; pairsLeft -= change == null || change.isDone() ? 1 : 0) {
            if (change == null && pairsLeft == PAIRS_AROUND_CHANGE) {
                change = leaderChange.get();
            }
            final byte[] key = KeyCodec.LONG.encode(keyCount++);
            try {
                earlier.get((int)(keyCount % earlier.size())).accept(key);
            } catch (final KeyValueException refused) {
                continue;
            }
            later.put(key, store.putAsync(key, LATER));
        }
        final List<byte[]> acknowledged = later.keySet().stream().filter(key -> later.get(key).handle((index, ex) -> ex == null).join()).toList();
        change.join();
        assertFalse(acknowledged.isEmpty());
        reader.sync();
        reader.multiGet(acknowledged).forEach(value -> assertArrayEquals(LATER, value));
    }
}
