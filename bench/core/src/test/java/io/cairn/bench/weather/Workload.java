package io.cairn.bench.weather;

import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.process.Threads;
import io.cairn.engine.client.KeyValueStore;

import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Offers calls at a fixed rate: of ten, eight are puts of 10 kB, one is a get and one an increment. A sound store completes them all, whatever the
 * machine's speed. It may use only the API of every release that it compares. Its own thread calls between {@link #start} and
 * {@link #stop}, and otherwise the trial's does.
 */
final class Workload {
    static final int CALLS_PER_SECOND = 250;
    static final long INTERVAL_NS = SECONDS.toNanos(1) / CALLS_PER_SECOND;
    private static final int IN_FLIGHT_MAX = 2 * CALLS_PER_SECOND;
    private static final int BATCH_ROWS = 32;
    private static final byte[] COUNTER = AnswerChecker.key(-1);

    private final AnswerChecker checker;
    private final SplittableRandom random = new SplittableRandom(1);
    private final Semaphore room = new Semaphore(IN_FLIGHT_MAX);
    private final AtomicLong completed = new AtomicLong();
    private final AtomicLong errors = new AtomicLong();
    private final AtomicReference<Throwable> firstError = new AtomicReference<>();
    private BackgroundLoop loop;
    private long nextRow;
    private long calls;

    Workload(final AnswerChecker checker) {
        this.checker = checker;
    }

    /** Writes at least that many rows as fast as the store takes them. */
    void fill(final KeyValueStore store, final int rows) {
        for (int written = 0; written < rows; written += BATCH_ROWS) {
            IntStream.range(0, BATCH_ROWS).mapToObj(i -> put(store)).toList().forEach(store::await);
        }
    }

    /** Makes one call of each kind, and throws if one fails. */
    void probe(final KeyValueStore store) {
        store.await(put(store));
        store.await(increment(store));
        store.await(getAny(store));
    }

    void start(final KeyValueStore store) {
        final long startNs = System.nanoTime();
        calls = 0;
        loop = new BackgroundLoop("load", () -> {
            Threads.sleep(startNs + ++calls * INTERVAL_NS - System.nanoTime());
            if (room.tryAcquire()) {
                call(store).whenComplete((ignored, failure) -> onAnswer(failure));
            }
        });
        loop.start();
    }

    private CompletableFuture<Void> call(final KeyValueStore store) {
        try {
            return switch ((int) (calls % 10)) {
                case 0 -> getAny(store);
                case 5 -> increment(store);
                default -> put(store);
            };
        } catch (final RuntimeException ex) {
            return CompletableFuture.failedFuture(ex);
        }
    }

    private CompletableFuture<Void> put(final KeyValueStore store) {
        final long row = nextRow++;
        return store.putAsync(AnswerChecker.key(row), AnswerChecker.value(row)).thenRun(() -> checker.onPut(row));
    }

    private CompletableFuture<Void> increment(final KeyValueStore store) {
        final long countMin = checker.beginIncrement();
        return store.incrementAsync(COUNTER, 1).thenAccept(count -> checker.onIncrement(countMin, count));
    }

    /** A stale read would miss the newest row. The others may have left the cache. */
    private CompletableFuture<Void> getAny(final KeyValueStore store) {
        final List<Long> rows = checker.acknowledgedRows();
        return get(store, rows.get(random.nextInt(4) == 0 ? rows.size() - 1 : random.nextInt(rows.size())));
    }

    private CompletableFuture<Void> get(final KeyValueStore store, final long row) {
        return store.getAsync(AnswerChecker.key(row)).thenAccept(value -> checker.onGet(row, value));
    }

    private void onAnswer(final Throwable failure) {
        if (failure == null) {
            completed.incrementAndGet();
        } else {
            firstError.compareAndSet(null, failure instanceof CompletionException ? failure.getCause() : failure);
            errors.incrementAndGet();
        }
        room.release();
    }

    /** Ends the load, and waits for the open calls. */
    void stop() {
        loop.stop();
        if (!Threads.await(Deployment.TIMEOUT_NS, INTERVAL_NS, () -> room.availablePermits() == IN_FLIGHT_MAX)) {
            throw new IllegalStateException(IN_FLIGHT_MAX - room.availablePermits() + " calls were never answered");
        }
    }

    /** Has the checker judge the counter and every acknowledged row. Throws if the store does not read or write. */
    void verify(final KeyValueStore store) {
        probe(store);
        readAll(store);
    }

    /** Any thread may call this. */
    void readAll(final KeyValueStore store) {
        final List<Long> rows = checker.acknowledgedRows();
        for (int from = 0; from < rows.size(); from += BATCH_ROWS) {
            rows.subList(from, Math.min(rows.size(), from + BATCH_ROWS)).stream().map(row -> get(store, row)).toList().forEach(store::await);
        }
    }

    long completed() {
        return completed.get();
    }

    long errors() {
        return errors.get();
    }

    String firstError() {
        return firstError.get() == null ? "" : firstError.get().toString();
    }
}
