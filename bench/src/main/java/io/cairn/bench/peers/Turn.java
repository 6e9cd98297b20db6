package io.cairn.bench.peers;

import io.cairn.bench.floor.JitterMeter;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Target;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One turn of one peer, and the means to measure it: the same client model, clock, warm-up and durations for everybody. Every phase is run once
 * without being recorded, then for the report.
 *
 * <p>Owned by the thread that makes the load.
 */
public final class Turn {
    /** Operations between two looks at the clock where only a rate is measured. */
    private static final int BURST = 1_000;

    private final PeersPlan plan;
    private final Path directory;
    private final boolean isForced;
    private final boolean isWarmUp;
    private final JitterMeter jitter;
    private final Map<String, Long> facts = new LinkedHashMap<>();
    private final Map<String, Exception> passedOver = new LinkedHashMap<>();

    Turn(final PeersPlan plan, final Path directory, final boolean isForced, final boolean isWarmUp, final JitterMeter jitter) {
        this.plan = plan;
        this.directory = directory;
        this.isForced = isForced;
        this.isWarmUp = isWarmUp;
        this.jitter = jitter;
    }

    /** Does something many times, for a rate without latencies. */
    @FunctionalInterface
    public interface Burst {
        /**
         * Does it.
         *
         * @throws Exception if it did not succeed.
         */
        void run(int operations) throws Exception;

        /**
         * Waits for the answers that are still to come, once, before the clock stops.
         *
         * @throws Exception if there was none.
         */
        default void drain() throws Exception {
        }
    }

    /** What is the same for everybody. */
    public PeersPlan plan() {
        return plan;
    }

    /**
     * A directory of this peer alone, on the disk in question.
     *
     * @return an existing directory.
     */
    public Path directory() {
        return directory;
    }

    /**
     * Whether an answer means that the operation survives a loss of power, on a majority where there are members.
     *
     * @return false where it need only survive a crash of the process.
     */
    public boolean isForced() {
        return isForced;
    }

    /**
     * Cairn's name for a durability.
     *
     * @param isSynced whether writes wait for an fsync.
     * @return {@code group} or {@code os}.
     */
    public static String durability(final boolean isSynced) {
        return isSynced ? "group" : "os";
    }

    /**
     * Whether this turn only warms up: its phases are short, and nobody reads its results.
     *
     * @return true for the first turn of each peer and durability.
     */
    public boolean isWarmUp() {
        return isWarmUp;
    }

    /**
     * Notes something that is not an operation, such as {@code diskBytes} after the load; the last one of a name counts, a warm-up's too.
     *
     * @param name  in the JSON, where it ends on its unit.
     * @param value the figure; less is better.
     */
    public void note(final String name, final long value) {
        facts.put(name, value);
    }

    Map<String, Long> facts() {
        return facts;
    }

    /** Names a series that could not be measured, while the others of this turn count. */
    public void passOver(final String series, final Exception reason) {
        passedOver.put(series, reason);
    }

    Map<String, Exception> passedOver() {
        return passedOver;
    }

    /** A session on the calling thread, which is watched for jitter while it makes the load. */
    public LoadSession session(final Target target, final int inFlightMax) {
        return session(target, inFlightMax, BusySpinIdleStrategy.INSTANCE);
    }

    /**
     * The same for a thread that need not spin while it waits.
     *
     * @param idle what the thread does while nothing is due and nothing has been answered.
     */
    public LoadSession session(final Target target, final int inFlightMax, final IdleStrategy idle) {
        return new LoadSession(target, inFlightMax, jitter, idle);
    }

    /**
     * Keeps a window of operations in flight.
     *
     * @param session   from {@link #session}.
     * @param name      of the series, such as {@code put}; the durability is added to it.
     * @param operation one of {@link io.cairn.bench.load.LoadOperation}.
     */
    public Result closed(final LoadSession session, final String name, final int operation, final int window) {
        final OperationMix mix = OperationMix.only(operation);
        final KeyChooser keys = keys();
        PhaseOutcome outcome = session.closed(mix, keys, window, plan.warmUpNs(), plan.operationsMax());
        if (!isWarmUp) {
            outcome = session.closed(mix, keys, window, plan.durationNs(), plan.operationsMax());
        }
        final Map<String, Object> more = new LinkedHashMap<>();
        more.put("inFlight", window);
        return result(name, operation, "closed", null, outcome, more);
    }

    /**
     * Sends at the plan's fixed rate for this durability, each operation timed from when it was due.
     *
     * @param session   from {@link #session}.
     * @param name      of the series, such as {@code put}; the durability is added to it.
     * @param operation one of {@link io.cairn.bench.load.LoadOperation}.
     */
    public Result open(final LoadSession session, final String name, final int operation) {
        return open(session, name, operation, isForced ? plan.forcedRate() : plan.rate());
    }

    /** The same at another rate. */
    public Result open(final LoadSession session, final String name, final int operation, final long rate) {
        final OperationMix mix = OperationMix.only(operation);
        final KeyChooser keys = keys();
        PhaseOutcome outcome = session.open(mix, keys, rate, plan.warmUpNs());
        if (!isWarmUp) {
            outcome = session.open(mix, keys, rate, plan.durationNs());
        }
        return result(name, operation, "open", rate, outcome, new LinkedHashMap<>());
    }

    /**
     * Does something as fast as it goes, with the clock read once in a thousand operations.
     *
     * @param name  of the series, such as {@code append}; the durability is added to it.
     * @return the rate, without latencies.
     * @throws Exception if the burst does.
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
        return new Result(named(name), "throughput", null, operations * 1e9 / elapsedNs, operations, null, null, new LinkedHashMap<>());
    }

    private Result result(
        final String name,
        final int operation,
        final String mode,
        final Long rate,
        final PhaseOutcome outcome,
        final Map<String, Object> more) {
        outcome.requireSuccess(named(name) + ' ' + mode);
        more.put("backPressured", outcome.tally().backPressured());
        final long bytes = outcome.allocatedBytes().values().stream().mapToLong(Long::longValue).sum();
        final long completed = outcome.tally().completed();
        return new Result(named(name), mode, rate, outcome.tally().achievedRate(), completed, Latency.of(outcome.histogram(operation)),
            completed == 0 ? 0 : (double) bytes / completed, more);
    }

    private KeyChooser keys() {
        return KeyChooser.draw(KeyChooser.Distribution.UNIFORM, plan.keys(), plan.seed());
    }

    private String named(final String name) {
        return isForced ? name + ", forced" : name;
    }
}
