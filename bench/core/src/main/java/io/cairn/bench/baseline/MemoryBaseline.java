package io.cairn.bench.baseline;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;

/**
 * Baseline for a call that waits for no disk and no other thread: one value is copied from or to its known place in memory, with no search and no
 * log. As for every call, the time includes a reading of the clock. Not thread-safe.
 */
public final class MemoryBaseline implements AutoCloseable {
    private static final int BYTES_MAX = 128 << 20;

    private final byte[] value;
    private final int places;
    private final UnsafeBuffer memory;
    private final Histogram histogram = LatencyRecorder.newHistogram();

    /** Allocates a place for each key's value. Beyond 128 MiB, keys share places. */
    public MemoryBaseline(final long keys, final int valueBytes) {
        value = new byte[valueBytes];
        places = (int) Math.min(keys, BYTES_MAX / valueBytes);
        memory = new UnsafeBuffer(ByteBuffer.allocateDirect(places * valueBytes));
    }

    /** Reads and overwrites the values of the chosen keys, one after the other, for the given time. */
    public void measure(final KeyChooser keys, final long durationNs) {
        final long startNs = System.nanoTime();
        long nowNs = startNs;
        for (boolean isRead = true; nowNs - startNs < durationNs; isRead = !isRead) {
            nowNs = copy(keys.next() % places * value.length, isRead);
        }
    }

    private long copy(final int offset, final boolean isRead) {
        final long beforeNs = System.nanoTime();
        if (isRead) {
            memory.getBytes(offset, value);
        } else {
            memory.putBytes(offset, value);
        }
        final long afterNs = System.nanoTime();
        histogram.recordValue(Math.min(afterNs - beforeNs, LatencyRecorder.HIGHEST_NS));
        return afterNs;
    }

    /** Returns the results of all calls of {@link #measure}, in nanoseconds. */
    public Histogram histogram() {
        return histogram;
    }

    @Override
    public void close() {
        BufferUtil.free(memory);
    }
}
