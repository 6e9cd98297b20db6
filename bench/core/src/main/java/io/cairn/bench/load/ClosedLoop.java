package io.cairn.bench.load;

import org.agrona.concurrent.NanoClock;

/**
 * Keeps a fixed number of operations in flight: the next is sent when one is answered. With one in flight its latencies are the service time of an
 * otherwise idle target; with many its rate is the throughput. A stall is charged to the operations in flight only, so percentiles of a closed loop
 * are no promise about a service whose callers do not wait for each other: that is what {@link OpenLoop} measures.
 *
 * <p>Owned by one thread; allocates nothing after construction.
 */
public final class ClosedLoop implements Generator {
    private final NanoClock clock;
    private final InFlight inFlight;
    private long endNs;
    private long operationsMax;
    private long drainTimeoutNs;

    public ClosedLoop(
        final Target target, final NanoClock clock, final LatencyRecorder recorder, final OperationMix mix, final KeyChooser keys, final int window) {
        this.clock = clock;
        inFlight = new InFlight(target, clock, recorder, mix, keys, window);
    }

    /**
     * Begins a phase, which ends with whichever comes first.
     *
     * @param durationNs   nothing is sent after this time but the first operation, where the machine left no time for it.
     * @param operations   nothing is sent after this many.
     * @param drainTimeout nanoseconds to wait for the last answers after the last operation was sent.
     */
    public void start(final long durationNs, final long operations, final long drainTimeout) {
        inFlight.start(clock.nanoTime());
        endNs = tally().startNs + durationNs;
        operationsMax = operations;
        drainTimeoutNs = drainTimeout;
    }

    @Override
    public int doWork() {
        int sent = 0;
        while (inFlight.isSending() && !inFlight.isFull()) {
            final long nowNs = clock.nanoTime();
            if (nowNs - endNs >= (tally().sent > 0 ? 0 : drainTimeoutNs) || tally().sent >= operationsMax) {
                inFlight.drain(nowNs + drainTimeoutNs);
            } else if (inFlight.offer(nowNs)) {
                sent++;
            } else {
                break;
            }
        }
        return sent + inFlight.poll();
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
