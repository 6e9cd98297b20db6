package io.cairn.bench.report;

import org.HdrHistogram.AbstractHistogram;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SingleWriterRecorder;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A histogram that also keeps its values second by second, for {@code --hlog}. One thread owns it and records without allocating or locking. A
 * shared background thread ends each second's interval, through HdrHistogram's recorder. Adding, copying and resetting include the intervals.
 */
public final class IntervalHistogram extends Histogram {
    private static final long serialVersionUID = 1L;
    private static final long MS_PER_SECOND = 1_000;
    private static final Queue<WeakReference<IntervalHistogram>> LIVE = new ConcurrentLinkedQueue<>();

    /** The thread that ends the intervals, or null while nothing is logged. Written only by {@link #setLogging}. */
    private static volatile Thread sampler;
    /** The second since the epoch to which values belong now. Advanced by the sampler. */
    private static volatile long second;
    /** The buffer for encoding, which is far larger than a typical interval. Guarded by the class. */
    private static ByteBuffer scratch = ByteBuffer.allocate(0);

    private final transient SingleWriterRecorder recorder;
    /** The finished intervals. Guarded by this. */
    private final transient List<Interval> intervals = new ArrayList<>();
    /** The recorder's second buffer. Guarded by this. */
    private transient Histogram spare;
    /** Set by the owner at its first value, so that the sampler skips totals, which only receive other histograms. */
    private transient volatile boolean isRecording;

    /** The values that one histogram recorded in one second since the epoch. */
    public record Interval(long second, byte[] encoded) {
        Histogram decode() {
            return Histogram.decodeFromByteBuffer(ByteBuffer.wrap(encoded), 0);
        }
    }

    private IntervalHistogram(final long highest) {
        super(1, highest, Latency.DIGITS);
        recorder = new SingleWriterRecorder(1, highest, Latency.DIGITS);
    }

    /** Decides for the whole process whether the histograms that are created from now on keep intervals. */
    public static synchronized void setLogging(final boolean isLogging) {
        second = System.currentTimeMillis() / MS_PER_SECOND;
        sampler = isLogging ? new Thread(IntervalHistogram::sample, "interval-log") : null;
        if (isLogging) {
            sampler.setDaemon(true);
            sampler.start();
        }
    }

    /** Creates a histogram of values up to {@code highest}. Unless intervals are logged it is a plain one, so that recording costs no more. */
    public static Histogram create(final long highest) {
        if (sampler == null) {
            return new Histogram(1, highest, Latency.DIGITS);
        }
        final IntervalHistogram histogram = new IntervalHistogram(highest);
        LIVE.add(new WeakReference<>(histogram));
        return histogram;
    }

    private static void sample() {
        while (sampler == Thread.currentThread()) {
            final long nowMs = System.currentTimeMillis();
            if (nowMs / MS_PER_SECOND == second) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(MS_PER_SECOND - nowMs % MS_PER_SECOND));
            } else {
                advanceTo(nowMs / MS_PER_SECOND);
            }
        }
    }

    /** Ends the current interval of every histogram. */
    private static void advanceTo(final long next) {
        LIVE.removeIf(reference -> reference.get() == null);
        LIVE.stream().map(WeakReference::get).filter(Objects::nonNull).forEach(IntervalHistogram::endInterval);
        second = next;
    }

    private synchronized void endInterval() {
        if (isRecording) {
            spare = recorder.getIntervalHistogram(spare);
            if (spare.getTotalCount() > 0) {
                intervals.add(new Interval(second, encode(spare)));
            }
        }
    }

    /** Returns the intervals so far, including the part of the current second. */
    synchronized List<Interval> intervals() {
        endInterval();
        return List.copyOf(intervals);
    }

    @Override
    public void recordValue(final long value) {
        recordValueWithCount(value, 1);
    }

    @Override
    public void recordValueWithCount(final long value, final long count) {
        super.recordValueWithCount(value, count);
        if (!isRecording) {
            isRecording = true;
        }
        recorder.recordValueWithCount(value, count);
    }

    @Override
    public synchronized void add(final AbstractHistogram other) {
        super.add(other);
        if (other instanceof final IntervalHistogram logged) {
            intervals.addAll(logged.intervals());
        }
    }

    @Override
    public Histogram copy() {
        final Histogram copy = new IntervalHistogram(getHighestTrackableValue());
        copy.add(this);
        return copy;
    }

    @Override
    public synchronized void reset() {
        super.reset();
        // The superclass also calls this from its constructor.
        if (recorder != null) {
            recorder.reset();
            intervals.clear();
        }
    }

    private static synchronized byte[] encode(final Histogram histogram) {
        if (scratch.capacity() < histogram.getNeededByteBufferCapacity()) {
            scratch = ByteBuffer.allocate(histogram.getNeededByteBufferCapacity());
        }
        return Arrays.copyOf(scratch.array(), histogram.encodeIntoByteBuffer(scratch.clear()));
    }
}
