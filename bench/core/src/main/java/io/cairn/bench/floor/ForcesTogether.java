package io.cairn.bench.floor;

import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CyclicBarrier;

/**
 * Baseline for members that share a disk: several threads start an fsync at the same moment, each on its own file. Records the time until a majority
 * of them has finished.
 */
public final class ForcesTogether implements AutoCloseable {
    private static final int WARM_UP = 20;

    private final List<ForceFloor> floors = new ArrayList<>();
    private final Histogram histogram = LatencyRecorder.newHistogram();

    /**
     * Prepares one set of files per thread. {@link #close} deletes them.
     *
     * @param directory a directory on the disk that would hold the logs.
     * @param recordBytes the record length, including the header.
     * @param threads the number of concurrent fsyncs.
     * @throws IOException if the directory is not writable.
     */
    public ForcesTogether(final Path directory, final int recordBytes, final int threads) throws IOException {
        try {
            for (int i = 0; i < threads; i++) {
                floors.add(new ForceFloor(directory, recordBytes));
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
    public void measure(final ForceFloor.Method method, final int forces) throws IOException {
        final int threads = floors.size();
        final long[][] elapsedNs = new long[threads][WARM_UP + forces];
        final CyclicBarrier start = new CyclicBarrier(threads);
        final IOException[] failures = new IOException[threads];
        final Thread[] running = new Thread[threads];
        for (int i = 0; i < threads; i++) {
            final int thread = i;
            running[i] = new Thread(() -> {
                try {
                    force(floors.get(thread), method, start, elapsedNs[thread]);
                } catch (final IOException ex) {
                    failures[thread] = ex;
                    start.reset();
                }
            }, "force-floor-" + i);
            running[i].start();
        }
        for (final Thread thread : running) {
            join(thread);
        }
        for (final IOException failure : failures) {
            if (failure != null) {
                throw failure;
            }
        }
        record(elapsedNs);
    }

    private static void force(
        final ForceFloor floor, final ForceFloor.Method method, final CyclicBarrier start, final long[] elapsedNs) throws IOException {
        for (int i = 0; i < elapsedNs.length; i++) {
            try {
                start.await();
            } catch (final BrokenBarrierException ex) {
                // Another thread failed and broke the barrier; its exception is the one reported.
                return;
            } catch (final InterruptedException ex) {
                Thread.currentThread().interrupt();
                return;
            }
            final long startNs = System.nanoTime();
            floor.force(method);
            elapsedNs[i] = System.nanoTime() - startNs;
        }
    }

    private static void join(final Thread thread) {
        try {
            thread.join();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException("interrupted while the disk was measured", ex));
        }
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
        return floors.size();
    }

    @Override
    public void close() throws IOException {
        for (final ForceFloor floor : floors) {
            floor.close();
        }
    }
}
