package io.cairn.bench.load;

import io.cairn.bench.timeline.LatencyTrace;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Runs phases of load against one target, one after the other, on the calling thread. Everything a phase needs is allocated before its first
 * operation; what it allocated is measured around it.
 */
public final class LoadSession {
    private static final long DRAIN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long TURN_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Target target;
    private final int inFlightMax;
    private final IdleWatch watch;
    private final IdleStrategy idle;
    private final NanoClock clock = SystemNanoClock.INSTANCE;
    private final LatencyRecorder recorder = new LatencyRecorder();
    private final AllocationMeter allocation = new AllocationMeter();

    /**
     * Wires a session.
     *
     * @param inFlightMax operations the target takes in flight.
     */
    public LoadSession(final Target target, final int inFlightMax) {
        this(target, inFlightMax, null, BusySpinIdleStrategy.INSTANCE);
    }

    /**
     * Wires a session whose thread is watched while it makes the load.
     *
     * @param inFlightMax operations the target takes in flight.
     * @param watch       sees every turn; null for none.
     * @param idle        what the thread does while nothing is due and nothing has been answered. One that spins takes a core from members that
     *                    share the machine with it.
     */
    public LoadSession(final Target target, final int inFlightMax, final IdleWatch watch, final IdleStrategy idle) {
        this.target = target;
        this.inFlightMax = inFlightMax;
        this.watch = watch;
        this.idle = idle;
    }

    /** Sends at a fixed rate; see {@link OpenLoop}. */
    public PhaseOutcome open(final OperationMix mix, final KeyChooser keys, final long rate, final long durationNs) {
        final OpenLoop loop = new OpenLoop(target, clock, recorder, mix, keys, inFlightMax);
        prepare();
        loop.start(rate, durationNs, DRAIN_TIMEOUT_NS);
        return run(loop);
    }

    /**
     * Sends at a fixed rate for as long as something else goes on, which is asked about once in a millisecond; its time is part of the latency. What
     * is recorded was due meanwhile.
     *
     * @param isGoingOn asked on the calling thread, for the first time before anything is sent.
     */
    public PhaseOutcome openWhile(
        final OperationMix mix, final KeyChooser keys, final long rate, final long durationNsMax, final BooleanSupplier isGoingOn) {
        final OpenLoop loop = new OpenLoop(target, clock, recorder, mix, keys, inFlightMax);
        prepare();
        loop.start(rate, durationNsMax, DRAIN_TIMEOUT_NS);
        boolean isOver = false;
        long nextTurnNs = clock.nanoTime();
        while (!loop.isDone()) {
            if (!isOver && clock.nanoTime() - nextTurnNs >= 0) {
                isOver = !isGoingOn.getAsBoolean();
                if (isOver) {
                    loop.stopWithWhatIsDue();
                }
                nextTurnNs = clock.nanoTime() + TURN_INTERVAL_NS;
                skip();
            }
            turn(loop);
        }
        return finish(loop.tally());
    }

    /**
     * Keeps a window in flight; see {@link ClosedLoop}.
     *
     * @param window operations in flight; no more than the target takes are used.
     */
    public PhaseOutcome closed(
        final OperationMix mix, final KeyChooser keys, final int window, final long durationNs, final long operationsMax) {
        final ClosedLoop loop = new ClosedLoop(target, clock, recorder, mix, keys, Math.min(window, inFlightMax));
        prepare();
        loop.start(durationNs, operationsMax, DRAIN_TIMEOUT_NS);
        return run(loop);
    }

    /** Latency over the time of the last phase. The next phase overwrites it. */
    public LatencyTrace trace() {
        return recorder.trace();
    }

    private PhaseOutcome run(final Generator loop) {
        skip();
        while (!loop.isDone()) {
            turn(loop);
        }
        return finish(loop.tally());
    }

    private void turn(final Generator loop) {
        if (loop.doWork() != 0) {
            skip();
            return;
        }
        idle.idle();
        if (watch != null) {
            watch.look();
        }
    }

    private void skip() {
        if (watch != null) {
            watch.skip();
        }
    }

    private void prepare() {
        System.gc();
        recorder.reset();
        allocation.begin();
    }

    private PhaseOutcome finish(final PhaseTally tally) {
        final var allocated = allocation.end();
        final List<Histogram> histograms = new ArrayList<>();
        for (int operation = 0; operation < LoadOperation.COUNT; operation++) {
            histograms.add(recorder.histogram(operation).copy());
        }
        return new PhaseOutcome(histograms, recorder.failedCount(), tally, allocated);
    }
}
