package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.Jdks;
import io.cairn.threads.VirtualThreads;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Virtual threads that get no carrier, wherever they lost it, stop no other caller. The program runs on a JDK that has them. */
@Tag("full")
final class BusyCarriersTest {
    private static final int CARRIERS = 2;
    private static final int WRITERS = 32;
    private static final int ROUNDS = 25;
    private static final int KEYS = 4_000;
    private static final long TIMEOUT_S = 30;
    private static final byte[] COUNTER = "counter".getBytes(UTF_8);

    private final AtomicLong increments = new AtomicLong();
    private final AtomicInteger computingCount = new AtomicInteger();
    private volatile boolean isComputing;
    private volatile boolean isStopping;

    @Test
    void shouldServePlatformThreadsWhileEveryCarrierIsBusy(@TempDir final Path dir) throws IOException, InterruptedException {
        final List<String> options = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-Djdk.virtualThreadScheduler.parallelism=" + CARRIERS,
            "-Djdk.virtualThreadScheduler.maxPoolSize=" + CARRIERS);
        Jdks.run(Jdks.withVirtualThreads(), options, dir.resolve("output"), 0, BusyCarriersTest.class, dir.toString());
    }

    public static void main(final String[] arguments) {
        try {
            final ExecutorService virtual = (ExecutorService)Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
            checkPinning(virtual);
            for (final String setting : List.of("durability=os", "durability=group", "state.cache.size=64k", "threading.mode=shared")) {
                System.out.println(setting);
                final String[] pair = setting.split("=");
                try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(Path.of(arguments[0], setting)).profile("small")
                    .set("client.inflight.max", "4").set("durability", "os").set(pair[0], pair[1]))) {
                    new BusyCarriersTest().run(cairn, virtual);
                }
            }
            Runtime.getRuntime().halt(0);
        } catch (final ReflectiveOperationException | InterruptedException | ExecutionException | TimeoutException | RuntimeException ex) {
            fail(ex);
        }
    }

    /** Halts without closing the store, which would wait for the calls that hang. */
    private static void fail(final Throwable cause) {
        Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), cause);
        Runtime.getRuntime().halt(1);
    }

    /** Pinned threads that park keep their carriers, so no more than that many are ever inside. */
    private static void checkPinning(final ExecutorService virtual) throws InterruptedException, ExecutionException {
        final AtomicInteger inside = new AtomicInteger();
        final Callable<Object> task = Executors.callable(() -> VirtualThreads.runPinned(() -> {
            assertTrue(inside.incrementAndGet() <= CARRIERS, "a pinned thread has left its carrier");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            inside.decrementAndGet();
        }));
        for (final Future<Object> result : virtual.invokeAll(List.of(task, task, task, task, task, task))) {
            result.get();
        }
    }

    private void run(final Cairn cairn, final ExecutorService virtual) throws InterruptedException, ExecutionException, TimeoutException {
        for (int key = 0; key < KEYS; key += 100) {
            final WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 100; i++) {
                batch.put(key(key + i), new byte[200]);
            }
            cairn.write(batch);
        }
        cairn.engine().takeSnapshot().get();
        final List<Future<?>> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            final boolean holdsMonitor = i % 4 == 0;
            writers.add(virtual.submit(() -> callUntilStopped(cairn, holdsMonitor)));
        }
        final ExecutorService platform = Executors.newSingleThreadExecutor();
        try {
            for (int round = 0; round < ROUNDS; round++) {
                final long target = increments.get() + WRITERS;
                await(() -> increments.get() >= target);
                isComputing = true;
                await(() -> computingCount.get() == CARRIERS);
                platform.submit(() -> call(cairn)).get(TIMEOUT_S, TimeUnit.SECONDS);
                isComputing = false;
                await(() -> computingCount.get() == 0);
            }
        } catch (final TimeoutException ex) {
            fail(ex);
        }
        isStopping = true;
        for (final Future<?> writer : writers) {
            writer.get(TIMEOUT_S, TimeUnit.SECONDS);
        }
        assertEquals(increments.get(), cairn.increment(COUNTER, 0));
        assertNull(cairn.engine().failure());
        platform.shutdown();
    }

    private void callUntilStopped(final Cairn cairn, final boolean holdsMonitor) {
        final Object monitor = new Object();
        while (!isStopping) {
            if (holdsMonitor) {
                // Before JDK 24 this thread keeps its carrier while it waits.
                synchronized (monitor) {
                    call(cairn);
                }
            } else {
                call(cairn);
            }
            if (isComputing) {
                computingCount.incrementAndGet();
                while (isComputing) {
                    Thread.onSpinWait();
                }
                computingCount.decrementAndGet();
            }
            Thread.yield();
        }
    }

    private void call(final Cairn cairn) {
        final byte[] key = key(ThreadLocalRandom.current().nextInt(KEYS));
        cairn.put(key, new byte[200]);
        cairn.incrementAsync(COUNTER, 1);
        assertEquals(200, cairn.await(cairn.getAsync(key(ThreadLocalRandom.current().nextInt(KEYS)))).length);
        cairn.increment(COUNTER, 1);
        increments.addAndGet(2);
    }

    private static void await(final BooleanSupplier condition) throws TimeoutException {
        final long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNs > TimeUnit.SECONDS.toNanos(TIMEOUT_S)) {
                throw new TimeoutException("the virtual threads make no progress");
            }
            LockSupport.parkNanos(TimeUnit.MICROSECONDS.toNanos(200));
        }
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}
