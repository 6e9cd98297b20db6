package io.cairn.engine;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.DirectCommand;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Under {@code callers} without fsync, a blocking write of one key bypasses the rings. That must change nothing but its speed. */
@Timeout(120)
final class DirectCommandTest {
    private static final byte[] COUNTER = bytes("counter");

    @TempDir
    private Path dir;

    private EngineContext context(final String mode) {
        return new EngineContext().dataDirectory(dir.resolve(mode)).profile("small").set("threading.mode", mode).set("durability", "os")
            .set("snapshot.close.timeout", "0");
    }

    private static byte[] bytes(final Object text) {
        return text.toString().getBytes(UTF_8);
    }

    private static <T> List<CompletableFuture<T>> start(final int threads, final IntFunction<T> task) {
        return IntStream.range(0, threads)
            .mapToObj(thread -> CompletableFuture.supplyAsync(() -> task.apply(thread), runnable -> new Thread(runnable).start())).toList();
    }

    @Test
    @Tag("full")
    void shouldAnswerAndReplayLikeCommandsThatTakeTheRings() {
        assertEquals(outcomes("shared"), outcomes("callers"));
    }

    private List<Object> outcomes(final String mode) {
        final Random random = new Random(5);
        final List<Object> outcomes = new ArrayList<>();
        for (int life = 0; life < 3; life++) {
            try (StorageEngine engine = StorageEngine.launch(context(mode)); KeyValueStore store = engine.keyValueStore()) {
                for (int step = 0; step < 1_500; step++) {
                    final byte[] key = bytes(random.nextInt(30));
                    try {
                        outcomes.add(write(store, key, random));
                    } catch (final KeyValueException refused) {
                        outcomes.add("refused with " + refused.status());
                    }
                    outcomes.add(Arrays.toString(store.get(key)));
                }
            }
        }
        return outcomes;
    }

    private static Object write(final KeyValueStore store, final byte[] key, final Random random) {
        final byte[] value = bytes(random.nextInt(4) == 0 ? "text" : random.nextInt(3));
        return switch (random.nextInt(10)) {
            case 0 -> store.delete(key);
            case 1 -> store.increment(key, 1);
            case 2 -> store.putIfAbsent(key, value);
            case 3 -> store.compareAndSet(key, bytes(1), value);
            case 4 -> store.put(key, value, Duration.ofDays(1)) > 0;
            case 5 -> random.nextInt(30) == 0 ? store.put(key, new byte[4 << 20]) : store.put(new byte[0], value);
            case 6 -> {
                final CompletableFuture<Long> earlier = store.putAsync(key, bytes("overwritten"));
                yield store.put(key, value) > earlier.join();
            }
            default -> store.put(key, value) > 0;
        };
    }

    @Test
    void shouldReportAFailedPutAndGoOn() {
        try (StorageEngine engine = StorageEngine.launch(context("callers"))) {
            final KeyValueStore store = engine.keyValueStore();
            final KeyValueTable dropped = store.createTable("dropped");
            store.dropTable("dropped");
            for (int number = 0; number < 50; number++) {
                assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, () -> dropped.put(COUNTER, COUNTER)).status());
                store.put(COUNTER, bytes(number));
                assertArrayEquals(bytes(number), store.get(COUNTER));
            }
            store.close();
            assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> store.put(COUNTER, COUNTER)).status());
        }
    }

    @Test
    void shouldRepeatAPutWhoseSessionHasExpired() {
        final AtomicLong skippedNs = new AtomicLong();
        final EngineContext context = context("callers").set("session.timeout", "60s")
            .clocks(() -> System.currentTimeMillis() + skippedNs.get() / 1_000_000, () -> System.nanoTime() + skippedNs.get());
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            long lastIndex = 0;
            for (int number = 0; number < 20; number++) {
                final long index = store.put(COUNTER, bytes(number));
                assertTrue(index > lastIndex + 1, "a new session is opened first");
                lastIndex = index;
                assertArrayEquals(bytes(number), store.get(COUNTER));
                skippedNs.addAndGet(Duration.ofMinutes(2).toNanos());
            }
        }
    }

    @Test
    void shouldLoseNoWriteWhenSignallingAnotherClientFails() {
        try (StorageEngine engine = StorageEngine.launch(context("callers")); KeyValueStore store = engine.keyValueStore()) {
            store.put(COUNTER, COUNTER);
            final Thread caller = Thread.currentThread();
            final AtomicInteger failures = new AtomicInteger();
            final ClientChannel other = engine.pipeline().clients().register(1);
            new ReplyPublisher(engine.pipeline().clients()).refuse(other.id(), 0, ReplyStatus.CLOSED);
            other.listener(() -> {
                if (Thread.currentThread() == caller && isInDirectCommand() && failures.incrementAndGet() % 2 == 1) {
                    throw new OutOfMemoryError("injected");
                }
            });

            for (int number = 0; failures.get() < 20; number++) {
                try {
                    store.put(bytes(number), bytes(number));
                } catch (final OutOfMemoryError notTaken) {
                    assertNull(store.get(bytes(number)));
                    continue;
                }
                assertArrayEquals(bytes(number), store.get(bytes(number)));
            }
        }
    }

    private static boolean isInDirectCommand() {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame -> DirectCommand.class.getName().equals(frame.getClassName())));
    }

    @Test
    @Tag("full")
    void shouldGiveEachOfManyThreadsItsOwnReplies() {
        try (StorageEngine engine = StorageEngine.launch(context("callers")); KeyValueStore store = engine.keyValueStore()) {
            final long distinctSums = start(64, thread -> IntStream.range(0, 200).mapToObj(step -> {
                store.put(bytes(thread), bytes(step));
                assertEquals(step % 2 == 0, store.compareAndSet(bytes(thread), bytes(step & ~1), COUNTER));
                return store.increment(COUNTER, 1);
            }).toList()).stream().flatMap(sums -> sums.join().stream()).distinct().count();

            assertEquals(64 * 200, distinctSums);
            assertArrayEquals(bytes(64 * 200), store.get(COUNTER));
        }
    }

    @Test
    @Tag("full")
    void shouldKeepWhatItAcknowledgedAndNothingThatItRefusedWhileTheEngineCloses() throws InterruptedException {
        for (int round = 0; round < 6; round++) {
            final int threads = 1 + round % 2 * 3;
            final CountDownLatch writing = new CountDownLatch(threads);
            final StorageEngine closed = StorageEngine.launch(context("callers"));
            final KeyValueStore shared = closed.keyValueStore();
            final List<CompletableFuture<List<Integer>>> writers = start(threads, thread -> putUntilClosed(shared, bytes(thread), writing));
            writing.await();
            closed.close();

            assertNull(closed.failure());
            try (StorageEngine engine = StorageEngine.launch(context("callers")); KeyValueStore store = engine.keyValueStore()) {
                for (int thread = 0; thread < threads; thread++) {
                    final int stored = Integer.parseInt(new String(store.get(bytes(thread)), UTF_8));
                    assertTrue(writers.get(thread).join().contains(stored), stored + " is not in " + writers.get(thread).join());
                }
            }
        }
    }

    /** @return the values that the key may have afterwards. */
    private static List<Integer> putUntilClosed(final KeyValueStore store, final byte[] key, final CountDownLatch writing) {
        for (int number = 0; ; number++) {
            try {
                store.put(key, bytes(number));
            } catch (final KeyValueException ex) {
                return ex.status() == ReplyStatus.UNKNOWN ? List.of(number - 1, number) : List.of(number - 1);
            }
            if (number == 500) {
                writing.countDown();
            }
        }
    }
}
