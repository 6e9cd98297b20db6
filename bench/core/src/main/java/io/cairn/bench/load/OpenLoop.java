package io.cairn.bench.load;

import org.agrona.concurrent.NanoClock;

/**
 * Sends at a fixed rate whether or not earlier operations have been answered, and counts each latency from the time the operation was
 * <em>intended</em> to be sent. An operation held up by a stall of the target, of the generator or of the machine is therefore charged with the
 * stall: no coordinated omission (Gil Tene, "How NOT to measure latency").
 *
 * <p>A generator that is late catches up: it sends what is due at once, in bursts of at most {@value #BURST_MAX} between two polls so that answers
 * are still time-stamped as they come. Operation <i>i</i> is due at start + <i>i</i> / rate, computed from the start each time, so rounding never
 * accumulates. Back pressure leaves the operation due and is counted.
 *
 * <p>Owned by one thread; allocates nothing after construction.
 */
public final class OpenLoop implements Generator {
    static final int BURST_MAX = 2_048;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private final NanoClock clock;
    private final InFlight inFlight;
    private long ratePerSecond;
    private long operationsMax;
    private long drainTimeoutNs;
    private long lastSentNs;

    /** @param window operations in flight at most; when it is full, sending waits, and the wait is part of the latency. */
    public OpenLoop(
        final Target target, final NanoClock clock, final LatencyRecorder recorder, final OperationMix mix, final KeyChooser keys, final int window) {
        this.clock = clock;
        inFlight = new InFlight(target, clock, recorder, mix, keys, window);
    }

    /**
     * Begins a phase. Operations still in flight from an earlier one must have been answered.
     *
     * @param rate           operations per second, at least 1.
     * @param durationNs     operations due within this time are sent; at least one is.
     * @param drainTimeout   nanoseconds to wait for the last answers after the last operation was sent, and for any sign of life before that.
     */
    public void start(final long rate, final long durationNs, final long drainTimeout) {
        if (rate < 1) {
            throw new IllegalArgumentException("rate must be at least 1 per second, not " + rate);
        }
        lastSentNs = clock.nanoTime();
        inFlight.start(lastSentNs);
        ratePerSecond = rate;
        operationsMax = Math.max(1, scale(durationNs, rate, NANOS_PER_SECOND));
        drainTimeoutNs = drainTimeout;
    }

    /** Sends what is due by now and nothing that is due later, then waits for the answers. */
    public void stopWithWhatIsDue() {
        if (inFlight.isSending()) {
            final long due = 1 + scale(clock.nanoTime() - tally().startNs, ratePerSecond, NANOS_PER_SECOND);
            operationsMax = Math.min(operationsMax, Math.max(tally().sent, due));
        }
    }

    /** Sends no more; what is in flight is still waited for. */
    public void stop() {
        if (inFlight.isSending()) {
            inFlight.drain(clock.nanoTime() + drainTimeoutNs);
        }
    }

    @Override
    public int doWork() {
        final int work = (inFlight.isSending() ? send() : 0) + inFlight.poll();
        if (work == 0 && inFlight.isSending() && clock.nanoTime() - Math.max(lastSentNs, tally().lastCompletionNs) >= drainTimeoutNs) {
            // A target that accepts nothing and answers nothing would hold the phase for ever.
            inFlight.giveUp();
        }
        return work;
    }

    private int send() {
        final PhaseTally tally = tally();
        final long nowNs = clock.nanoTime();
        int sent = 0;
        while (sent < BURST_MAX && tally.sent < operationsMax) {
            final long intendedNs = tally.startNs + scale(tally.sent, NANOS_PER_SECOND, ratePerSecond);
            if (nowNs - intendedNs < 0 || !inFlight.offer(intendedNs)) {
                break;
            }
            tally.sendDelayNsMax = Math.max(tally.sendDelayNsMax, nowNs - intendedNs);
            lastSentNs = nowNs;
            sent++;
        }
        if (tally.sent == operationsMax) {
            inFlight.drain(nowNs + drainTimeoutNs);
        }
        return sent;
    }

    /** value * multiplier / divisor without overflow of the product, rounded down. */
    private static long scale(final long value, final long multiplier, final long divisor) {
        return value / divisor * multiplier + value % divisor * multiplier / divisor;
    }

    @Override
    public boolean isDone() {
        return inFlight.isDone();
    }

    @Override
    public PhaseTally tally() {
        return inFlight.tally;
    }
}
