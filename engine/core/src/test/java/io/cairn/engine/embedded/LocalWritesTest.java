package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

/** Under {@code callers} a store writes on its caller's thread, without rings or a session. That must change nothing but its speed. */
@Timeout(value = 120, threadMode = SEPARATE_THREAD)
@Tag("c2")
final class LocalWritesTest {
    private static final byte[] COUNTER = bytes("counter");

    @TempDir
    private Path dir;

    private EngineContext context(final String mode, final String durability) {
        return context(mode).dataDirectory(dir.resolve(mode + durability)).set("durability", durability);
    }

    private EngineContext context(final String mode) {
        return new EngineContext().dataDirectory(dir.resolve(mode)).profile("small").set("threading.mode", mode).set("durability", "os")
            .set("snapshot.close.timeout", "0").set("wal.record.max", "1570k");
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

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    void shouldLogNothingButItsCommands(final String durability) {
        try (StorageEngine engine = StorageEngine.launch(context("auto", durability)); KeyValueStore store = engine.keyValueStore()) {
            final long first = engine.appendedIndex() + 1;
            assertEquals(first, store.put(COUNTER, bytes(1)));
            assertEquals(first + 1, store.putAsync(COUNTER, bytes(2)).join());
            assertEquals(first + 2, store.write(new WriteBatch().put(COUNTER, bytes(3))).index());
            store.transaction(transaction -> {
                transaction.put(COUNTER, bytes(4));
                return null;
            });
            assertEquals(5, store.increment(COUNTER, 1));
            assertEquals(first + 4, engine.appendedIndex());
            assertEquals(0, EngineInternals.pipeline(engine).counts().sessions.get());
            assertEquals(0, EngineInternals.pipeline(engine).ingress().producerPosition());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    void shouldReachTheTreeWithinSixteenFramesOfTheCaller(final String durability) {
        try (Cairn cairn = Cairn.open(context("auto", durability))) {
            final Thread caller = Thread.currentThread();
            final List<String> frames = new ArrayList<>();
            EngineInternals.storage(cairn.engine()).state().tables().listen(new WriteListener() {
                @Override
                public void onPut(
                    final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value,
                    final int valueOffset, final int valueLength) {
                    if (Thread.currentThread() == caller) {
                        frames.addAll(StackWalker.getInstance(StackWalker.Option.SHOW_HIDDEN_FRAMES).walk(stack -> stack.skip(1)
                            .takeWhile(frame -> !LocalWritesTest.class.getName().equals(frame.getClassName()))
                            .map(frame -> frame.getClassName() + "." + frame.getMethodName()).toList()));
                    }
                }

                @Override
                public void onRemove(final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final long rows) {
                    throw new AssertionError("nothing is removed");
                }
            });
            // The engine's thread may happen to apply a put.
            for (int attempt = 0; attempt < 1_000 && frames.isEmpty(); attempt++) {
                cairn.put(COUNTER, COUNTER);
            }
            assertEquals(BTree.class.getName() + ".put", frames.get(0));
            assertTrue(frames.size() <= 16, frames::toString);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "auto, os, 100, 2000", "auto, os, 50000, 100", "auto, group, 100, 200", "dedicated, os, 100, 200", "dedicated, group, 50000, 20",
        "shared, os, 100, 200", "single, group, 100, 50", "invoker, os, 100, 200"})
    void shouldAllocateNothingInAWarmPut(final String mode, final String durability, final int valueBytes, final int count) {
        final var allocation = (com.sun.management.ThreadMXBean)ManagementFactory.getThreadMXBean();
        final byte[] value = new byte[valueBytes];
        try (Cairn cairn = Cairn.open(context(mode, durability))) {
            // Rare events, such as a new log segment, allocate. They cannot fall into every round.
            long leastBytes = Long.MAX_VALUE;
            for (int round = 0; round < 20 && leastBytes > 0; round++) {
                final long before = allocation.getCurrentThreadAllocatedBytes();
                for (int i = 0; i < count; i++) {
                    cairn.put(COUNTER, value);
                }
                leastBytes = Math.min(leastBytes, (allocation.getCurrentThreadAllocatedBytes() - before) / count);
            }
            assertEquals(0, leastBytes);
        }
    }

    /** The window is smaller than the number of threads, so calls are queued, and a refusal makes the window send others again. */
    @Test
    void shouldGiveEachPutItsOwnReplyWhileCallsAreReused() {
        final Set<Long> indexes = ConcurrentHashMap.newKeySet();
        try (Cairn cairn = Cairn.open(context("dedicated", "os").set("client.inflight.max", "4"))) {
            IntStream.range(0, 8).mapToObj(thread -> CompletableFuture.runAsync(() -> {
                for (int i = 0; i < Integer.getInteger("reusedPuts", 200); i++) {
                    if (i % 50 == thread) {
                        assertThrows(KeyValueException.class, () -> cairn.put(new byte[0], COUNTER));
                    }
                    assertTrue(indexes.add(cairn.put(bytes(thread), bytes(i))));
                    assertArrayEquals(bytes(i), cairn.get(bytes(thread)));
                }
            }, task -> new Thread(task).start())).toList().forEach(CompletableFuture::join);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    void shouldKeepTheOrderOfWritesThatWaitAndFailOnlyTheRefusedOne(final String durability) {
        try (StorageEngine engine = StorageEngine.launch(context("callers", durability)); KeyValueStore store = engine.keyValueStore()) {
            final CompletableFuture<Void> released = holdWriterLock(engine);
            final List<CompletableFuture<Long>> sums = new ArrayList<>();
            final CompletableFuture<Long> refused;
            final CompletableFuture<byte[]> read;
            try {
                IntStream.range(0, 20).forEach(i -> sums.add(store.incrementAsync(COUNTER, 1)));
                refused = store.putAsync(new byte[0], COUNTER);
                IntStream.range(0, 20).forEach(i -> sums.add(store.incrementAsync(COUNTER, 1)));
                read = store.getAsync(COUNTER);
                Thread.currentThread().interrupt();
                assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> store.put(bytes("late"), bytes(1))).status());
                assertTrue(Thread.interrupted());
            } finally {
                released.complete(null);
            }
            store.put(bytes("next"), bytes(2));
            assertEquals(LongStream.rangeClosed(1, 40).boxed().toList(), sums.stream().map(CompletableFuture::join).toList());
            assertEquals(ApplyStatus.KEY_EMPTY, assertThrows(KeyValueException.class, () -> store.await(refused)).status());
            assertArrayEquals(bytes(40), read.join());
            assertArrayEquals(bytes(1), store.get(bytes("late")), "the interrupted put kept its own bytes");
            assertArrayEquals(bytes(2), store.get(bytes("next")));
        }
    }

    @Test
    void shouldBlockAnAsynchronousWriterWhileItsWindowIsFull() throws InterruptedException {
        try (StorageEngine engine = StorageEngine.launch(context("callers").set("client.inflight.max", "4"));
            KeyValueStore store = engine.keyValueStore()) {
            final CompletableFuture<Void> released = holdWriterLock(engine);
            final AtomicInteger submitted = new AtomicInteger();
            final Thread writer = new Thread(() -> IntStream.range(0, 9).forEach(i -> {
                store.incrementAsync(COUNTER, 1);
                submitted.incrementAndGet();
            }));
            try {
                writer.start();
                while (EngineInternals.pipeline(engine).clients().backPressuredCount() == 0 && writer.isAlive()) {
                    assertFalse(Thread.interrupted(), "the writer was never held back");
                    Thread.yield();
                }
                assertEquals(4, submitted.get());
            } finally {
                released.complete(null);
            }
            writer.join();
            assertArrayEquals(bytes(9), store.get(COUNTER));
        }
    }

    @Test
    void shouldReportClosedFromAnIteratorThatWaitsForItsVersion() throws InterruptedException {
        final StorageEngine engine = StorageEngine.launch(context("callers"));
        final KeyValueStore store = engine.keyValueStore();
        IntStream.range(0, 100).forEach(i -> store.put(bytes(i), new byte[10_000]));
        final CompletableFuture<Void> released = holdWriterLock(engine);
        final Thread closer = new Thread(engine::close);
        try {
            assertEquals(100, store.scan(KeyRange.all()).size(), "a version needs no lock");
            // As if the holder of the lock were in the middle of an entry.
            EngineAccess.tables(engine).current().beginChange();
            final CompletableFuture<Integer> status = new CompletableFuture<>();
            final Thread reader = new Thread(() -> {
                try (RowIterator rows = store.iterate(KeyRange.all())) {
                    status.completeExceptionally(new AssertionError("an iterator was opened: " + rows));
                } catch (final KeyValueException ex) {
                    status.complete(ex.status());
                } catch (final RuntimeException ex) {
                    status.completeExceptionally(ex);
                }
            });
            reader.start();
            while (reader.getState() != Thread.State.TIMED_WAITING && !status.isDone()) {
                Thread.yield();
            }
            closer.start();
            assertEquals(ReplyStatus.CLOSED, status.join());
        } finally {
            released.complete(null);
        }
        closer.join();
    }

    /** Blocks the engine's thread inside a duty cycle until the returned future is completed. */
    private static CompletableFuture<Void> holdWriterLock(final StorageEngine engine) {
        final CompletableFuture<Void> stuck = new CompletableFuture<>();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        EngineAccess.control(engine).submit(() -> {
            stuck.complete(null);
            released.join();
        });
        stuck.join();
        return released;
    }

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    @EnabledForJreRange(min = JRE.JAVA_21)
    void shouldServeVirtualThreadsOfWhichSomeHoldMonitors(final String durability) throws Exception {
        final ExecutorService threads = (ExecutorService)Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
        try (StorageEngine engine = StorageEngine.launch(context("callers", durability)); KeyValueStore store = engine.keyValueStore()) {
            final List<Callable<Long>> tasks = IntStream.range(0, 2_000).<Callable<Long>>mapToObj(task -> () -> {
                if (task % 50 != 0) {
                    return store.increment(COUNTER, 1);
                }
                synchronized (new Object()) {
                    return store.increment(COUNTER, 1);
                }
            }).toList();
            final Set<Long> sums = new HashSet<>();
            for (final Future<Long> sum : threads.invokeAll(tasks)) {
                sums.add(sum.get());
            }
            assertEquals(tasks.size(), sums.size());
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void shouldLoseNoWriteWhenSignallingAnotherClientFails() {
        try (StorageEngine engine = StorageEngine.launch(context("callers", "group")); KeyValueStore store = engine.keyValueStore()) {
            final Thread caller = Thread.currentThread();
            final AtomicInteger failures = new AtomicInteger();
            final ClientChannel other = EngineInternals.pipeline(engine).clients().register(1);
            new ReplyPublisher(EngineInternals.pipeline(engine).clients()).refuse(other.id(), 0, ReplyStatus.CLOSED);
            other.listener(() -> {
                if (Thread.currentThread() == caller && failures.incrementAndGet() % 2 == 1) {
                    throw new OutOfMemoryError("injected");
                }
            });
            long lastIndex = 0;
            for (int number = 0; failures.get() < 20; number++) {
                try {
                    final long index = store.put(bytes(number), bytes(number));
                    assertTrue(index > lastIndex, "the reply of an earlier put");
                    assertArrayEquals(bytes(number), store.get(bytes(number)));
                } catch (final OutOfMemoryError unknownOutcome) {
                    assertTrue(engine.isServing());
                }
                lastIndex = engine.appendedIndex();
            }
            EngineInternals.pipeline(engine).clients().unregister(other);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"os", "group"})
    @Tag("full")
    void shouldGiveEachOfManyThreadsItsOwnReplies(final String durability) {
        try (StorageEngine engine = StorageEngine.launch(context("callers", durability)); KeyValueStore store = engine.keyValueStore()) {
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
            final String durability = round < 4 ? "os" : "group";
            final CountDownLatch writing = new CountDownLatch(threads);
            final StorageEngine closed = StorageEngine.launch(context("callers", durability));
            final KeyValueStore shared = closed.keyValueStore();
            final List<CompletableFuture<List<Integer>>> writers = start(threads, thread -> putUntilClosed(shared, bytes(thread), writing));
            writing.await();
            closed.close();

            assertNull(closed.failure());
            try (StorageEngine engine = StorageEngine.launch(context("callers", durability)); KeyValueStore store = engine.keyValueStore()) {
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
