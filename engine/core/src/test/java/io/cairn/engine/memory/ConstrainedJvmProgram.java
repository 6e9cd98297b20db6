package io.cairn.engine.memory;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import io.cairn.wal.io.system.PosixMemory;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** The child JVM of {@link ConstrainedJvmTest}. Prints its results as properties. */
final class ConstrainedJvmProgram {
    private static final int VALUE_BYTES = 500;
    private static final int RANGE_ROWS = 40;
    private static final int VIRTUAL_THREADS = 100_000;
    private static final int DESCENTS = 300;
    /** Kinds of request. Every request begins with a get. */
    private static final int PUT = 0;
    private static final int ITERATE = 1;
    private static final int PAGE = 2;
    private static final int GET = 3;

    private final Path dir;
    private final int keys;
    private final SplittableRandom random = new SplittableRandom(1);
    private final AtomicInteger errors = new AtomicInteger();
    private long cacheBytesMax;
    private long directBytesMax;
    private int overflows;

    private ConstrainedJvmProgram(final Path dir, final int keys) {
        this.dir = dir;
        this.keys = keys;
    }

    public static void main(final String[] arguments) throws Exception {
        final ConstrainedJvmProgram program = new ConstrainedJvmProgram(Path.of(arguments[1]).toRealPath(), Integer.parseInt(arguments[2]));
        try (StorageEngine engine = program.launch(); KeyValueStore store = engine.keyValueStore()) {
            program.fill(store);
            engine.takeSnapshot().get();
        }
        try (StorageEngine engine = program.launch(); KeyValueStore store = engine.keyValueStore()) {
            switch (arguments[0]) {
                case "virtual-threads" -> program.runVirtualThreads(store);
                case "stack-overflows" -> program.overflowStacks(store);
                case "stack-margin" -> program.writeAtEveryDepth(store);
                default -> program.readAll(store);
            }
            program.sample();
            System.out.println("failure=" + engine.failure());
        }
        System.out.println("errors=" + program.errors);
        System.out.println("overflows=" + program.overflows);
        System.out.println("cacheKib=" + (program.cacheBytesMax >> 10));
        System.out.println("directKib=" + (program.directBytesMax >> 10));
        System.out.println("openFiles=" + program.openFiles());
        System.out.println("nativeCode=" + PosixMemory.isAvailable());
    }

    private StorageEngine launch() {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).set("durability", "os"));
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] value(final int number) {
        return ByteBuffer.allocate(VALUE_BYTES).putInt(number).putInt(VALUE_BYTES - Integer.BYTES, number).array();
    }

    private static void check(final int number, final byte[] value) {
        if (!Arrays.equals(value(number), value)) {
            throw new AssertionError("key " + number + " has a wrong value");
        }
    }

    private void fill(final KeyValueStore store) {
        for (int first = 0; first < keys; first += 200) {
            final WriteBatch batch = new WriteBatch();
            for (int number = first; number < first + 200; number++) {
                batch.put(key(number), value(number));
            }
            store.write(batch);
        }
    }

    private void readAll(final KeyValueStore store) {
        for (int number = 0; number < keys; number++) {
            check(number, store.get(key(number)));
        }
    }

    /** All threads are runnable at once, and none ends before the last has made its request. */
    private void runVirtualThreads(final KeyValueStore store) throws ReflectiveOperationException, InterruptedException {
        final ExecutorService threads = (ExecutorService)Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
        final CountDownLatch start = new CountDownLatch(1);
        final CountDownLatch answered = new CountDownLatch(VIRTUAL_THREADS);
        for (int i = 0; i < VIRTUAL_THREADS; i++) {
            final int kind = i % 20 <= ITERATE ? i % 20 : i % 2 == 0 ? PAGE : GET;
            final int number = random.nextInt(keys - RANGE_ROWS);
            threads.submit(() -> {
                start.await();
                try {
                    request(store, kind, number);
                } catch (final RuntimeException | Error failure) {
                    onError(failure);
                }
                answered.countDown();
                answered.await();
                return null;
            });
        }
        start.countDown();
        threads.shutdown();
        while (!threads.awaitTermination(50, TimeUnit.MILLISECONDS)) {
            sample();
        }
    }

    private static void request(final KeyValueStore store, final int kind, final int number) {
        check(number, store.get(key(number)));
        if (kind == PUT) {
            store.put(key(number), value(number));
        } else if (kind == ITERATE) {
            try (RowIterator rows = store.iterate(KeyRange.all().from(key(number)))) {
                for (int i = 0; i < RANGE_ROWS; i++) {
                    check(number + i, rows.next().value());
                }
            }
        } else if (kind == PAGE) {
            final List<Row> rows = store.page(KeyRange.all().from(key(number)).atMost(RANGE_ROWS)).rows();
            for (int i = 0; i < RANGE_ROWS; i++) {
                check(number + i, rows.get(i).value());
            }
        }
    }

    /** A guard that stayed open would let the reads that follow fill the cache with the whole state. */
    private void overflowStacks(final KeyValueStore store) throws InterruptedException {
        // An overflow in a static initializer would leave its class unusable, as in any Java code.
        request(store, PAGE, 0);
        readAll(store);
        final Thread thread = new Thread(null, () -> {
            for (int i = 0; i < DESCENTS; i++) {
                descend(store, i % 10 == 9 ? PAGE : GET, key(random.nextInt(keys - RANGE_ROWS)));
            }
        }, "nesting", 200_000);
        thread.setUncaughtExceptionHandler((ended, failure) -> onError(failure));
        thread.start();
        thread.join();
        readAll(store);
        // The counters follow the engine with a delay.
        final long missed = counter(EngineCounter.CACHE_MISSES);
        while (counter(EngineCounter.CACHE_MISSES) == missed) {
            store.get(key(random.nextInt(keys)));
        }
    }

    /** Overflows the stack, and on the way back tries the read in every frame until it succeeds. */
    private void descend(final KeyValueStore store, final int kind, final byte[] key) {
        try {
            descend(store, kind, key);
        } catch (final StackOverflowError expected) {
            overflows++;
            if (kind == GET) {
                store.get(key);
            } else {
                store.page(KeyRange.all().from(key).atMost(RANGE_ROWS));
            }
        }
    }

    /** The writes pass through the depths at which each stack probe just succeeds, which leaves the engine's code the least room. */
    private void writeAtEveryDepth(final KeyValueStore store) throws InterruptedException {
        for (int number = 0; number < keys; number++) {
            request(store, PUT, number);
        }
        final Thread thread = new Thread(null, () -> {
            for (int i = 0; i < 4; i++) {
                writeWhileReturning(store);
            }
        }, "nesting", 250_000);
        thread.setUncaughtExceptionHandler((ended, failure) -> onError(failure));
        thread.start();
        thread.join();
        request(store, PUT, 0);
        readAll(store);
    }

    /** Overflows the stack, and on the way back puts a new key in every frame. */
    private void writeWhileReturning(final KeyValueStore store) {
        try {
            writeWhileReturning(store);
            final int number = keys + random.nextInt(1 << 20);
            store.put(key(number), value(number));
        } catch (final StackOverflowError expected) {
            overflows++;
        }
    }

    private void onError(final Throwable failure) {
        if (errors.getAndIncrement() == 0) {
            System.out.println("firstError=" + failure);
        }
    }

    private void sample() {
        cacheBytesMax = Math.max(cacheBytesMax, counter(EngineCounter.CACHE_USED));
        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream().filter(pool -> "direct".equals(pool.getName()))
            .forEach(pool -> directBytesMax = Math.max(directBytesMax, pool.getMemoryUsed()));
    }

    private long counter(final EngineCounter counter) {
        try (CountersView all = CountersView.open(dir.resolve("counters.dat"))) {
            return all.samples().stream().filter(sample -> sample.counter() == counter).findFirst().orElseThrow().value();
        }
    }

    private long openFiles() throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(this::isLinkIntoDirectory).count();
        }
    }

    private boolean isLinkIntoDirectory(final Path link) {
        try {
            return Files.readSymbolicLink(link).startsWith(dir);
        } catch (final IOException closedMeanwhile) {
            return false;
        }
    }
}
