package io.cairn.bench.baseline;

import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Baseline for durable writes at a fixed rate: a minimal group commit. One thread writes all due records with one write and one fdatasync, into a
 * prewritten file. Each record's latency counts from its scheduled time. Without a rate, it writes one record after the other.
 * Not thread-safe.
 */
public final class GroupCommitBaseline implements AutoCloseable {
    private static final int PAGE_BYTES = 4_096;
    private static final int GROUP_BYTES_MAX = 4 << 20;
    private static final long FILE_BYTES_MAX = 256L << 20;
    /** Sizes the file of a closed loop. A faster disk starts again at its beginning. */
    private static final double CLOSED_LOOP_INTERVAL_NS = 100_000;
    private static final long DRAIN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);

    private final int recordBytes;
    private final double intervalNs;
    private final long durationNs;
    private final long records;
    private final long fileBytes;
    private final ByteBuffer buffer;
    private final FileChannel channel;

    /**
     * Creates and prewrites a temporary file.
     *
     * @param rate records per second, or 0 for a closed loop.
     * @throws IOException if the file cannot be written.
     */
    public GroupCommitBaseline(final Path directory, final int recordBytes, final long rate, final long durationNs) throws IOException {
        this.recordBytes = recordBytes;
        this.durationNs = durationNs;
        intervalNs = rate == 0 ? 0 : 1e9 / rate;
        records = Math.max(1, (long) (durationNs / (rate == 0 ? CLOSED_LOOP_INTERVAL_NS : intervalNs)));
        fileBytes = Math.min(FILE_BYTES_MAX, records * recordBytes);
        final byte[] noise = new byte[Math.max(GROUP_BYTES_MAX, recordBytes)];
        new SplittableRandom(1).nextBytes(noise);
        buffer = ByteBuffer.allocateDirect(noise.length).put(noise);
        final Path file = Files.createTempFile(directory, "group-commit", ".floor");
        channel = FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
        try {
            // Page by page: larger writes leave large folios in the page cache, which slow every later fsync.
            for (long position = 0; position < fileBytes; position += PAGE_BYTES) {
                write(position, PAGE_BYTES);
            }
            channel.force(true);
        } catch (final IOException ex) {
            channel.close();
            throw ex;
        }
    }

    /**
     * Measures one run and returns the latency of every record in nanoseconds. The run ends early if the backlog reaches one minute.
     *
     * @throws IOException if a write fails.
     */
    public Histogram measure() throws IOException {
        return intervalNs == 0 ? measureClosedLoop() : measureAtRate();
    }

    private Histogram measureClosedLoop() throws IOException {
        final Histogram latencies = LatencyRecorder.newHistogram();
        final long startNs = System.nanoTime();
        long nowNs = startNs;
        for (long done = 0; done == 0 || nowNs - startNs < durationNs; done++) {
            final long beforeNs = nowNs;
            write(done % Math.max(1, fileBytes / recordBytes) * recordBytes, recordBytes);
            channel.force(false);
            nowNs = System.nanoTime();
            latencies.recordValue(Math.min(LatencyRecorder.HIGHEST_NS, nowNs - beforeNs));
        }
        return latencies;
    }

    private Histogram measureAtRate() throws IOException {
        final Histogram latencies = LatencyRecorder.newHistogram();
        final long startNs = System.nanoTime();
        long position = 0;
        long done = 0;
        while (done < records && latencies.getMaxValue() < DRAIN_TIMEOUT_NS) {
            final long dueByNow = Math.min(records, (long) ((System.nanoTime() - startNs) / intervalNs) + 1);
            final long due = Math.min(dueByNow, done + buffer.capacity() / recordBytes);
            if (due == done) {
                Thread.onSpinWait();
                continue;
            }
            final int length = (int) (due - done) * recordBytes;
            position = position + length > fileBytes ? 0 : position;
            write(position, length);
            channel.force(false);
            position += length;
            final long elapsedNs = System.nanoTime() - startNs;
            for (; done < due; done++) {
                latencies.recordValue(Math.min(LatencyRecorder.HIGHEST_NS, elapsedNs - (long) (done * intervalNs)));
            }
        }
        return latencies;
    }

    private void write(final long position, final int length) throws IOException {
        buffer.clear().limit(length);
        while (buffer.hasRemaining()) {
            channel.write(buffer, position + buffer.position());
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
