package io.cairn.bench.peers.service;

import com.sun.management.ThreadMXBean;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.engine.client.KeyValueTable.Row;
import org.HdrHistogram.Histogram;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * Runs one row of the service workload: threads that each call the store in a closed loop, and time and check every call. They run through the
 * warm-up into the measurement without a pause.
 */
final class ServiceLoad {
    static final int SCAN_ROWS = 50;

    private static final long TIMEOUT_SECONDS = 120;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final SharedStore store;
    private final Function<SplittableRandom, IntSupplier> choosers;
    private final SplittableRandom seeds;
    private final long warmUpNs;
    private final long durationNs;
    private final boolean isJson;
    /** Written by the barrier's action, which happens before any caller continues. */
    private long startNs;

    ServiceLoad(
        final SharedStore store, final int keys, final KeyChooser.Distribution distribution, final long seed, final long warmUpNs,
        final long durationNs, final boolean isJson) {
        this.isJson = isJson;
        this.store = store;
        this.warmUpNs = warmUpNs;
        this.durationNs = durationNs;
        choosers = KeyChooser.perThread(distribution, keys);
        seeds = new SplittableRandom(seed);
    }

    /** One result for the reads and one for the puts, if the row has them. */
    List<Result> run(final Workload workload, final int threads, final boolean isSynced) throws InterruptedException {
        final int count = workload == Workload.BESIDE_WRITER ? threads + 1 : threads;
        final CyclicBarrier ready = new CyclicBarrier(count, () -> startNs = System.nanoTime() + warmUpNs);
        final List<Callable<Caller>> tasks = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            final int putPercent = i < threads ? workload.putPercent : 100;
            final long seed = seeds.nextLong();
            tasks.add(() -> new Caller(workload == Workload.SCAN, putPercent, seed).run(ready));
        }
        final List<Caller> callers = runAll(tasks);
        final List<Result> results = new ArrayList<>();
        if (workload.putPercent < 100) {
            final String operation = workload == Workload.SCAN ? "scan of " + SCAN_ROWS : "get";
            results.add(result(operation, workload, threads, isSynced, callers, caller -> caller.reads));
        }
        if (workload.hasWrites()) {
            results.add(result("put", workload, threads, isSynced, callers, caller -> caller.puts));
        }
        return results;
    }

    private List<Caller> runAll(final List<Callable<Caller>> tasks) throws InterruptedException {
        final ExecutorService pool = Executors.newFixedThreadPool(tasks.size(), task -> {
            final Thread thread = new Thread(task, "service-caller");
            thread.setDaemon(true);
            return thread;
        });
        try {
            final List<Caller> callers = new ArrayList<>();
            final long timeoutNs = warmUpNs + durationNs + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            for (final Future<Caller> future : pool.invokeAll(tasks, timeoutNs, TimeUnit.NANOSECONDS)) {
                if (future.isCancelled()) {
                    throw new IllegalStateException("a call did not return within " + TIMEOUT_SECONDS + " s");
                }
                callers.add(future.get());
            }
            return callers;
        } catch (final ExecutionException ex) {
            throw new IllegalStateException("a call failed: " + ex.getCause(), ex.getCause());
        } finally {
            pool.shutdownNow();
        }
    }

    private Result result(
        final String operation, final Workload workload, final int threads, final boolean isSynced, final List<Caller> callers,
        final Function<Caller, Tally> part) {
        final Histogram latencies = LatencyRecorder.newHistogram();
        long completed = 0;
        long allocatedBytes = 0;
        for (final Caller caller : callers) {
            latencies.add(part.apply(caller).latencies);
            completed += part.apply(caller).completed;
            allocatedBytes += caller.allocatedBytes;
        }
        final Map<String, Object> more = new LinkedHashMap<>();
        more.put("row", workload.row());
        more.put(Comparison.THREADS, threads);
        more.put(Comparison.DURABILITY, Turn.durability(isSynced));
        // The values of puts are allocated here, so only rows that read tell what the store allocates.
        final Double allocated = workload.hasWrites() ? null : Double.valueOf((double) allocatedBytes / Math.max(1, latencies.getTotalCount()));
        return new Result(
            operation, workload.describe(threads, isSynced), null, completed * 1e9 / durationNs, completed, Latency.of(latencies), allocated, more);
    }

    private static final class Tally {
        final Histogram latencies = LatencyRecorder.newHistogram();
        long completed;

        /** A call that ends after the phase counts for the latencies, so that starvation shows, but not for the rate. */
        void record(final long latencyNs, final boolean isInPhase) {
            latencies.recordValue(Math.min(latencyNs, LatencyRecorder.HIGHEST_NS));
            completed += isInPhase ? 1 : 0;
        }
    }

    /** Created and owned by its thread. */
    private final class Caller {
        final Tally reads = new Tally();
        final Tally puts = new Tally();
        long allocatedBytes;

        private final boolean isScanning;
        private final int putPercent;
        private final SplittableRandom random;
        private final ServiceData data;
        private final IntSupplier chooser;

        Caller(final boolean isScanning, final int putPercent, final long seed) {
            this.isScanning = isScanning;
            this.putPercent = putPercent;
            random = new SplittableRandom(seed);
            data = new ServiceData(random.nextLong(), isJson);
            chooser = choosers.apply(random);
        }

        Caller run(final CyclicBarrier ready) throws Exception {
            try (SharedStore.Client client = store.newClient()) {
                ready.await(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                callUntil(client, startNs);
                final long before = THREADS.getCurrentThreadAllocatedBytes();
                callUntil(client, startNs + durationNs);
                allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - before;
            }
            return this;
        }

        private void callUntil(final SharedStore.Client client, final long deadlineNs) throws Exception {
            long nowNs;
            do {
                nowNs = call(client);
            } while (nowNs - deadlineNs < 0);
        }

        private long call(final SharedStore.Client client) throws Exception {
            final int number = chooser.getAsInt();
            final byte[] key = data.key(number);
            final byte[] value = putPercent > 0 && random.nextInt(100) < putPercent ? data.value(number) : null;
            final long beforeNs = System.nanoTime();
            if (value != null) {
                client.put(key, value);
            } else if (isScanning) {
                final List<Row> rows = client.scan(key, SCAN_ROWS);
                data.check(number, rows.isEmpty() ? null : rows.get(0).value());
            } else {
                data.check(number, client.get(key));
            }
            final long afterNs = System.nanoTime();
            if (afterNs - startNs >= 0) {
                (value != null ? puts : reads).record(afterNs - beforeNs, afterNs - startNs < durationNs);
            }
            return afterNs;
        }
    }
}
