package io.cairn.bench.peers;

import io.cairn.bench.load.WatchedCalls;
import io.cairn.bench.pause.CallSample;
import io.cairn.bench.report.IntervalHistogram;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import org.HdrHistogram.Histogram;

import java.util.LinkedHashMap;

/**
 * Times a single thread that runs operations at full speed, for long enough to include deferred work such as flushes, compactions, commits and
 * snapshots. Each latency counts from the end of the previous operation, so no pause is missed. Such a series is judged by its rate and its longest
 * pause.
 *
 * <p>Owned by the thread that runs the operations.
 */
public final class SustainedLoad implements AutoCloseable {
    private static final String MODE = "sustained";
    private static final long PAUSE_MAX_NS = 3_600_000_000_000L;

    private final Histogram pauses = IntervalHistogram.create(PAUSE_MAX_NS);
    private final WatchedCalls calls = new WatchedCalls(new CallSample(1));
    private final long startNs = System.nanoTime();
    private long lastNs = startNs;

    /** Starts the clock. */
    public SustainedLoad() {
    }

    static boolean appliesTo(final Result result) {
        return MODE.equals(result.mode());
    }

    /** Records a completed operation and returns the nanoseconds elapsed since construction. */
    public long onDone() {
        final long nowNs = System.nanoTime();
        pauses.recordValue(Math.min(PAUSE_MAX_NS, nowNs - lastNs));
        calls.record(lastNs, nowNs - lastNs);
        lastNs = nowNs;
        return nowNs - startNs;
    }

    /** Ends the measurement, and returns its rate and latencies as a series with the given name. */
    public Result result(final String name) {
        final long count = pauses.getTotalCount();
        return calls.finish(new Result(
            name, MODE, null, count * 1e9 / Math.max(1, lastNs - startNs), count, Latency.fromHistogram(pauses), null, new LinkedHashMap<>()));
    }

    @Override
    public void close() {
        calls.close();
    }
}
