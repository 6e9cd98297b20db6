package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.stall.StallCause;
import org.slf4j.event.Level;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Logs how long writes were stalled, and the main reason. The first report comes ten seconds after stalls begin, and later ones at most once a
 * minute. Owned by the monitor thread.
 */
public final class StallWatch {
    private static final long WINDOW_MIN_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);
    /** Stalls that take less than this percentage of the time are counted but not logged. */
    private static final int PERCENT_MIN = 1;
    private static final StallCause[] REASONS = StallCause.values();

    private final EventLog log;
    private final long[] byReasonNs = new long[REASONS.length];
    private long totalNs;
    private long beginNs;
    private boolean hasReported;
    private long reportedNs;

    public StallWatch(final EventLog log) {
        this.log = log;
    }

    /** Adds the time for which this cause has stalled writes since the last {@link #tick}. */
    public void add(final StallCause reason, final long stalledNs, final long nowNs) {
        if (totalNs == 0) {
            beginNs = nowNs - stalledNs;
        }
        totalNs += stalledNs;
        byReasonNs[reason.ordinal()] += stalledNs;
    }

    /** Logs a report if one is due. */
    public void tick(final long nowNs) {
        final long windowNs = nowNs - beginNs;
        if (windowNs < WINDOW_MIN_NS || hasReported && nowNs - reportedNs < INTERVAL_NS) {
            return;
        }
        if (totalNs * 100 >= windowNs * PERCENT_MIN) {
            report(windowNs);
            hasReported = true;
            reportedNs = nowNs;
        }
        totalNs = 0;
        Arrays.fill(byReasonNs, 0);
    }

    private void report(final long windowNs) {
        StallCause main = REASONS[0];
        for (final StallCause reason : REASONS) {
            main = byReasonNs[reason.ordinal()] > byReasonNs[main.ordinal()] ? reason : main;
        }
        final String text = "writes were held back for " + EventText.duration(totalNs) + " of the last " + EventText.duration(windowNs) +
            (byReasonNs[main.ordinal()] == totalNs ? " because " : ", mostly because ") + main.text;
        switch (main) {
            case SPACE -> log.emit(EventTopic.WARNING, Level.WARN, text + "; delete data or free space");
            case REPLAY -> log.emit(EventTopic.SNAPSHOT, Level.INFO, text + "; raise it to trade restart time for throughput");
            case CACHE -> log.emit(EventTopic.SNAPSHOT, Level.INFO, text + "; a larger state.cache.size or a faster disk takes more");
            default -> log.emit(EventTopic.SNAPSHOT, Level.INFO, text);
        }
    }
}
