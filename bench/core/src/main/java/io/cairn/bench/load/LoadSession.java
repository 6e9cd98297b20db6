package io.cairn.bench.load;

import io.cairn.bench.pause.PauseDetector;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.timeline.PhaseTrace;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Runs load phases against one target, sequentially on the calling thread. Each phase allocates its resources before the first operation, and reports
 * the heap allocation that occurred while it ran.
 */
public final class LoadSession {
    private static final long DRAIN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Target target;
    private final int inFlightMax;
    private final JitterMeter jitter;
    private final IdleStrategy idle;
    private final NanoClock clock = SystemNanoClock.INSTANCE;
    private final LatencyRecorder recorder = new LatencyRecorder();
    private final AllocationMeter allocation = new AllocationMeter();
    private final CompilerTime compilers = new CompilerTime();
    private boolean detectsPauses = true;
    private PhaseTrace trace;

    /**
     * Creates a session that busy-spins while idle and does not measure jitter.
     *
     * @param inFlightMax the maximum number of in-flight operations that the target accepts.
     */
    public LoadSession(final Target target, final int inFlightMax) {
        this(target, inFlightMax, null, BusySpinIdleStrategy.INSTANCE);
    }

    /**
     * Creates a session with a custom idle strategy and optional jitter measurement.
     *
     * @param inFlightMax the maximum number of in-flight operations that the target accepts.
     * @param jitter measures the stalls of idle duty cycles, or is null.
     * @param idle used when a duty cycle finds no work. A spinning strategy takes a core away from members on the same machine.
     */
    public LoadSession(final Target target, final int inFlightMax, final JitterMeter jitter, final IdleStrategy idle) {
        this.target = target;
        this.inFlightMax = inFlightMax;
        this.jitter = jitter;
        this.idle = idle;
    }

    /** Runs later phases with or without the pause detector, whose thread wakes every millisecond. */
    public void detectPauses(final boolean isEnabled) {
        detectsPauses = isEnabled;
    }

    /** Runs a phase at a fixed rate; see {@link OpenLoop}. */
    public PhaseOutcome openLoop(final OperationMix mix, final KeyChooser keys, final long rate, final long durationNs) {
        final OpenLoop loop = new OpenLoop(target, clock, recorder, mix, keys, inFlightMax);
        return measure(loop, () -> {
            loop.start(rate, durationNs, DRAIN_TIMEOUT_NS);
            run(loop);
        });
    }

    /**
     * Runs a phase at a fixed rate while a condition holds, for at most {@code durationNsMax}. Only operations that were due while it held are
     * recorded.
     *
     * @param isGoingOn checked on the calling thread before the first operation and then about once per millisecond. Its run time adds to latency.
     */
    public PhaseOutcome openLoopWhile(
        final OperationMix mix, final KeyChooser keys, final long rate, final long durationNsMax, final BooleanSupplier isGoingOn) {
        final OpenLoop loop = new OpenLoop(target, clock, recorder, mix, keys, inFlightMax);
        return measure(loop, () -> {
            loop.start(rate, durationNsMax, DRAIN_TIMEOUT_NS);
            runWhile(loop, isGoingOn);
        });
    }

    private void runWhile(final OpenLoop loop, final BooleanSupplier isGoingOn) {
        boolean isOver = false;
        long nextTurnNs = clock.nanoTime();
        while (!loop.isDone()) {
            if (!isOver && clock.nanoTime() - nextTurnNs >= 0) {
                isOver = !isGoingOn.getAsBoolean();
                if (isOver) {
                    loop.stopWithWhatIsDue();
                }
                nextTurnNs = clock.nanoTime() + CHECK_INTERVAL_NS;
                onWork();
            }
            runCycle(loop);
        }
    }

    /**
     * Runs a phase with a fixed number of operations in flight; see {@link ClosedLoop}.
     *
     * @param window the number of operations in flight, capped at the target's maximum.
     */
    public PhaseOutcome closedLoop(
        final OperationMix mix, final KeyChooser keys, final int window, final long durationNs, final long operationsMax) {
        return closedLoop(mix, keys, window, durationNs, operationsMax, () -> { });
    }

    /** The same, with an action that runs just before the first operation, such as one that starts background work. */
    public PhaseOutcome closedLoop(
        final OperationMix mix, final KeyChooser keys, final int window, final long durationNs, final long operationsMax, final Runnable onStart) {
        final ClosedLoop loop = new ClosedLoop(target, clock, recorder, mix, keys, Math.min(window, inFlightMax));
        return measure(loop, () -> {
            onStart.run();
            loop.start(durationNs, operationsMax, DRAIN_TIMEOUT_NS);
            run(loop);
        });
    }

    /** Puts the keys with the numbers below {@code keys} once, with {@code window} puts in flight. */
    public PhaseOutcome putAll(final int keys, final int window, final long timeoutNs) {
        return closedLoop(
            OperationMix.only(LoadOperation.PUT), KeyChooser.draw(KeyChooser.Distribution.SEQUENTIAL, keys, 0), window, timeoutNs, keys);
    }

    /** Returns the latency over time of the last phase. The next phase overwrites it. */
    public PhaseTrace trace() {
        return trace;
    }

    private void run(final Generator loop) {
        onWork();
        while (!loop.isDone()) {
            runCycle(loop);
        }
    }

    private void runCycle(final Generator loop) {
        if (loop.doWork() != 0) {
            onWork();
            return;
        }
        idle.idle();
        if (jitter != null) {
            jitter.onIdle();
        }
    }

    private void onWork() {
        if (jitter != null) {
            jitter.onWork();
        }
    }

    private PhaseOutcome measure(final Generator loop, final Runnable phase) {
        final long compilerBeforeNs = compilers.totalNs();
        System.gc();
        recorder.reset();
        try (PauseDetector detector = PauseDetector.startIf(detectsPauses)) {
            allocation.begin();
            phase.run();
            final Map<String, Long> allocated = allocation.end();
            final long compilerNs = compilers.totalNs() - compilerBeforeNs;
            trace = new PhaseTrace(List.of(recorder.trace()), loop instanceof OpenLoop, detector.stop());
            final List<Histogram> histograms = IntStream.range(0, LoadOperation.COUNT).mapToObj(each -> recorder.histogram(each).copy()).toList();
            return new PhaseOutcome(histograms, recorder.failedCount(), loop.tally, allocated, compilerNs, pauseEffects());
        }
    }

    private Map<Integer, PauseEffect> pauseEffects() {
        final Map<Integer, PauseEffect> effects = new HashMap<>();
        IntStream.range(0, LoadOperation.COUNT).filter(each -> recorder.histogram(each).getTotalCount() > 0).forEach(each -> effects.put(
            each, trace.pauses().effectOn(Latency.fromHistogram(recorder.histogram(each)), List.of(recorder.sample()), series -> series == each)));
        return effects;
    }
}
