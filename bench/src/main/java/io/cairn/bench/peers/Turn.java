package io.cairn.bench.peers;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.JitterMeter;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.load.Target;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;
import io.cairn.engine.config.Durability;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One turn of one peer, with the measuring methods that all peers share so that they get the same client model, clock, warm-up and durations. Every
 * phase runs once as a warm-up and is then recorded.
 *
 * <p>Owned by the generator thread.
 *
 * @param directory an existing directory on the measured disk for this peer's exclusive use.
 * @param isSynced true if a write must be fsynced (on a majority, in a cluster) before it is acknowledged. Otherwise it need only survive a process
 *     crash.
 * @param isWarmUp true for a peer's first turn at each durability. That turn is a short warm-up whose results are discarded.
 */
public record Turn(
    PeersPlan plan, Path directory, boolean isSynced, boolean isWarmUp, JitterMeter jitter, Map<String, Long> metrics,
    Map<String, Exception> skipped) {
    /** Number of operations between clock readings when only throughput is measured. */
    private static final int BURST = 1_000;

    /** Runs operations in bulk, for measuring throughput without latencies. */
    @FunctionalInterface
    public interface Burst {
        /** Runs the given number of operations, and throws if one fails. */
        void run(int operations) throws Exception;

        /** Waits for outstanding replies. Called once, before the clock stops. */
        default void drain() throws Exception {
        }
    }

    /** Returns Cairn's name for a durability level: {@code group} with fsync, or {@code os} without. */
    public static String durability(final boolean isSynced) {
        return isSynced ? "group" : "os";
    }

    /** Returns Cairn's default settings at this turn's durability. */
    public EngineSettings cairnSettings() {
        return new EngineSettings(null, isSynced ? Durability.GROUP : Durability.OS, null, Map.of());
    }

    /**
     * Records a metric that is not a series, such as {@code diskBytes} after the load. The last value for a name is reported, even if it comes from a
     * warm-up.
     *
     * @param name the JSON field name, ending in its unit.
     * @param value the measurement; lower is better.
     */
    public void recordMetric(final String name, final long value) {
        metrics.put(name, value);
    }

    /** Reports that one series could not be measured. The other series of this turn still count. */
    public void skip(final String series, final Exception reason) {
        skipped.put(series, reason);
    }

    /** Creates a busy-spinning load session for the calling thread, and measures that thread's jitter. */
    public LoadSession session(final Target target, final int inFlightMax) {
        return session(target, inFlightMax, BusySpinIdleStrategy.INSTANCE);
    }

    /** Creates a load session for the calling thread with the given idle strategy, and measures that thread's jitter. */
    public LoadSession session(final Target target, final int inFlightMax, final IdleStrategy idle) {
        return new LoadSession(target, inFlightMax, jitter, idle);
    }

    /**
     * Measures a closed loop with {@code window} operations in flight.
     *
     * @param session a session created by {@link #session}.
     * @param name the series name, such as {@code put}. A turn with fsync appends ", forced".
     * @param operation a {@link io.cairn.bench.load.LoadOperation} constant.
     */
    public Result closedLoop(final LoadSession session, final String name, final int operation, final int window) {
        final OperationMix mix = OperationMix.only(operation);
        final KeyChooser keys = keys();
        PhaseOutcome outcome = session.closedLoop(mix, keys, window, plan.warmUpNs(), plan.operationsMax());
        if (!isWarmUp) {
            outcome = session.closedLoop(mix, keys, window, plan.durationNs(), plan.operationsMax());
        }
        return result(name, operation, null, outcome, Json.object("inFlight", window));
    }

    /**
     * Measures an open loop at the plan's rate for this durability.
     *
     * @param session a session created by {@link #session}.
     * @param name the series name, such as {@code put}. A turn with fsync appends ", forced".
     * @param operation a {@link io.cairn.bench.load.LoadOperation} constant.
     */
    public Result openLoop(final LoadSession session, final String name, final int operation) {
        return openLoop(session, name, operation, isSynced ? plan.syncedRate() : plan.rate());
    }

    /** Measures an open loop at the given rate in operations per second. */
    public Result openLoop(final LoadSession session, final String name, final int operation, final long rate) {
        final OperationMix mix = OperationMix.only(operation);
        final KeyChooser keys = keys();
        PhaseOutcome outcome = session.openLoop(mix, keys, rate, plan.warmUpNs());
        if (!isWarmUp) {
            outcome = session.openLoop(mix, keys, rate, plan.durationNs());
        }
        return result(name, operation, rate, outcome, Map.of());
    }

    /**
     * Measures maximum throughput without latencies, reading the clock only once per thousand operations.
     *
     * @param name the series name, such as {@code append}. A turn with fsync appends ", forced".
     */
    public Result throughput(final String name, final Burst burst) throws Exception {
        Result result = rate(name, burst, plan.warmUpNs());
        if (!isWarmUp) {
            result = rate(name, burst, plan.durationNs());
        }
        return result;
    }

    private Result rate(final String name, final Burst burst, final long durationNs) throws Exception {
        System.gc();
        final long startNs = System.nanoTime();
        long operations = 0;
        do {
            burst.run(BURST);
            operations += BURST;
        } while (System.nanoTime() - startNs < durationNs && operations < plan.operationsMax());
        burst.drain();
        final long elapsedNs = System.nanoTime() - startNs;
        return new Result(seriesName(name), "throughput", null, operations * 1e9 / elapsedNs, operations, null, null, new LinkedHashMap<>());
    }

    private Result result(final String name, final int operation, final Long rate, final PhaseOutcome outcome, final Map<String, Object> fields) {
        final Series series = new Series(seriesName(name), operation, rate, fields);
        return series.add(outcome.requireSuccess(series.name())).withoutThreads();
    }

    private KeyChooser keys() {
        return KeyChooser.draw(KeyChooser.Distribution.UNIFORM, plan.keys(), plan.seed());
    }

    private String seriesName(final String name) {
        return isSynced ? name + ", forced" : name;
    }
}
