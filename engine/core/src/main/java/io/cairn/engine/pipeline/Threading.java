package io.cairn.engine.pipeline;

import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.EngineStatistics.AgentRole;
import io.cairn.engine.pipeline.link.GaugingIdleStrategy;
import io.cairn.engine.pipeline.link.LoadGauge;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.pipeline.link.WakeupIdleStrategy;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.snapshotter.SnapshotterAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import io.cairn.wal.SegmentAllocator;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemNanoClock;

/**
 * Builds the threads that {@link ThreadChoice} has resolved: which agents run on each, and how it waits for work. The agents are the same in all
 * modes.
 */
final class Threading {
    private static final int INVOKED_TIMED_EVERY = 16;

    private final NodeSettings settings;
    private final EffectiveConfiguration configuration;
    private final AgentReports reports;
    private final ThreadChoice choice;
    private final ThreadingMode mode;
    private final Durability durability;
    private final CombinerLock combinerLock = new CombinerLock();
    private final LoadGauge gauge = new LoadGauge();
    private final Wakeup sequencerWakeup;
    private final Wakeup applierWakeup;
    private final Wakeup syncerWakeup;

    /**
     * @param settings  of the node.
     * @param transport towards other members; null where there are none.
     * @param reports   of the agents.
     */
    Threading(final NodeSettings settings, final Transport transport, final AgentReports reports) {
        this.settings = settings;
        this.reports = reports;
        configuration = settings.configuration();
        durability = configuration.choice(ConfigKeys.DURABILITY, Durability.class);
        choice = settings.threads();
        mode = choice.mode();
        final boolean isParking = mode != ThreadingMode.INVOKER && parks(ConfigKeys.IDLE_SEQUENCER);
        sequencerWakeup = mode == ThreadingMode.CALLERS && isParking ? new Wakeup(combinerLock) :
            new Wakeup(isParking, transport == null ? null : transport.sleeper());
        applierWakeup = isOneWriter() ? sequencerWakeup : new Wakeup(parks(ConfigKeys.IDLE_APPLIER));
        syncerWakeup = new Wakeup(isSyncerThreaded() && parks(ConfigKeys.IDLE_SYNCER));
    }

    ThreadingMode mode() {
        return mode;
    }

    /** @return who drives, where threads of the application do. */
    CombinerLock combinerLock() {
        return combinerLock;
    }

    /** @return the gauge by which callers decide whether to poll for a reply; null if they run the engine, and so must be ready to take over. */
    LoadGauge callerGauge() {
        return mode == ThreadingMode.CALLERS ? null : gauge;
    }

    /** @return true where Sequencer and Applier share a thread. */
    boolean isOneWriter() {
        return mode != ThreadingMode.DEDICATED;
    }

    Wakeup sequencerWakeup() {
        return sequencerWakeup;
    }

    Wakeup applierWakeup() {
        return applierWakeup;
    }

    Wakeup syncerWakeup() {
        return syncerWakeup;
    }

    boolean isSyncerThreaded() {
        return settings.backgroundThreads() && !choice.syncsInline();
    }

    /**
     * @param path        of commands and replies.
     * @param park        of the Sequencer's thread.
     * @param sequencer   of the node.
     * @param applier     of the node.
     * @param syncer      of the node.
     * @param snapshotter of the node.
     * @param allocator   of its log.
     * @return the threads, not started, in the order in which they are to be started and stopped.
     */
    AgentThreads compose(
        final CommandPath path,
        final IdlePark park,
        final SequencerAgent sequencer,
        final ApplierAgent applier,
        final SyncerAgent syncer,
        final SnapshotterAgent snapshotter,
        final SegmentAllocator allocator) {
        final AgentThreads threads = new AgentThreads(settings.threadFactory(), reports.failure());
        if (!settings.backgroundThreads()) {
            return threads.invoke(invoked(
                new HandDrivenAgents(settings, sequencer, applier, syncer, allocator, snapshotter)));
        }
        threads.addBehind(failStop(allocator, AgentRole.ALLOCATOR), new WakeupIdleStrategy(new Wakeup(true), IdleKind.PARK, allocator::parkNs));
        threads.addBehind(failStop(snapshotter, AgentRole.SNAPSHOTTER), new WakeupIdleStrategy(
            snapshotter.wakeup(), configuration.choice(ConfigKeys.IDLE_SNAPSHOTTER, IdleKind.class), snapshotter::parkNs));
        if (isSyncerThreaded()) {
            threads.add(failStop(syncer, AgentRole.SYNCER), syncerIdle(syncer));
        }
        final Agent[] between = isSyncerThreaded() ? new Agent[0] : new Agent[] {syncer};
        final WakeupIdleStrategy sequencerIdle = new WakeupIdleStrategy(
            sequencerWakeup,
            configuration.choice(ConfigKeys.IDLE_SEQUENCER, IdleKind.class),
            sequencerWakeup.isWokenByMessages() ? sequencer::parkNs : park)
            .parkingOnLightLoad(gauge);
        // A spinning Sequencer reports no waits, so the load never counts as light.
        final IdleStrategy gauging = sequencerIdle.parks() ?
            new GaugingIdleStrategy(sequencerIdle, gauge, path.positions(), SystemNanoClock.INSTANCE, settings.member()) : sequencerIdle;
        final Agent combined =
            new CombinedAgents(mode == ThreadingMode.SHARED ? "cairn-sequencer-applier" : "cairn-engine", sequencer, applier, between);
        return switch (mode) {
            case INVOKER -> threads.invoke(invoked(combined));
            case SINGLE, SHARED -> threads.add(new SignallingAgent(failStop(combined, AgentRole.SEQUENCER), path.clients()), gauging);
            case CALLERS -> {
                final FailStopAgent engine = invoked(combined);
                yield threads.add(new SignallingAgent(new CombinerAgent(engine, combinerLock, sequencerIdle, park), path.clients()), gauging)
                    .lend(engine);
            }
            default -> threads
                .add(new SignallingAgent(failStop(applier, AgentRole.APPLIER), path.clients()), new WakeupIdleStrategy(
                    applierWakeup,
                    configuration.choice(ConfigKeys.IDLE_APPLIER, IdleKind.class),
                    new IdlePark(settings, path, reports.counts(), combinerLock)).parkingOnLightLoad(gauge))
                .add(new SignallingAgent(failStop(sequencer, AgentRole.SEQUENCER), path.clients()), gauging);
        };
    }

    private FailStopAgent failStop(final Agent agent, final AgentRole role) {
        return new FailStopAgent(agent, reports, role, settings.nanoClock(), 1);
    }

    private FailStopAgent invoked(final Agent agent) {
        return new FailStopAgent(agent, reports, AgentRole.SEQUENCER, settings.nanoClock(), INVOKED_TIMED_EVERY);
    }

    private boolean parks(final ConfigKey key) {
        return WakeupIdleStrategy.parks(configuration.choice(key, IdleKind.class));
    }

    /**
     * What the Syncer does unasked, sealing and forcing by the clock, is not urgent; each waking takes a core from those who are. Where no command
     * waits for a force, neither does the Syncer linger for the next one.
     */
    private WakeupIdleStrategy syncerIdle(final SyncerAgent syncer) {
        final IdleKind configured = configuration.choice(ConfigKeys.IDLE_SYNCER, IdleKind.class);
        final boolean isAwaited = durability == Durability.GROUP;
        final IdleKind kind = configured == IdleKind.BACKOFF && !isAwaited ? IdleKind.PARK : configured;
        return new WakeupIdleStrategy(syncerWakeup, kind, syncer::parkNs, sequencerWakeup.isWokenByMessages()).parkingOnLightLoad(gauge);
    }
}
