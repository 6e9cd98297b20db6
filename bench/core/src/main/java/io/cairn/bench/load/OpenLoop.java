package io.cairn.bench.load;

import org.agrona.concurrent.NanoClock;

/**
 * A load generator that sends at a fixed rate regardless of outstanding replies, and measures each latency from the <em>intended</em> send time. A
 * stall of the target, the generator or the machine thus counts against every operation that it delays, which avoids coordinated omission (Gil Tene,
 * "How NOT to measure latency").
 *
 * <p>Operation <i>i</i> is due at start + <i>i</i> / rate, so rounding errors do not accumulate. A late generator catches up in bursts of at most
 * {@value #BURST_MAX} operations, polling in between so that replies are timestamped promptly. A back-pressured operation is counted and retried.
 *
 * <p>Owned by one thread. Does not allocate after construction.
 */
public final class OpenLoop extends Generator {
    static final int BURST_MAX = 2_048;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private long ratePerSecond;
    private long operationsMax;
    private long drainTimeoutNs;
    private long lastSentNs;

    /** Creates a generator with at most {@code window} operations in flight. Time spent waiting for a free slot counts as latency. */
    public OpenLoop(
        final Target target, final NanoClock clock, final LatencyRecorder recorder, final OperationMix mix, final KeyChooser keys, final int window) {
        super(target, clock, recorder, mix, keys, window);
    }

    /**
     * Starts a phase. No operation from an earlier phase may still be in flight.
     *
     * @param rate operations per second, at least 1.
     * @param durationNs the operations due within this time are sent, and always at least one.
     * @param drainTimeout how long to wait for the final replies, in nanoseconds. The phase is also abandoned after this long without progress.
     */
    public void start(final long rate, final long durationNs, final long drainTimeout) {
        if (rate < 1) {
            throw new IllegalArgumentException("rate must be at least 1 per second, not " + rate);
        }
        lastSentNs = clock.nanoTime();
        begin(lastSentNs);
        ratePerSecond = rate;
        operationsMax = Math.max(1, multiplyDivide(durationNs, rate, NANOS_PER_SECOND));
        drainTimeoutNs = drainTimeout;
    }

    /** Shortens the phase to the operations that are already due. They are still sent, and their replies are awaited. */
    public void stopWithWhatIsDue() {
        if (isSending()) {
            final long due = 1 + multiplyDivide(clock.nanoTime() - tally.startNs, ratePerSecond, NANOS_PER_SECOND);
            operationsMax = Math.min(operationsMax, Math.max(tally.sent, due));
        }
    }

    /** Stops sending, but still waits for the replies to operations in flight. */
    public void stop() {
        if (isSending()) {
            drain(clock.nanoTime() + drainTimeoutNs);
        }
    }

    @Override
    public int doWork() {
        final int work = (isSending() ? send() : 0) + poll();
        if (work == 0 && isSending() && clock.nanoTime() - Math.max(lastSentNs, tally.lastCompletionNs) >= drainTimeoutNs) {
            // Give up on a target that neither accepts nor answers, or the phase would never end.
            abort();
        }
        return work;
    }

    private int send() {
        final long nowNs = clock.nanoTime();
        int sent = 0;
        while (sent < BURST_MAX && tally.sent < operationsMax) {
            final long intendedNs = tally.startNs + multiplyDivide(tally.sent, NANOS_PER_SECOND, ratePerSecond);
            if (nowNs - intendedNs < 0 || !offer(intendedNs)) {
                break;
            }
            tally.sendDelayNsMax = Math.max(tally.sendDelayNsMax, nowNs - intendedNs);
            lastSentNs = nowNs;
            sent++;
        }
        if (tally.sent == operationsMax) {
            drain(nowNs + drainTimeoutNs);
        }
        return sent;
    }

    /** Returns {@code value * multiplier / divisor}, rounded down, without overflowing the intermediate product. */
    private static long multiplyDivide(final long value, final long multiplier, final long divisor) {
        return value / divisor * multiplier + value % divisor * multiplier / divisor;
    }
}
