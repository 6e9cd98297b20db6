package io.cairn.engine.embedded;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.page.PageArena;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Many threads, callbacks and iterators on the stores of one engine. */
@Timeout(120)
final class StoreThreadsTest {
    private static final byte[] KEY = {1};

    @TempDir
    private Path dir;

    private EngineContext context(final String mode) {
        return new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode).set("durability", "os");
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static CompletableFuture<Void> start(final Runnable task) {
        return CompletableFuture.runAsync(task, runnable -> new Thread(runnable).start());
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldReadWhileThePipelineIsStuckWithAnotherThreadsPut(final String mode) {
        try (StorageEngine engine = StorageEngine.launch(context(mode)); KeyValueStore store = engine.keyValueStore()) {
            store.put(KEY, key(1));
            final CompletableFuture<Void> stuck = new CompletableFuture<>();
            final CompletableFuture<Void> released = new CompletableFuture<>();
            EngineAccess.control(engine).submit(() -> {
                stuck.complete(null);
                released.join();
            });
            stuck.join();
            final CompletableFuture<Void> put = start(() -> store.put(KEY, key(2)));
            try {
                for (int i = 0; i < 1_000; i++) {
                    assertArrayEquals(key(1), store.get(KEY));
                    assertArrayEquals(key(1), store.multiGet(List.of(key(7), KEY)).get(1));
                    assertArrayEquals(key(1), store.scan(KeyRange.all()).get(0).value());
                }
            } finally {
                released.complete(null);
            }
            put.join();
            assertArrayEquals(key(2), store.get(KEY));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared", "dedicated"})
    void shouldSeeItsAsyncPutsWhileAnotherStoreIsRefused(final String mode) {
        try (StorageEngine engine = StorageEngine.launch(context(mode)); KeyValueStore store = engine.keyValueStore();
             KeyValueStore refused = engine.keyValueStore()) {
            for (int i = 0; i < 500; i++) {
                final CompletableFuture<Long> invalid = refused.putAsync(new byte[0], KEY);
                store.incrementAsync(KEY, 1);
                if (i % 50 > 40) {
                    assertEquals(String.valueOf(i + 1), new String(store.get(KEY), UTF_8));
                    assertEquals(ApplyStatus.KEY_EMPTY, assertThrows(KeyValueException.class, () -> refused.await(invalid)).status());
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldLetCallbacksBlockAndCallTheStore(final String mode) {
        try (StorageEngine engine = StorageEngine.launch(context(mode)); KeyValueStore store = engine.keyValueStore()) {
            final Object lock = new Object();
            final Set<String> threads = ConcurrentHashMap.newKeySet();
            final List<CompletableFuture<Void>> callbacks = new ArrayList<>();
            final Runnable callback = () -> {
                threads.add(Thread.currentThread().getName());
                synchronized (lock) {
                    store.incrementAsync(KEY, 1).join();
                    assertNotNull(store.get(KEY));
                }
            };
            synchronized (lock) {
                for (int i = 0; i < 48; i++) {
                    callbacks.add(store.putAsync(key(i), KEY).thenRun(callback));
                    store.put(key(i), KEY);
                }
                callbacks.add(engine.takeSnapshot().thenRun(callback));
                callbacks.add(engine.notice().thenRun(callback));
                store.putAsync(key(0), KEY).join();
            }
            callbacks.forEach(CompletableFuture::join);
            assertEquals("50", new String(store.get(KEY), UTF_8));
            // A callback on a future that is complete already runs where it is attached.
            threads.removeAll(Set.of("cairn-callbacks", Thread.currentThread().getName()));
            assertEquals(Set.of(), threads);
        }
    }

    @Test
    void shouldGiveTheValueOrClosedWhenTheEngineClosesUnderReaders() throws InterruptedException {
        final byte[] value = new byte[200_000];
        Arrays.fill(value, (byte)7);
        final CountDownLatch reading = new CountDownLatch(400);
        final List<CompletableFuture<Void>> readers;
        try (StorageEngine engine = StorageEngine.launch(context("callers"))) {
            final KeyValueStore store = engine.keyValueStore();
            store.put(KEY, value);
            readers = IntStream.range(0, 4).mapToObj(i -> start(() -> assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> {
                while (true) {
                    assertArrayEquals(value, i % 2 == 0 ? store.get(KEY) : store.scan(KeyRange.all()).get(0).value());
                    reading.countDown();
                }
            }).status()))).toList();
            reading.await();
        }
        readers.forEach(CompletableFuture::join);
    }

    @Test
    void shouldAllocateNothingButTheValueInAGet() {
        final var allocation = (com.sun.management.ThreadMXBean)ManagementFactory.getThreadMXBean();
        try (StorageEngine engine = StorageEngine.launch(context("callers")); KeyValueStore store = engine.keyValueStore()) {
            store.put(KEY, new byte[48]);
            store.get(KEY);
            final long before = allocation.getCurrentThreadAllocatedBytes();
            for (int i = 0; i < 20_000; i++) {
                store.get(KEY);
            }
            final long each = (allocation.getCurrentThreadAllocatedBytes() - before) / 20_000;
            assertTrue(each < 48 + 16 + 16, each + " bytes leave room for a second object");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3_000})
    void shouldSeekBothWaysInOneState(final int valueLength) {
        try (StorageEngine engine = StorageEngine.launch(context("callers")); KeyValueStore store = engine.keyValueStore()) {
            IntStream.range(0, 50).forEach(i -> store.put(key(2 * i), new byte[valueLength]));
            final KeyRange range = KeyRange.between(key(10), key(90));
            try (RowIterator up = store.iterate(range); RowIterator down = store.iterate(range.reversed())) {
                store.deleteRange(key(0), key(100));
                final int[][] soughtUpDown = {{41, 42, 40}, {88, 88, 88}, {200, -1, 88}, {0, 10, -1}, {20, 20, 20}};
                for (final int[] step : soughtUpDown) {
                    up.seek(key(step[0]));
                    down.seek(key(step[0]));
                    assertArrayEquals(key(step[1]), up.hasNext() ? up.next().key() : key(-1));
                    assertArrayEquals(key(step[2]), down.hasNext() ? down.next().key() : key(-1));
                }
            }
        }
    }

    @Test
    void shouldReleaseAnIteratorAtItsLastRowOrWhenItIsLeaked() {
        try (StorageEngine engine = StorageEngine.launch(context("callers")); KeyValueStore store = engine.keyValueStore()) {
            final PageArena arena = EngineInternals.storage(engine).state().tables().arena();
            store.put(KEY, new byte[10_000]);
            final RowIterator rows = store.iterate(KeyRange.all());
            assertEquals(1, arena.pinsHeld());
            rows.next();
            assertEquals(0, arena.pinsHeld());
            assertThrows(IllegalStateException.class, () -> rows.seek(KEY));

            store.iterate(KeyRange.all());
            while (arena.pinsHeld() > 0) {
                assertFalse(Thread.interrupted(), "the leaked iterator still has its pin");
                System.gc();
            }
        }
    }

    @Test
    void shouldCompleteFuturesOverALinkThatTheApplicationBuilt() {
        final Supplier<ManyToOneRingBuffer> rings =
            () -> new ManyToOneRingBuffer(RingMemory.allocate(4_096 + RingBufferDescriptor.TRAILER_LENGTH, "ring"));
        final AtomicBoolean hasEnded = new AtomicBoolean();
        final ClientLink link =
            new ClientLink(rings.get(), new ClientChannel(0, rings.get(), 512), 4, () -> true, hasEnded::get, () -> { }, () -> { }, () -> { });
        try (StoreGroup group = StoreGroup.remote(() -> new EmbeddedClient(link, null), Long.MAX_VALUE, false, null);
            KeyValueStore store = group.keyValueStore()) {
            final CompletableFuture<byte[]> value = store.getAsync(KEY);
            hasEnded.set(true);
            assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> store.await(value)).status());
        }
    }
}
