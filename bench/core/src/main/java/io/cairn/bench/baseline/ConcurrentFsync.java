package io.cairn.bench.baseline;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.process.Threads;
import org.HdrHistogram.Histogram;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Baseline for members that share a disk: several threads start an fsync at the same moment, each on its own file. Records the time until a majority
 * of them has finished.
 */
public final class ConcurrentFsync implements AutoCloseable {
    /** Writes and fsyncs one record in the given thread's file. */
    interface SyncAction {
        void run(int thread) throws IOException;
    }

    private static final int WARM_UP = 20;
    private static final long TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);

    private final List<FsyncBaseline> baselines = new ArrayList<>();
    private final Histogram histogram = LatencyRecorder.newHistogram();

    /**
     * Prepares one set of files per thread. {@link #close} deletes them.
     *
     * @param directory a directory on the disk that would hold the logs.
     * @param recordBytes the record length, including the header.
     * @param threads the number of concurrent fsyncs.
     * @throws IOException if the directory is not writable.
     */
    public ConcurrentFsync(final Path directory, final int recordBytes, final int threads) throws IOException {
        try {
            for (int i = 0; i < threads; i++) {
                baselines.add(new FsyncBaseline(directory, recordBytes));
            }
        } catch (final IOException ex) {
            close();
            throw ex;
        }
    }

    /**
     * Measures {@code forces} rounds, in each of which all threads write and fsync one record concurrently.
     *
     * @throws IOException if a write or fsync fails.
     */
    public void measure(final FsyncBaseline.Method method, final int forces) throws IOException {
        record(time(baselines.size(), WARM_UP + forces, thread -> baselines.get(thread).appendAndSync(method)));
    }

    /** Returns each thread's duration of each round. The first failure stops all threads, and is thrown. */
    static long[][] time(final int threads, final int rounds, final SyncAction force) throws IOException {
        final long[][] elapsedNs = new long[threads][rounds];
        // A terminated Phaser also releases threads that arrive later, which a reset CyclicBarrier does not.
        final Phaser start = new Phaser(threads);
        final AtomicReference<IOException> failure = new AtomicReference<>();
        final Thread[] running = new Thread[threads];
        for (int i = 0; i < threads; i++) {
            final int thread = i;
            running[i] = Threads.startDaemon("force-floor-" + i, () -> {
                try {
                    for (int round = 0; round < rounds && start.arriveAndAwaitAdvance() >= 0; round++) {
                        final long startNs = System.nanoTime();
                        force.run(thread);
                        elapsedNs[thread][round] = System.nanoTime() - startNs;
                    }
                } catch (final IOException | RuntimeException ex) {
                    // A failed msync throws UncheckedIOException.
                    failure.compareAndSet(null, ex instanceof IOException checked ? checked : new IOException(ex.getMessage(), ex));
                    start.forceTermination();
                }
            });
        }
        for (final Thread thread : running) {
            Threads.join(thread, TIMEOUT_NS);
        }
        if (failure.get() != null) {
            throw failure.get();
        }
        return elapsedNs;
    }

    private void record(final long[][] elapsedNs) {
        final int threads = elapsedNs.length;
        final long[] together = new long[threads];
        for (int i = WARM_UP; i < elapsedNs[0].length; i++) {
            for (int thread = 0; thread < threads; thread++) {
                together[thread] = elapsedNs[thread][i];
            }
            Arrays.sort(together);
            histogram.recordValue(Math.min(together[threads / 2], LatencyRecorder.HIGHEST_NS));
        }
    }

    /** Returns the times until a majority had finished, in nanoseconds. */
    public Histogram histogram() {
        return histogram;
    }

    /** Returns the number of threads that fsync concurrently. */
    public int threads() {
        return baselines.size();
    }

    @Override
    public void close() {
        CloseHelper.closeAll(baselines);
    }
}
