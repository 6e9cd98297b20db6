package io.cairn.bench.peers.service;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.workload.ServiceData;
import io.cairn.bench.workload.SharedStore;
import org.HdrHistogram.Histogram;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A thread that overwrites uniformly random keys at a fixed rate, and halts the process if a put fails. It is the only writer of the counters and the
 * histogram. The thread that started it may read the counters at any time, and the histogram after {@link #stop}.
 */
final class SteadyWriter {
    private static final long STOP_TIMEOUT_MINUTES = 10;
    private static final double NS_PER_S = 1e9;

    private final Histogram latencies = LatencyRecorder.newHistogram();
    private final long startNs = System.nanoTime();
    private final Thread thread;
    private volatile boolean isStopped;
    private volatile long puts;
    private volatile long bytes;

    private SteadyWriter(final SharedStore store, final ServiceData data, final int keys, final long perSecond, final long seed) {
        thread = new Thread(() -> {
            try (SharedStore.Client client = store.newClient()) {
                write(client, data, keys, NS_PER_S / perSecond, new SplittableRandom(seed).split());
            } catch (final Exception | OutOfMemoryError ex) {
                System.out.println(ex);
                Runtime.getRuntime().halt(1);
            }
        }, "steady-writer");
        thread.setDaemon(true);
    }

    static SteadyWriter start(final SharedStore store, final ServiceData data, final int keys, final long perSecond, final long seed) {
        final SteadyWriter writer = new SteadyWriter(store, data, keys, perSecond, seed);
        writer.thread.start();
        return writer;
    }

    /**
     * The write loop. A put's latency is its own duration plus the time that it would have queued behind earlier puts, had each started when due. A
     * stall thus counts against every put that was due during it, while timer inaccuracy does not count.
     */
    private void write(
        final SharedStore.Client client, final ServiceData data, final int keys, final double intervalNs, final SplittableRandom random)
        throws Exception {
        long latencyNs = 0;
        while (!isStopped) {
            final long earlyNs = startNs + (long) (puts * intervalNs) - System.nanoTime();
            if (earlyNs > 0) {
                LockSupport.parkNanos(earlyNs);
                continue;
            }
            final int number = random.nextInt(keys);
            final byte[] key = data.key(number);
            final byte[] value = data.value(number);
            final long beforeNs = System.nanoTime();
            client.put(key, value);
            latencyNs = Math.max(0, latencyNs - (long) intervalNs) + System.nanoTime() - beforeNs;
            latencies.recordValue(Math.min(latencyNs, LatencyRecorder.HIGHEST_NS));
            bytes += key.length + value.length;
            puts++;
        }
    }

    /** Stops the writer thread and returns how long it ran, in nanoseconds. */
    long stop() throws InterruptedException {
        isStopped = true;
        LockSupport.unpark(thread);
        thread.join(TimeUnit.MINUTES.toMillis(STOP_TIMEOUT_MINUTES));
        if (thread.isAlive()) {
            throw new IllegalStateException("a put did not return within " + STOP_TIMEOUT_MINUTES + " minutes");
        }
        return System.nanoTime() - startNs;
    }

    long puts() {
        return puts;
    }

    /** Returns the total size of the keys and values put so far. */
    long bytes() {
        return bytes;
    }

    long latencyNs(final double percentile) {
        return latencies.getValueAtPercentile(percentile);
    }
}
