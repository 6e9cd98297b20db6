package io.cairn.engine.pipeline;

import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.GaugingIdleStrategy;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.signal.LoadGauge;
import io.cairn.engine.pipeline.signal.Sleep;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.pipeline.signal.WakeupIdleStrategy;
import io.cairn.engine.pipeline.snapshotter.SnapshotterAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import io.cairn.engine.status.AgentKind;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.threads.SharedTask;
import io.cairn.wal.SegmentAllocator;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Builds, starts and stops the threads that {@link ThreadChoice} has selected: which agents run on each thread, and how it waits for work. An agent
 * for which no command waits runs on the process's shared threads, unless the settings ask for more. Owner: the thread that starts and closes the
 * engine.
 */
final class Threading {
    private static final int INVOKED_TIMED_EVERY = 16;

    final ThreadingMode mode;
    final Wakeup sequencerWakeup;
    final Wakeup applierWakeup;
    final Wakeup syncerWakeup;

    private final NodeSettings settings;
    private final EffectiveConfiguration configuration;
    private final AgentReports reports;
    private final ThreadChoice threadChoice;
    private final Durability durability;
    private final LoadGauge loadGauge = new LoadGauge();
    private final List<RunningAgent> threads = new ArrayList<>();
    /** The first this many {@link #threads} have been started and not yet joined. */
    private int startedCount;

    /** @param transport the connection to the other members; null on a single node. */
    Threading(final NodeSettings settings, final Transport transport, final AgentReports reports) {
        this.settings = settings;
        this.reports = reports;
        configuration = settings.configuration();
        durability = configuration.choice(ConfigKeys.DURABILITY, Durability.class);
        threadChoice = settings.threads();
        mode = threadChoice.mode();
        final boolean isParking = mode != ThreadingMode.INVOKER && parks(ConfigKeys.IDLE_SEQUENCER);
        sequencerWakeup = new Wakeup(isParking, transport == null ? null : transport.sleeper());
        applierWakeup = isApplierInline() ? sequencerWakeup : new Wakeup(parks(ConfigKeys.IDLE_APPLIER));
        syncerWakeup = new Wakeup(isSyncerThreaded() && parks(ConfigKeys.IDLE_SYNCER));
    }

    /**
     * Returns the gauge by which callers decide whether to poll for a reply. It is null if callers run the engine, because they must stay ready to
     * take over.
     */
    LoadGauge callerGauge() {
        return mode == ThreadingMode.CALLERS ? null : loadGauge;
    }

    /** Returns true if the Sequencer and the Applier share a thread. */
    boolean isApplierInline() {
        return mode != ThreadingMode.DEDICATED;
    }

    /** Whether group commit waits for blocked callers. Only on a single node: a member's callers also wait for a quorum after their fsync. */
    boolean waitsForCallers() {
        return !settings.member() && !isSyncerThreaded() && durability == Durability.GROUP &&
            configuration.durationNs(ConfigKeys.DURABILITY_GATHER) > 0;
    }

    boolean isSyncerThreaded() {
        return settings.backgroundThreads() && !threadChoice.syncsInline();
    }

    /**
     * Assigns the agents to threads, without starting them. The threads are later started and stopped in the order of their creation.
     *
     * @return the agent that the application runs in invoker mode; null in other modes.
     */
    FailStopAgent compose(
        final CommandPath path,
        final DutyCycle cycle,
        final CycleArbiter arbiter,
        final SyncerAgent syncer,
        final SnapshotterAgent snapshotter,
        final SegmentAllocator allocator) {
        final SequencerAgent sequencer = cycle.sequencer();
        final ApplierAgent applier = cycle.applier();
        if (!settings.backgroundThreads()) {
            return invokerAgent(
                new HandDrivenAgents(settings, path.localWrites(), cycle.turns(), sequencer, applier, syncer, allocator, snapshotter));
        }
        addBackgroundAgents(path.positions().sleep, syncer, snapshotter, allocator);
        final IdlePark idlePark = new IdlePark(settings, path, reports.counts());
        final LongSupplier park = mode == ThreadingMode.CALLERS ? () -> arbiter.parkNs(idlePark) : idlePark;
        final WakeupIdleStrategy sequencerIdle = new WakeupIdleStrategy(
            sequencerWakeup,
            configuration.choice(ConfigKeys.IDLE_SEQUENCER, IdleKind.class),
            sequencerWakeup.isWokenByMessages() ? sequencer::parkNs : park)
            .parkingOnLightLoad(loadGauge);
        // A spinning Sequencer reports no waits, so the load never counts as light.
        final IdleStrategy gauging = sequencerIdle.parks() ?
            new GaugingIdleStrategy(sequencerIdle, loadGauge, path.positions(), SystemNanoClock.INSTANCE, settings.member()) : sequencerIdle;
        switch (mode) {
            case INVOKER -> { }
            case SINGLE, SHARED -> addReplyingThread(failStop(cycle, AgentKind.SEQUENCER), path, gauging);
            case CALLERS -> addReplyingThread(arbiter.engineAgent(invokerAgent(cycle), sequencerIdle), path, gauging);
            default -> {
                final IdleKind kind = configuration.choice(ConfigKeys.IDLE_APPLIER, IdleKind.class);
                addReplyingThread(failStop(settings.member() ? new Signalling(applier, sequencerWakeup) : applier, AgentKind.APPLIER), path,
                    new WakeupIdleStrategy(applierWakeup, kind, new IdlePark(settings, path, reports.counts())).parkingOnLightLoad(loadGauge));
                addReplyingThread(failStop(sequencer, AgentKind.SEQUENCER), path, gauging);
            }
        }
        return mode == ThreadingMode.INVOKER ? invokerAgent(cycle) : null;
    }

    private void addBackgroundAgents(
        final Sleep sleep, final SyncerAgent syncer, final SnapshotterAgent snapshotter, final SegmentAllocator allocator) {
        final Wakeup allocatorWakeup = new Wakeup(true);
        if (maySleep()) {
            sleep.allow(snapshotter.wakeup(), allocatorWakeup, syncerWakeup, sequencerWakeup);
        }
        final boolean mayShare = mode != ThreadingMode.DEDICATED && settings.threadFactory() == NodeSettings.DAEMON_THREADS;

        final Agent allocating = failStop(allocator, AgentKind.ALLOCATOR);
        final LongSupplier allocatorPark = () -> sleep.lengthen(allocator.parkNs());
        if (mayShare) {
            allocator.alarm().wakes(addTask(allocating, allocatorWakeup, allocatorPark, sleep).kind(SharedTask.Kind.BACKGROUND));
        } else {
            addThread(Thread.MIN_PRIORITY, allocating, new WakeupIdleStrategy(allocatorWakeup, IdleKind.PARK, allocatorPark));
        }

        final Agent snapshotting = failStop(snapshotter, AgentKind.SNAPSHOTTER);
        final IdleKind snapshotterIdle = configuration.choice(ConfigKeys.IDLE_SNAPSHOTTER, IdleKind.class);
        if (mayShare && snapshotterIdle == IdleKind.PARK) {
            addTask(snapshotting, snapshotter.wakeup(), snapshotter::parkNs, sleep).kind(SharedTask.Kind.BACKGROUND);
        } else {
            addThread(Thread.MIN_PRIORITY, snapshotting, new WakeupIdleStrategy(snapshotter.wakeup(), snapshotterIdle, snapshotter::parkNs));
        }

        if (isSyncerThreaded()) {
            final Agent syncing = failStop(syncer, AgentKind.SYNCER);
            final LongSupplier syncerPark = () -> sleep.lengthen(syncer.parkNs());
            if (mayShare && !needsSyncerThread()) {
                syncer.alarm().wakes(addTask(syncing, syncerWakeup, syncerPark, sleep));
            } else {
                addThread(Thread.NORM_PRIORITY, syncing, syncerIdle(syncerPark));
            }
        }
    }

    /** A member has heartbeats, and the mode {@code dedicated} is chosen for latency. An application's clock may jump, so it must be polled. */
    private boolean maySleep() {
        return !settings.member() && mode != ThreadingMode.DEDICATED && parks(ConfigKeys.IDLE_SNAPSHOTTER) &&
            settings.nanoClock() instanceof SystemNanoClock && settings.epochClock() instanceof SystemEpochClock;
    }

    /** Returns true if commands or votes wait for the Syncer, or if a setting promises it a thread. */
    private boolean needsSyncerThread() {
        return durability == Durability.GROUP || settings.member() || !parks(ConfigKeys.IDLE_SYNCER) ||
            configuration.bool(ConfigKeys.SYNCER_THREAD) ||
            configuration.choice(ConfigKeys.THREADING_MODE, ThreadingMode.class) == ThreadingMode.SHARED;
    }

    /** Wakes a member's Sequencer after the Applier's work, because it sends the replies and changes, and ends the waits for an entry. */
    private record Signalling(ApplierAgent applier, Wakeup sequencer) implements Agent {
        @Override
        public int doWork() {
            final int work = applier.doWork();
            if (work > 0) {
                sequencer.signal();
            }
            return work;
        }

        @Override
        public String roleName() {
            return applier.roleName();
        }
    }

    void start() {
        for (final RunningAgent thread : threads) {
            thread.start();
            startedCount++;
        }
    }

    /** Returns true if the current thread is one of the agent threads. */
    boolean isCurrent() {
        for (int i = 0; i < threads.size(); i++) {
            if (threads.get(i).isCurrent()) {
                return true;
            }
        }
        return false;
    }

    /** Stops and joins the threads. It allocates nothing, because they must end before their memory is unmapped, even if the heap is full. */
    void stop() {
        for (int i = 0; i < startedCount; i++) {
            threads.get(i).stop();
        }
        startedCount = 0;
    }

    private void addReplyingThread(final Agent agent, final CommandPath path, final IdleStrategy idleStrategy) {
        threads.add(new AgentThread(agent, idleStrategy, reports.failure(), settings.threadFactory(), Thread.NORM_PRIORITY, path.clients()));
    }

    private void addThread(final int priority, final Agent agent, final IdleStrategy idleStrategy) {
        threads.add(new AgentThread(agent, idleStrategy, reports.failure(), settings.threadFactory(), priority, null));
    }

    private SharedTask addTask(final Agent agent, final Wakeup wakeup, final LongSupplier parkNs, final Sleep sleep) {
        final AgentTask shared = new AgentTask(agent, wakeup, parkNs, reports.failure(), sleep);
        threads.add(shared);
        return shared.task;
    }

    private FailStopAgent failStop(final Agent agent, final AgentKind role) {
        return new FailStopAgent(agent, reports, role, settings.nanoClock(), 1);
    }

    private FailStopAgent invokerAgent(final Agent agent) {
        return new FailStopAgent(agent, reports, AgentKind.SEQUENCER, settings.nanoClock(), INVOKED_TIMED_EVERY);
    }

    private boolean parks(final ConfigKey key) {
        return WakeupIdleStrategy.parks(configuration.choice(key, IdleKind.class));
    }

    /**
     * Creates the Syncer's idle strategy. Unless commands wait for fsyncs, its work is not urgent, so it parks at once instead of taking processor
     * time from other threads.
     */
    private WakeupIdleStrategy syncerIdle(final LongSupplier parkNs) {
        final IdleKind configured = configuration.choice(ConfigKeys.IDLE_SYNCER, IdleKind.class);
        final boolean isAwaited = durability == Durability.GROUP;
        final IdleKind kind = configured == IdleKind.BACKOFF && !isAwaited ? IdleKind.PARK : configured;
        return new WakeupIdleStrategy(syncerWakeup, kind, parkNs, sequencerWakeup.isWokenByMessages()).parkingOnLightLoad(loadGauge);
    }
}
