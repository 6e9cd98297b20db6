package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.process.Threads;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import io.cairn.engine.cli.options.MachineClass;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.YieldingIdleStrategy;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Benchmarks the order book on three processes of one product. A turn sends orders at a fixed rate, first alone and then while every member writes a
 * snapshot. The members are filled once, and stay idle between turns.
 */
public final class BookPeer extends Peer {
    /** Result field: the time from the request until the last member had written its snapshot. */
    public static final String SNAPSHOT_TIME = Result.SNAPSHOT_WRITTEN;
    /** Result field: the processor time of all members for each order. The client is left out, because its generator never sleeps. */
    public static final String PROCESSOR_TIME = "processorPerOrderNs";
    /** Result field, on Linux: how often a thread of a member has slept, for each order. */
    public static final String WAKE_UPS = "wakeUpsPerOrder";
    /** Result field, on Linux: all context switches of the members for each order, including those of threads that yield. */
    public static final String SWITCHES = "contextSwitchesPerOrder";

    private static final OperationMix COMMANDS = OperationMix.only(LoadOperation.PUT);
    private static final int FILL_WINDOW = 8;
    private static final int DEPTH_WINDOW = 256;
    private static final int RECORDS_PER_RESTING_ORDER = 10;
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(5);
    private static final long POLL_NS = TimeUnit.MICROSECONDS.toNanos(100);
    private static final long KEEP_ALIVE_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Plan plan;
    private final Function<MemberSettings, Members> launcher;
    private final KeyChooser noKeys = KeyChooser.draw(KeyChooser.Distribution.SEQUENTIAL, 1, 0);
    private final BackgroundLoop keepAlive = new BackgroundLoop("client-at-rest", () -> {
        pollIdle();
        LockSupport.parkNanos(KEEP_ALIVE_NS);
    });
    private Members members;
    private OrderFlow flow;
    private LoadSession session;

    /**
     * What both products run.
     *
     * @param classPath has the classes of the example.
     * @param stateBytes the total length of the customer records.
     * @param durationNs the length of the phase with a snapshot, unless that takes longer. The phase without one is half as long.
     */
    public record Plan(String classPath, long stateBytes, long rate, long warmUpNs, long durationNs) {
    }

    private BookPeer(final String name, final Supplier<String> configuration, final Plan plan, final Function<MemberSettings, Members> launcher) {
        super(name, configuration);
        this.plan = plan;
        this.launcher = launcher;
    }

    /** Returns Cairn and Aeron Cluster, without starting them. Throws if the example is not on the plan's class path. */
    public static List<Peer> all(final Plan plan) {
        MachineClass.load(BookMachine.EXAMPLE, plan.classPath);
        return List.of(
            new BookPeer("cairn", () -> CairnMembers.AS_PROCESSES, plan, settings -> new CairnMembers(settings, true)),
            new BookPeer("aeron-cluster", AeronMembers::configuration, plan, settings -> new AeronMembers(settings, true)));
    }

    @Override
    public String deployment() {
        return PROCESSES;
    }

    @Override
    public void open(final Turn turn) {
        final long fills = 1 + (plan.stateBytes - 1) / (BookMachine.RECORDS_PER_FILL * BookMachine.RECORD_BYTES);
        final int records = Math.toIntExact(fills * BookMachine.RECORDS_PER_FILL);
        SnapshotResources.measure(turn.directory()).checkProcesses(plan.stateBytes, turn.plan().runs() + 1);
        flow = new OrderFlow(SystemNanoClock.INSTANCE);
        members = launcher.apply(new MemberSettings(MemberSettings.COUNT, turn.directory(), turn.isSynced(), records, 2 * Long.BYTES,
            BookMachine.RECORD_BYTES, ClusterPeer.IN_FLIGHT_MAX, new MemberSettings.Book(plan.classPath, flow)));
        session = turn.session(members.target(), ClusterPeer.IN_FLIGHT_MAX, YieldingIdleStrategy.INSTANCE);
        fill(OrderFlow.Stage.RECORDS, FILL_WINDOW, fills);
        fill(OrderFlow.Stage.DEPTH, DEPTH_WINDOW, records / RECORDS_PER_RESTING_ORDER);
        flow.stage(OrderFlow.Stage.TRADING);
        pause();
    }

    private void fill(final OrderFlow.Stage stage, final int window, final long count) {
        flow.stage(stage);
        if (session.closedLoop(COMMANDS, noKeys, window, TIMEOUT_NS, count).requireSuccess("filling the state").tally().completed() < count) {
            throw new IllegalStateException("the state was not filled within " + Figures.nanos(TIMEOUT_NS) + ": take a smaller --snapshot-size");
        }
        awaitEvents();
    }

    @Override
    public List<Result> measure(final Turn turn) {
        resume();
        if (turn.isWarmUp()) {
            return phase(plan.warmUpNs, new SnapshotWatch(members));
        }
        // Wakes the members from their rest.
        phase(plan.durationNs / 20, null);
        return Stream.concat(phase(plan.durationNs / 2, null).stream(), phase(plan.durationNs, new SnapshotWatch(members)).stream()).toList();
    }

    /** @param snapshot null for a phase without one. It is requested after a tenth of the duration, when timers are pending. */
    private List<Result> phase(final long durationNs, final SnapshotWatch snapshot) {
        flow.eventDelays.reset();
        flow.timerDelays.reset();
        flow.sample.reset();
        final ProcessUsage before = ProcessUsage.read(members.processes());
        final PhaseOutcome outcome =
            session.openLoopWhile(COMMANDS, noKeys, plan.rate, durationNs + TIMEOUT_NS, new Schedule(durationNs, snapshot)).requireSuccess("orders");
        final Map<String, Object> fields = ProcessUsage.read(members.processes()).perOrderSince(before, outcome.tally().completed());
        if (snapshot != null && !snapshot.isWritten()) {
            throw new IllegalStateException("not every member had written its snapshot after " + Figures.nanos(TIMEOUT_NS));
        }
        awaitEvents();
        final String suffix = snapshot == null ? "" : " with snapshot";
        if (snapshot != null) {
            fields.put(SNAPSHOT_TIME, snapshot.durationNs());
        }
        final Result orders = new Series("order" + suffix, LoadOperation.PUT, plan.rate, fields).add(outcome).withoutThreads();
        return List.of(orders, delays("event" + suffix, flow.eventDelays, OrderFlow.EVENTS, orders),
            delays("timer" + suffix, flow.timerDelays, OrderFlow.TIMERS, orders));
    }

    private Result delays(final String name, final Histogram delays, final int series, final Result orders) {
        final long count = delays.getTotalCount();
        final Latency latency = Latency.fromHistogram(delays);
        return PauseEffect.addTo(new Result(name, "open", null, orders.achievedRate() * count / orders.count(), count, latency, null, Map.of()),
            session.trace().pauses().effectOn(latency, List.of(flow.sample), each -> each == series));
    }

    /** Says whether a phase goes on. It is first asked when the first order is due. */
    private final class Schedule implements BooleanSupplier {
        private final long durationNs;
        private final SnapshotWatch snapshot;
        private boolean hasBegun;
        private long startNs;

        Schedule(final long durationNs, final SnapshotWatch snapshot) {
            this.durationNs = durationNs;
            this.snapshot = snapshot;
        }

        @Override
        public boolean getAsBoolean() {
            if (!hasBegun) {
                hasBegun = true;
                flow.beginPhase(plan.rate);
                startNs = System.nanoTime();
            }
            final long elapsedNs = System.nanoTime() - startNs;
            final boolean isWriting = snapshot != null && elapsedNs >= durationNs / 10 && snapshot.getAsBoolean();
            return isWriting || elapsedNs < durationNs;
        }
    }

    /** Waits until every order has been reported, and has traded or expired if it has a deadline. */
    private void awaitEvents() {
        Threads.await(TIMEOUT_NS, POLL_NS, () -> {
            pollIdle();
            return flow.openCount() == 0;
        });
        if (flow.openCount() != 0) {
            throw new IllegalStateException("the events of " + flow.openCount() + " orders never came");
        }
    }

    private void pollIdle() {
        members.keepAlive();
        members.target().poll((slot, status) -> {
            throw new IllegalStateException("slot " + slot + " was answered twice");
        }, DEPTH_WINDOW);
    }

    @Override
    public boolean pause() {
        members.setPaused(true);
        keepAlive.start();
        return true;
    }

    private void resume() {
        keepAlive.stop();
        members.setPaused(false);
    }

    @Override
    public void close() {
        try (Members closed = members) {
            if (closed != null && keepAlive.isRunning()) {
                resume();
            }
        } finally {
            members = null;
        }
    }
}
