package io.cairn.bench.peers;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import org.HdrHistogram.Histogram;

import java.util.LinkedHashMap;

/**
 * Times one thread that works as fast as it can, for so long that what a product puts off (flushes, compactions, commits, snapshots) falls into it.
 * Each operation counts from the end of the one before, so no pause is left out. Such a series is judged by its rate and its longest pause.
 *
 * <p>Owned by the thread that works.
 */
public final class SustainedLoad {
    private static final String MODE = "sustained";
    private static final long PAUSE_MAX_NS = 3_600_000_000_000L;

    private final Histogram pauses = new Histogram(PAUSE_MAX_NS, 3);
    private final long startNs = System.nanoTime();
    private long lastNs = startNs;

    /** The clock runs from now on. */
    public SustainedLoad() {
    }

    static boolean isIn(final Result result) {
        return MODE.equals(result.mode());
    }

    /**
     * Another operation is done.
     *
     * @return nanoseconds since the beginning.
     */
    public long onDone() {
        final long nowNs = System.nanoTime();
        pauses.recordValue(Math.min(PAUSE_MAX_NS, nowNs - lastNs));
        lastNs = nowNs;
        return nowNs - startNs;
    }

    /** What was seen. */
    public Result result(final String name) {
        final long count = pauses.getTotalCount();
        return new Result(name, MODE, null, count * 1e9 / Math.max(1, lastNs - startNs), count, Latency.of(pauses), null, new LinkedHashMap<>());
    }
}
