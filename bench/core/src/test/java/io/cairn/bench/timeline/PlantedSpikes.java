package io.cairn.bench.timeline;

import io.cairn.bench.pause.PauseDetector;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * The child process of {@link PlantedSpikesTest}: puts to a real engine in three phases, each disturbed in one way and labelled with the cause that
 * the report should find. On a busy host something else may delay a put more than the planted fault. So each fault is timed here, without JFR, and
 * planted again, larger, until it makes up three quarters of the slowest put.
 *
 * <p>Arguments: the data directory and the JSON file. To be frozen, it prints {@link #FREEZE} and the milliseconds, and waits for a byte of input.
 */
final class PlantedSpikes {
    private static final TracedOperation PUT = new TracedOperation("put", true);
    static final String FREEZE = "freeze ";

    private static final long MS = 1_000_000;
    private static final int ATTEMPTS_MAX = 10;
    private static final int FAULT_MS = 200;
    private static final int BALLAST_OBJECTS = 1_500_000;
    private static final int PUTS_AROUND_FAULT = 20;
    private static final long TIMEOUT_S = 60;

    private final AtomicReference<CompletableFuture<Interval>> slowFsync = new AtomicReference<>();
    private volatile long faultMs;
    private Object[] ballast;

    private record Interval(long startNs, long endNs) {
        static final Interval NONE = new Interval(0, 0);

        long lengthNs() {
            return endNs - startNs;
        }

        Interval orLonger(final Interval other) {
            return other.lengthNs() > lengthNs() ? other : this;
        }
    }

    public static void main(final String[] arguments) throws Exception {
        new PlantedSpikes().run(Path.of(arguments[0]), Path.of(arguments[1]));
    }

    private void run(final Path directory, final Path json) throws Exception {
        final EngineContext context = new EngineContext().dataDirectory(directory).profile("small").set("durability", "group")
            .set("wal.force.method", "pwrite").storageIo(slowed(StorageIo.class, new MappedStorageIo()));
        try (TimelineRecorder timelines = TimelineRecorder.start(); StorageEngine engine = StorageEngine.launch(context)) {
            final KeyValueStore store = engine.keyValueStore();
            store.put(new byte[8], new byte[8]);
            timelines.add("fsync", true, true, plant(store, () -> { }, this::delayFsync));
            timelines.add("host pause", true, true, plant(store, () -> { }, this::freeze));
            timelines.add("GC pause", true, true, plant(store, this::addBallast, PlantedSpikes::collect));
            ballast = null;
            final Document document = new Document("planted", "small", "group", Map.of(), Map.of(), List.of(), List.of(), List.of(), Map.of());
            Files.writeString(json, Json.write(timelines.addTo(document).toJson()));
        }
    }

    private PhaseTrace plant(final KeyValueStore store, final Runnable preparation, final Callable<Interval> fault) throws Exception {
        try (PauseDetector detector = PauseDetector.start()) {
            return new PhaseTrace(traceFault(store, preparation, fault), false, detector.stop());
        }
    }

    private List<LatencyTrace> traceFault(final KeyValueStore store, final Runnable preparation, final Callable<Interval> fault) throws Exception {
        for (int attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
            faultMs = (long) FAULT_MS * attempt;
            preparation.run();
            final LatencyTrace trace = new LatencyTrace();
            final Semaphore puts = new Semaphore(0);
            final AtomicBoolean isOver = new AtomicBoolean();
            final CompletableFuture<Interval> load = CompletableFuture.supplyAsync(() -> load(store, trace, puts, isOver));
            awaitPuts(puts);
            final Interval planted = fault.call();
            awaitPuts(puts);
            isOver.set(true);
            final Interval slowest = load.get(TIMEOUT_S, TimeUnit.SECONDS);
            if (4 * (Math.min(planted.endNs, slowest.endNs) - Math.max(planted.startNs, slowest.startNs)) >= 3 * slowest.lengthNs()) {
                return List.of(trace);
            }
        }
        throw new IllegalStateException("none of " + ATTEMPTS_MAX + " planted faults delayed the slowest put");
    }

    private static void awaitPuts(final Semaphore puts) throws InterruptedException {
        puts.drainPermits();
        if (!puts.tryAcquire(PUTS_AROUND_FAULT, TIMEOUT_S, TimeUnit.SECONDS)) {
            throw new IllegalStateException("the puts have stopped");
        }
    }

    /** Each put is due a millisecond after the last answer, so no fault falls between two. Returns the slowest. */
    private static Interval load(final KeyValueStore store, final LatencyTrace trace, final Semaphore puts, final AtomicBoolean isOver) {
        Interval slowest = Interval.NONE;
        long dueNs = System.nanoTime();
        while (!isOver.get()) {
            while (dueNs - System.nanoTime() > 0) {
                LockSupport.parkNanos(dueNs - System.nanoTime());
            }
            store.put(new byte[8], new byte[8]);
            final long endNs = System.nanoTime();
            trace.record(PUT, dueNs, endNs);
            slowest = slowest.orLonger(new Interval(dueNs, endNs));
            dueNs = endNs + MS;
            puts.release();
        }
        return slowest;
    }

    private Interval delayFsync() throws Exception {
        final CompletableFuture<Interval> delay = new CompletableFuture<>();
        slowFsync.set(delay);
        return delay.get(TIMEOUT_S, TimeUnit.SECONDS);
    }

    /** The real disk, except that the next fsync of the log takes long once {@link #slowFsync} is set. */
    private <T> T slowed(final Class<T> type, final T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if ("force".equals(method.getName()) && ((StorageFile) real).path().getParent().endsWith("wal")
                && !"segment-allocator".equals(Thread.currentThread().getName()) && slowFsync.get() != null) {
                final long startNs = System.nanoTime();
                final Interval gap = longestGapUntil(() -> System.nanoTime() - startNs >= faultMs * MS);
                slowFsync.getAndSet(null).complete(8 * gap.lengthNs() > faultMs * MS ? Interval.NONE : new Interval(startNs, System.nanoTime()));
            }
            try {
                final Object result = method.invoke(real, arguments);
                return result instanceof final StorageFile file ? slowed(StorageFile.class, file) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private Interval freeze() throws Exception {
        final long collectedMs = collectionMs();
        final AtomicBoolean isAsked = new AtomicBoolean();
        final Interval gap = longestGapUntil(() -> {
            if (!isAsked.getAndSet(true)) {
                System.out.println(FREEZE + faultMs);
            }
            return System.in.available() > 0;
        });
        return System.in.read() >= 0 && collectionMs() == collectedMs ? gap : Interval.NONE;
    }

    /** The longest time in which this thread did not run. Gives up after the timeout. */
    private static Interval longestGapUntil(final Callable<Boolean> isDone) throws Exception {
        final long startNs = System.nanoTime();
        Interval longest = Interval.NONE;
        long previousNs = startNs;
        for (boolean isLast = false; !isLast;) {
            if (previousNs - startNs > TimeUnit.SECONDS.toNanos(TIMEOUT_S)) {
                throw new IllegalStateException("the fault did not end");
            }
            isLast = isDone.call();
            LockSupport.parkNanos(MS);
            final long nowNs = System.nanoTime();
            longest = longest.orLonger(new Interval(previousNs, nowNs));
            previousNs = nowNs;
        }
        return longest;
    }

    private void addBallast() {
        for (int i = 0; i < BALLAST_OBJECTS; i++) {
            ballast = new Object[] {ballast};
        }
    }

    private static Interval collect() {
        final long collectedMs = collectionMs();
        final long startNs = System.nanoTime();
        System.gc();
        final Interval call = new Interval(startNs, System.nanoTime());
        return 4 * (collectionMs() - collectedMs) * MS >= 3 * call.lengthNs() ? call : Interval.NONE;
    }

    private static long collectionMs() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum();
    }
}
