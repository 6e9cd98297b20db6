package io.cairn.bench.load;

import io.cairn.bench.pause.CallSample;
import io.cairn.bench.report.IntervalHistogram;
import io.cairn.bench.timeline.LatencyTrace;
import io.cairn.bench.timeline.TracedOperation;
import org.HdrHistogram.Histogram;

/**
 * Records the latencies of one phase in a preallocated histogram per operation type, so recording never allocates. Latencies above
 * {@link #HIGHEST_NS} are clamped to it.
 *
 * <p>Owned by the generator thread.
 */
public final class LatencyRecorder {
    /** The highest trackable latency: ten minutes. */
    public static final long HIGHEST_NS = 600_000_000_000L;

    private final Histogram[] histograms = new Histogram[LoadOperation.COUNT];
    private final TracedOperation[] traced = new TracedOperation[LoadOperation.COUNT];
    private final LatencyTrace trace = new LatencyTrace();
    private final CallSample sample = new CallSample(1);
    private long failed;

    public LatencyRecorder() {
        for (int i = 0; i < histograms.length; i++) {
            histograms[i] = newHistogram();
            traced[i] = new TracedOperation(LoadOperation.name(i), i == LoadOperation.PUT || i == LoadOperation.INSERT);
        }
    }

    /** Creates a fixed-size histogram with the range and precision that all benchmarks use: 1 ns to 10 minutes, three digits. */
    public static Histogram newHistogram() {
        return IntervalHistogram.create(HIGHEST_NS);
    }

    void record(final int operation, final long startNs, final long endNs) {
        histograms[operation].recordValue(Math.max(0, Math.min(endNs - startNs, HIGHEST_NS)));
        trace.record(traced[operation], startNs, endNs);
        sample.record(operation, startNs, endNs - startNs);
    }

    LatencyTrace trace() {
        return trace;
    }

    public CallSample sample() {
        return sample;
    }

    void failed() {
        failed++;
    }

    /** Returns the live histogram of a {@link LoadOperation}, which changes as more latencies are recorded. */
    public Histogram histogram(final int operation) {
        return histograms[operation];
    }

    /** Returns the number of failed operations since the last {@link #reset}. They are not included in the histograms. */
    public long failedCount() {
        return failed;
    }

    public void reset() {
        resetExceptSample();
        sample.reset();
    }

    /** Begins the next phase of a load that goes on. The sample serves all its phases, because it has the calls' due times. */
    public void resetExceptSample() {
        for (final Histogram histogram : histograms) {
            histogram.reset();
        }
        trace.reset();
        failed = 0;
    }
}
