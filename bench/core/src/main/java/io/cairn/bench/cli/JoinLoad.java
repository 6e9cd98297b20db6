package io.cairn.bench.cli;

import io.cairn.bench.cluster.RigTarget;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.OpenLoop;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.pause.MachinePauses;
import io.cairn.bench.pause.PauseDetector;
import io.cairn.bench.process.Threads;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import io.cairn.engine.client.ReplyStatus;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.SystemNanoClock;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * An open loop of puts that runs without a break across several phases and records each phase separately. An operation that outlasts its phase counts
 * in the next one.
 *
 * <p>The generator thread parks while no put is due, because the member processes need the core. Parking adds the same latency in every phase.
 *
 * <p>Used only by the generator thread.
 */
final class JoinLoad implements AutoCloseable {
    private static final long DURATION_MAX_NS = TimeUnit.MINUTES.toNanos(30);
    private static final long DRAIN_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long PARK_NS = 20_000;

    private final RigTarget target;
    private final long rate;
    private final int inFlightMax;
    private final LatencyRecorder recorder = new LatencyRecorder();
    private final List<Result> results = new ArrayList<>();
    /** The pauses of each result's phase. Other threads start and stop the detectors, so that no put waits for that. */
    private final List<CompletableFuture<MachinePauses>> pauses = new ArrayList<>();
    private CompletableFuture<PauseDetector> detector = CompletableFuture.completedFuture(PauseDetector.startIf(false));
    private OpenLoop loop;
    private long phaseStartNs;

    JoinLoad(final RigTarget target, final long rate, final int inFlightMax) {
        this.target = target;
        this.rate = rate;
        this.inFlightMax = inFlightMax;
    }

    void start(final KeyChooser keys) {
        loop = new OpenLoop(target, SystemNanoClock.INSTANCE, recorder, OperationMix.only(LoadOperation.PUT), keys, inFlightMax);
        loop.start(rate, DURATION_MAX_NS, DRAIN_NS);
        beginPhase();
    }

    /** Starts a new phase and discards the latencies recorded so far. */
    void beginPhase() {
        nextPhase();
    }

    /** Returns the pauses of the phase that this ends. */
    private CompletableFuture<MachinePauses> nextPhase() {
        final CompletableFuture<MachinePauses> ended = detector.thenApplyAsync(PauseDetector::stop);
        detector = CompletableFuture.supplyAsync(PauseDetector::start);
        recorder.resetExceptSample();
        phaseStartNs = System.nanoTime();
        return ended;
    }

    void doWork() {
        if (loop == null) {
            target.poll(JoinLoad::onUnexpectedReply, 1);
            LockSupport.parkNanos(PARK_NS);
        } else if (loop.doWork() == 0) {
            LockSupport.parkNanos(PARK_NS);
        }
    }

    private static void onUnexpectedReply(final int slot, final int status) {
        throw new IllegalStateException("an answer " + status + " to what was not asked");
    }

    void runFor(final long durationNs) {
        runUntil(() -> false, durationNs);
    }

    /** Runs the load until the condition holds. Returns false if {@code durationNs} elapses first. */
    boolean runUntil(final BooleanSupplier condition, final long durationNs) {
        return Threads.await(durationNs, this::doWork, condition);
    }

    void stop() {
        loop.stop();
        while (!loop.isDone()) {
            doWork();
        }
        loop = null;
    }

    /** Ends the current phase, starts the next one, and returns the result of the ended phase. */
    Result endPhase(final String variant) {
        final long tookNs = System.nanoTime() - phaseStartNs;
        final Histogram histogram = recorder.histogram(LoadOperation.PUT).copy();
        if (recorder.failedCount() > 0) {
            throw new BenchException(recorder.failedCount() + " puts were refused: " + ReplyStatus.explain(target.target().lastFailedStatus()));
        }
        final Result result = new Result(LoadOperation.name(LoadOperation.PUT), "open", rate, histogram.getTotalCount() * 1e9 / tookNs,
            histogram.getTotalCount(), Latency.fromHistogram(histogram), null, Map.of(Result.VARIANT, variant));
        results.add(result);
        pauses.add(nextPhase());
        return result;
    }

    /** Returns the result of each phase, with the effect of its pauses. This takes too long for a running load. */
    List<Result> results() {
        return IntStream.range(0, results.size()).mapToObj(i -> PauseEffect.addTo(
            results.get(i), pauses.get(i).join().effectOn(results.get(i).latency(), List.of(recorder.sample()), series -> true))).toList();
    }

    @Override
    public void close() {
        detector.join().close();
    }
}
