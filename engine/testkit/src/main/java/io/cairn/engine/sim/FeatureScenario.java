package io.cairn.engine.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Runs the {@link FaultMix.Features} of one simulation: watchers, backups, an expiry burst and a restore. It has its own random stream, so it does
 * not affect runs without features. Single-threaded.
 */
final class FeatureScenario {
    private static final long FAST_WATCHER_NS = 100_000_000L;
    private static final long SLOW_WATCHER_NS = 1_200_000_000L;

    /** The callbacks through which features drive the simulation. */
    interface Host {
        /** Runs members, clients and faults for about one simulated millisecond. */
        void advance();

        /** Checks the invariants after a client call has run a member's agents. */
        void onWork(int id);

        void event(String text);

        long simulatedNs();
    }

    private final List<SimulatedMember> members;
    private final FaultMix mix;
    private final FaultMix.Features features;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final Host host;
    private final AcknowledgedWrites acknowledged;
    private final List<Mirror> mirrors = new ArrayList<>();
    private final List<EventSubscriber> subscribers = new ArrayList<>();
    /** Null unless the run has a remote client that subscribes. */
    private RemoteSubscribers remote;
    private Application application;
    private BackupChecker backups;
    private BackupChecker backupsOfLostCluster;
    private long restoredIndex;

    FeatureScenario(
        final List<SimulatedMember> members,
        final FaultMix mix,
        final boolean isKeyValue,
        final SplittableRandom random,
        final Coverage coverage,
        final Host host) {
        this.members = members;
        this.mix = mix;
        this.random = random;
        this.coverage = coverage;
        this.host = host;
        features = isKeyValue ? mix.features() : FaultMix.Features.NONE;
        acknowledged = new AcknowledgedWrites(coverage);
        if (features.isWatch()) {
            mirrors.add(new Mirror(members, random.split(), FAST_WATCHER_NS, coverage));
            mirrors.add(new Mirror(members, random.split(), SLOW_WATCHER_NS, coverage));
        }
        backups = features.backupMeanNs() == 0 ? null : newBackups();
    }

    /** Adds an {@link Application} if the variant of the run has one. */
    void addApplication(final SimulatedCluster.Shared shared, final SplittableRandom own) {
        if (shared.machine().isKeyValue() && (mix.variant().isApplication() || mix.variant().isLargeState())) {
            application = new Application(shared, mix, own, host);
        }
    }

    /** Adds a fast and a slow subscriber, unless the history is null. */
    void addSubscribers(final EventHistory history) {
        if (history != null) {
            subscribers.add(new EventSubscriber(members, history, random.split(), FAST_WATCHER_NS, coverage));
            subscribers.add(new EventSubscriber(members, history, random.split(), SLOW_WATCHER_NS, coverage));
        }
    }

    /** Adds {@link RemoteSubscribers} if the variant of the run has them. Their mirrors read the whole state, so damaged pages must be rare. */
    void addRemoteSubscribers(final MachineUnderTest machine, final SplittableRandom own) {
        final boolean mayMirror = features.isWatch() || machine.isKeyValue() && mix.variant().hasVolume() && !mix.hasPageDamage();
        if (mix.variant().isRemoteWatch() && (mayMirror || machine.events() != null)) {
            remote = new RemoteSubscribers(members, machine.events(), own, coverage);
        }
    }

    /** Called after each duty cycle of a member that still runs. */
    void onWork(final SimulatedMember member) {
        if (remote != null) {
            remote.onWork(member);
        }
    }

    /** Lets the subscribers read the last events, before the machine's final checks. */
    void drainSubscribers(final List<SimulatedMember> survivors) {
        subscribers.forEach(subscriber -> subscriber.follow(survivors.get(random.nextInt(survivors.size()))));
    }

    /** Runs a settled cluster until the remote subscribers have caught up. Returns false if the run has none. */
    boolean drainRemoteSubscribers() {
        if (remote != null) {
            remote.drain(host);
        }
        return remote != null;
    }

    private BackupChecker newBackups() {
        return new BackupChecker(members, mix, random.split(), acknowledged, coverage, host);
    }

    Workload wrapWorkload(final int client, final Workload base) {
        return features.isMixedWrites() ? new MixedWorkload(client, base, random.split(), acknowledged, coverage) : base;
    }

    void stepWatchers() {
        for (final EventSubscriber subscriber : subscribers) {
            subscriber.step(host.simulatedNs());
        }
        for (final Mirror mirror : mirrors) {
            mirror.step(host.simulatedNs());
        }
        if (remote != null) {
            remote.step(host.simulatedNs());
        }
    }

    /**
     * Runs any application call or backup that is due. These call {@link Host#advance} while they wait, so {@code advance} must not call this method.
     */
    void stepBlockingCalls(final long untilNs) {
        if (application != null) {
            application.step(untilNs);
        }
        if (backups != null) {
            backups.step(untilNs);
        }
    }

    /** Runs the final checks of all features. The cluster must be healed, its clients idle, and its members at the same index. */
    void verify(final Supplier<List<SimulatedMember>> current) {
        final List<SimulatedMember> core = current.get();
        if (features.isMixedWrites()) {
            acknowledged.check(Rows.copyOf(core.get(0).engine()), Long.MAX_VALUE, "the final state");
        }
        if (application != null) {
            application.disconnect();
            application.verify(Rows.copyOf(core.get(0).engine()));
        }
        mirrors.forEach(mirror -> mirror.follow(core.get(random.nextInt(core.size()))));
        if (features.isExpiryBurst() && backupsOfLostCluster == null) {
            final SimulatedMember leader = core.stream().filter(member -> member.engine().isLeader()).findFirst().orElse(null);
            if (leader != null && new ExpiryChecker(leader, callerWritesOf(leader), host).check()) {
                coverage.add(Coverage.Event.EXPIRY_BURST);
            }
        }
        if (backups != null) {
            final SimulatedMember source = backups.backUpAfterHealing(current);
            if (backupsOfLostCluster != null) {
                backupsOfLostCluster.backUpRestoredCluster(source, restoredIndex);
            }
        }
    }

    private CallerWrites callerWritesOf(final SimulatedMember leader) {
        return mix.variant().hasCallerClients() ? new CallerWrites(leader.engine(), coverage) : null;
    }

    /** Returns the backup from which this run restores its cluster, or null if the run has no restore. */
    BackupImage imageToRestore() {
        return features.isRestore() && backups != null ? backups.anyImage() : null;
    }

    /** Restores the backup onto the first member of the new cluster, and returns the restored state. */
    Rows restore(final BackupImage image) {
        final BackupImage.Restored restored = image.open(mix.afterRestore(), random.split(), host.simulatedNs());
        image.restoreTo(members.get(0), random);
        restoredIndex = restored.index();
        acknowledged.onRestored(restoredIndex);
        mirrors.forEach(Mirror::onRestored);
        if (remote != null) {
            remote.onRestored();
        }
        if (application != null) {
            application.onRestored(restored.rows());
        }
        backupsOfLostCluster = backups;
        backups = newBackups();
        coverage.add(Coverage.Event.CLUSTER_RESTORED);
        host.event("the cluster is restored to entry " + restored.index());
        return restored.rows();
    }
}
