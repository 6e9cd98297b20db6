package io.cairn.bench.load;

import org.agrona.concurrent.NanoClock;

/**
 * A load generator that keeps a fixed number of operations in flight and sends the next one when a reply arrives. With one in flight it measures
 * service time; with many it measures throughput. A stall affects only the operations in flight, so the percentiles understate what independent
 * callers would see. Use {@link OpenLoop} to measure that.
 *
 * <p>Owned by one thread. Does not allocate after construction.
 */
public final class ClosedLoop extends Generator {
    private long endNs;
    private long operationsMax;
    private long drainTimeoutNs;

    public ClosedLoop(
        final Target target, final NanoClock clock, final LatencyRecorder recorder, final OperationMix mix, final KeyChooser keys, final int window) {
        super(target, clock, recorder, mix, keys, window);
    }

    /**
     * Starts a phase that ends when either the duration or the operation count is reached.
     *
     * @param durationNs how long to send. The first operation is still sent if a stall consumed the entire duration.
     * @param operations the maximum number of operations to send.
     * @param drainTimeout how long to wait for outstanding replies after sending stops, in nanoseconds.
     */
    public void start(final long durationNs, final long operations, final long drainTimeout) {
        begin(clock.nanoTime());
        endNs = tally.startNs + durationNs;
        operationsMax = operations;
        drainTimeoutNs = drainTimeout;
    }

    @Override
    public int doWork() {
        int sent = 0;
        while (isSending() && !isFull()) {
            final long nowNs = clock.nanoTime();
            if (nowNs - endNs >= (tally.sent > 0 ? 0 : drainTimeoutNs) || tally.sent >= operationsMax) {
                drain(nowNs + drainTimeoutNs);
            } else if (offer(nowNs)) {
                sent++;
            } else {
                break;
            }
        }
        return sent + poll();
    }
}
