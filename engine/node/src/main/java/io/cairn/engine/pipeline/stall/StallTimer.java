package io.cairn.engine.pipeline.stall;

import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.atomic.AtomicLongArray;

/** Adds up the time for which one agent holds back writes, by cause, and records each stall as a JFR event. Any thread may read it. */
public final class StallTimer {
    private final AtomicLongArray totalsNs = new AtomicLongArray(StallCause.values().length);
    private final Span span = new Span(Operation.WRITE_STALL);
    /** Null between stalls. The time up to {@link #countedNs} is in the totals. */
    private volatile StallCause cause;
    private long countedNs;

    /**
     * Gives the time since the last call to the cause that it named. Only the agent calls this, and it reads no clock between stalls.
     *
     * @param next null if writes go on.
     */
    public void update(final StallCause next, final NanoClock clock) {
        final StallCause previous = cause;
        if (previous == null && next == null) {
            return;
        }
        final long nowNs = clock.nanoTime();
        if (previous != null) {
            totalsNs.setRelease(previous.ordinal(), totalsNs.getPlain(previous.ordinal()) + nowNs - countedNs);
        }
        countedNs = nowNs;
        if (next != previous) {
            cause = next;
            if (span.end()) {
                span.commit(previous.text);
            }
            if (next != null) {
                span.begin();
            }
        }
    }

    /** Ends a stall without counting the time since the last {@link #update}. */
    void cancel(final NanoClock clock) {
        countedNs = clock.nanoTime();
        update(null, clock);
    }

    public boolean isStalled() {
        return cause != null;
    }

    public long totalNs() {
        long sumNs = 0;
        for (int cause = 0; cause < totalsNs.length(); cause++) {
            sumNs += totalsNs.getAcquire(cause);
        }
        return sumNs;
    }

    public long totalNs(final StallCause of) {
        return totalsNs.getAcquire(of.ordinal());
    }
}
