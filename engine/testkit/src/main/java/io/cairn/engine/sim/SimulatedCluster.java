package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.raft.Message;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * One cluster with its members, network and clients, executed one step at a time. A restore from backup replaces the cluster but keeps the clients.
 * Single-threaded.
 */
final class SimulatedCluster {
    /** The state that all clusters of one simulation share. The cluster's constructor fills the lists of members and clients. */
    record Shared(
        Timeline timeline, RandomStreams random, Coverage coverage, MachineUnderTest machine, FeatureScenario features,
        List<SimulatedMember> members, List<SimulatedClient> clients) {
    }

    private static final int APPLIER = 1;
    private static final int SYNCER = 2;

    final FaultMix mix;
    final ClusterInvariants invariants;
    final FaultInjector injector;
    final SimulatedNetwork network;
    final Partitions partitions;
    final MemberChanges changes;
    final OpenViewChecker views;
    /** Null unless the members have volumes of a fixed size. */
    final FullVolumeChecker volume;

    private final Timeline timeline;
    private final RandomStreams random;
    private final Coverage coverage;
    private final FeatureScenario features;
    private final MachineUnderTest machine;
    private final List<SimulatedMember> members;
    private final List<SimulatedClient> clients;
    private final List<StorageEngine> engines = new ArrayList<>();
    private final Supplier<List<StorageEngine>> serving = this::servingEngines;
    private final CommittedHistory committed = new CommittedHistory();
    private final LogTimeChecker logTime;
    private final long[] restartNs;
    private long joinedMask;
    private boolean isBootstrapped;
    private boolean isHealed;

    SimulatedCluster(final Shared shared, final FaultMix mix, final Reduction reduction) {
        this.mix = mix;
        timeline = shared.timeline();
        random = shared.random();
        coverage = shared.coverage();
        features = shared.features();
        members = shared.members();
        clients = shared.clients();
        members.clear();
        machine = shared.machine();
        final int all = mix.members() + mix.spares();
        invariants = new ClusterInvariants(members, mix, coverage);
        network = new SimulatedNetwork(all, mix, random.current().split(), timeline::readClock, coverage, this::onSent);
        network.quietUntil(reduction.fromNs());
        injector = new FaultInjector(shared, this, network, random.current().split(), reduction.fromNs());
        partitions = new Partitions(members, network, mix, coverage, timeline::event);
        restartNs = new long[all];
        for (int id = 0; id < all; id++) {
            members.add(new SimulatedMember(id, mix, random.current().split(), network, timeline::readClock, coverage, machine));
        }
        for (int id = clients.size(); id < mix.clients(); id++) {
            final SplittableRandom own = random.current().split();
            final Workload workload = features.wrapWorkload(id, machine.newWorkload(id, own, timeline::readClock, coverage));
            clients.add(new SimulatedClient(id, own, shared, mix, workload));
        }
        logTime = new LogTimeChecker(mix, coverage);
        changes = new MemberChanges(shared, network, mix, random.current().split());
        views = new OpenViewChecker(shared, mix, random.current().split());
        volume = mix.variant().hasVolume() ? new FullVolumeChecker(shared, this, random.current().split()) : null;
        if (mix.isClockDrifting()) {
            coverage.add(Coverage.Event.CLOCK_DRIFT);
        }
        if (mix.bounds().slowAgent() == SYNCER) {
            coverage.add(Coverage.Event.SLOW_DISK);
        } else if (mix.bounds().slowAgent() == APPLIER) {
            coverage.add(Coverage.Event.SLOW_APPLY);
        }
    }

    void step() {
        final long steps = timeline.step(1 + random.current().nextInt(Timeline.QUANTUM_NS));
        if ((steps & 8_191) == 0) {
            MemoryBudget.enforce();
        }
        if ((steps & 63) == 0) {
            features.stepWatchers();
        }
        final int choice = random.current().nextInt(4 * members.size() + clients.size());
        if (choice < 4 * members.size()) {
            stepMember(choice >> 2);
        } else {
            stepClient(clients.get(choice - 4 * members.size()));
        }
    }

    private void stepMember(final int id) {
        final SimulatedMember member = members.get(id);
        if (!member.isUp()) {
            if (timeline.nowNs() >= restartNs[id]) {
                launch(id);
            }
        } else if (member.isAwake()) {
            final StorageEngine engine = member.engine();
            final int work = member.doWork();
            timeline.record(7 * id + work);
            if (!member.isUp()) {
                onStopped(id, engine, "stops: " + engine.failure().getMessage());
            } else {
                onWork(id);
                features.onWork(member);
                if (EngineAccess.withholdsTicks(engine)) {
                    machine.onTickWithheld(engine.appendedIndex());
                }
                if (volume != null && work > 0) {
                    volume.onWork(member);
                }
                if (member.isStreamPollDue(timeline.stepCount())) {
                    checkCommitted(member);
                }
            }
            injector.onWork();
        }
    }

    void onWork(final int id) {
        invariants.onWork(id);
        logTime.onWork(members.get(id), timeline.nowNs(), invariants.isCommitted());
    }

    private void launch(final int id) {
        members.get(id).storage().damage();
        if (logTime.mustContinueTime(id)) {
            if (members.get(id).setClockBack(logTime.nowMs(timeline.nowNs()))) {
                logTime.onClockSet(id);
            } else {
                logTime.onDowntimeUnknown(id, timeline.nowNs());
            }
        }
        if (mix.variant().isSingleNode()) {
            timeline.runBlocking(members.get(id)::launch);
        } else {
            members.get(id).launch();
        }
        if (members.get(id).isUp()) {
            invariants.onStarted(id);
            if (mix.variant().isSingleNode()) {
                logTime.onStartedAlone(members.get(id));
            }
            timeline.event("member " + id + " starts");
        } else {
            restartNs[id] = timeline.nowNs() + random.current().nextLong(mix.moments().restartMaxNs());
            timeline.event("member " + id + " dies while it starts");
        }
    }

    /** Crashes a running member now; see {@link SimulatedMember#crashNow(boolean)}. The simulation restarts it after a random delay. */
    void crash(final SimulatedMember member, final boolean withPower, final String how) {
        final StorageEngine engine = member.engine();
        member.crashNow(withPower);
        onStopped(member.id(), engine, how);
    }

    void onStopped(final int id, final StorageEngine engine, final String how) {
        invariants.onStopped(id, engine, members.get(id).storage().mayHaveLostEntries());
        clients.forEach(client -> client.onEngineStopped(engine));
        restartNs[id] = timeline.nowNs() + random.current().nextLong(mix.moments().restartMaxNs());
        timeline.event("member " + id + ' ' + how);
    }

    private void stepClient(final SimulatedClient client) {
        final int driven = memberOf(client.connectedEngine());
        if (driven >= 0 && !members.get(driven).isAwake()) {
            // Skip the client, because its calls would run the agents of a paused member.
            return;
        }
        final long before = client.acknowledgedCount();
        if (driven >= 0) {
            members.get(driven).errors().setEnabled(true);
        }
        client.step(serving);
        if (driven >= 0) {
            members.get(driven).errors().setEnabled(false);
        }
        if (driven >= 0 && members.get(driven).isUp()) {
            onWork(driven);
        }
        timeline.record(client.acknowledgedCount() - before);
        if (client.acknowledgedCount() > before) {
            injector.onClientReply();
        }
    }

    private List<StorageEngine> servingEngines() {
        engines.clear();
        int leaders = 0;
        for (final SimulatedMember member : members) {
            if (member.isAwake() && member.engine().isServing()) {
                engines.add(member.engine());
                leaders += member.engine().isLeader() ? 1 : 0;
            }
        }
        if (leaders > 1) {
            coverage.add(Coverage.Event.TWO_LEADERS);
        }
        return engines;
    }

    private int memberOf(final StorageEngine engine) {
        for (int id = 0; engine != null && id < members.size(); id++) {
            if (members.get(id).engine() == engine) {
                return id;
            }
        }
        return -1;
    }

    /** Enables disk damage once every initial member has finished bootstrap. Losing a disk before that would require an operator. */
    void checkBootstrap() {
        if (isBootstrapped) {
            return;
        }
        for (int id = 0; id < mix.members(); id++) {
            if (members.get(id).isUp() && members.get(id).engine().committedIndex() > 0) {
                joinedMask |= 1L << id;
            }
        }
        if (Long.bitCount(joinedMask) == mix.members()) {
            isBootstrapped = true;
            members.forEach(member -> member.storage().mayBeDamaged(true));
        }
    }

    /** Returns the id of a member that believes it is the leader, or of a random member if none does. */
    int leader() {
        final int first = random.current().nextInt(members.size());
        for (int i = 0; i < members.size(); i++) {
            final int id = (first + i) % members.size();
            if (members.get(id).isUp() && members.get(id).engine().isLeader()) {
                return id;
            }
        }
        return first;
    }

    void heal() {
        coverage.add(Coverage.Event.HEALED);
        timeline.event("all heals");
        isHealed = true;
        injector.end();
        views.end();
        clients.forEach(SimulatedClient::useLongestTimeout);
        network.heal();
        for (int id = 0; id < members.size(); id++) {
            members.get(id).wake();
            members.get(id).clocks().runAtTrueRate();
            members.get(id).healDisk();
            restartNs[id] = timeline.nowNs();
        }
        members.forEach(this::upgrade);
        // Only under group durability: with os or interval, an election after unclean stops may need a reply from every voter.
        if (mix.isQuorumAlone() && "group".equals(mix.durability()) && isBootstrapped && mix.members() > 1) {
            coverage.add(Coverage.Event.QUORUM_ALONE_HEALED);
            for (int left = (mix.members() - 1) / 2; left > 0; left--) {
                stopPermanently(random.current().nextInt(mix.members()));
            }
        }
    }

    /** Shuts a member down cleanly. The simulation restarts it after a random delay. */
    void restart(final SimulatedMember member) {
        final StorageEngine engine = member.engine();
        timeline.runBlocking(member::close);
        onStopped(member.id(), engine, "is closed");
    }

    /** Restarts a member with the new version of the state machine, unless it already runs that version. */
    void upgrade(final SimulatedMember member) {
        if (machine.runsOldCode(member.id())) {
            machine.installNewCode(member.id());
            timeline.event("member " + member.id() + " gets the new code");
            if (member.isAwake()) {
                restart(member);
            }
        }
    }

    void stopPermanently(final int id) {
        final SimulatedMember member = members.get(id);
        if (member.isUp()) {
            final StorageEngine engine = member.engine();
            member.crashNow();
            onStopped(id, engine, "is gone for good");
        }
        restartNs[id] = Long.MAX_VALUE;
    }

    boolean isPermanentlyDown(final int id) {
        return restartNs[id] == Long.MAX_VALUE;
    }

    /** Checks the member's newly committed commands against those that other members have committed. */
    void checkCommitted(final SimulatedMember member) {
        member.pollChanges(committed);
    }

    boolean isHealed() {
        return isHealed;
    }

    /** Returns true once all initial members have finished bootstrap. */
    boolean isBootstrapped() {
        return isBootstrapped;
    }

    /** Starts the next scheduled fault and assigns it a number. Returns false if that fault is to be skipped. */
    boolean beginFault() {
        return random.beginFault(timeline.nowNs());
    }

    private boolean onSent(final Message message) {
        coverage.add(Coverage.Event.SUBSCRIBER_REPORTED_TO_LEADER, message.hasSubscribers ? 1 : 0);
        return injector.onSent(message);
    }
}
