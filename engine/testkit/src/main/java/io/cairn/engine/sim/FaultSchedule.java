package io.cairn.engine.sim;

import io.cairn.engine.StorageEngine;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Decides when partitions, crashes, pauses, clock jumps, disk faults and membership changes happen, and which members they affect. Single-threaded.
 */
final class FaultSchedule {
    private static final long HANG_MEAN_NS = 1_000 * Timeline.MS;
    private static final long UPGRADE_MEAN_NS = 800 * Timeline.MS;
    private static final long MOVE_INTERVAL_NS = 5 * Timeline.MS;

    private final Timeline timeline;
    private final RandomStreams random;
    private final Coverage coverage;
    private final List<SimulatedMember> members;
    private final List<SimulatedClient> clients;
    private final SplittableRandom schedule;
    private SimulatedCluster cluster;
    private FaultMix mix;
    private final Timer partitionTimer = new Timer();
    private final Timer crashTimer = new Timer();
    private final Timer pauseTimer = new Timer();
    private final Timer clockFaultTimer = new Timer();
    private final Timer diskFaultTimer = new Timer();
    private final Timer diskFullTimer = new Timer();
    private final Timer memberChangeTimer = new Timer();
    private final Timer errorsTimer = new Timer();
    private final Timer hangTimer = new Timer();
    private final Timer upgradeTimer = new Timer();
    private long moveAtNs;
    private long snapshotMessages;

    FaultSchedule(final SimulatedCluster.Shared shared, final SplittableRandom schedule) {
        this.schedule = schedule;
        timeline = shared.timeline();
        random = shared.random();
        coverage = shared.coverage();
        members = shared.members();
        clients = shared.clients();
    }

    void begin(final SimulatedCluster target) {
        cluster = target;
        mix = target.mix;
        partitionTimer.schedule(mix.partitionMeanNs());
        crashTimer.schedule(mix.crashMeanNs());
        pauseTimer.schedule(mix.pauseMeanNs());
        clockFaultTimer.schedule(mix.clockMeanNs());
        diskFaultTimer.schedule(mix.diskFaultMeanNs());
        diskFullTimer.schedule(mix.fullMeanNs());
        memberChangeTimer.schedule(mix.changeMeanNs());
        errorsTimer.schedule(mix.variant().passingErrorMeanNs());
        hangTimer.schedule(mix.variant().isSickDisk() ? HANG_MEAN_NS : 0);
        upgradeTimer.schedule(mix.variant().isUpgrade() ? UPGRADE_MEAN_NS : 0);
        moveAtNs = mix.variant().isMoving() && mix.changeMeanNs() > 0 ? timeline.nowNs() : Long.MAX_VALUE;
    }

    void injectDueFaults() {
        if (partitionTimer.fires(mix.partitionMeanNs()) && cluster.beginFault()) {
            partitionTimer.atNs = Math.max(partitionTimer.atNs, timeline.nowNs() + cluster.partitions.repartition(random.current(), cluster::leader));
        }
        if (crashTimer.fires(mix.crashMeanNs()) && cluster.beginFault()) {
            crash();
        }
        if (pauseTimer.fires(mix.pauseMeanNs()) && cluster.beginFault()) {
            pause();
        }
        if (clockFaultTimer.fires(mix.clockMeanNs()) && cluster.beginFault()) {
            final long byMs = Math.max(1, mix.clocks().wallStep());
            randomMember().clocks().step(random.current().nextLong(-byMs, byMs));
        }
        if (diskFaultTimer.fires(mix.diskFaultMeanNs())) {
            final boolean isDue = cluster.beginFault();
            final int id = random.current().nextInt(members.size());
            if (isDue && members.get(id).isUp()) {
                members.get(id).storage().failDisk();
                timeline.event("the disk of member " + id + " fails soon");
            }
        }
        injectFaultsOfVariant();
        fillDisksAndChangeMembers();
        cluster.injector.injectDueFaults();
        cluster.views.step();
        random.endFaults();
        if (snapshotMessages != coverage.count(Coverage.Event.SNAPSHOT_MESSAGE)) {
            snapshotMessages = coverage.count(Coverage.Event.SNAPSHOT_MESSAGE);
            if (random.current().nextInt(4) == 0) {
                cluster.changes.maybeSnapshot(Coverage.Event.SNAPSHOT_BESIDE_AN_INSTALLATION);
            }
        }
        if (random.current().nextInt(4_000) == 0) {
            clients.get(random.current().nextInt(clients.size())).crash();
        }
    }

    private void injectFaultsOfVariant() {
        if (errorsTimer.fires(mix.variant().passingErrorMeanNs()) && cluster.beginFault()) {
            beginErrors(random.current());
        }
        if (upgradeTimer.fires(UPGRADE_MEAN_NS / members.size()) && cluster.beginFault()) {
            cluster.upgrade(randomMember());
        }
        if (timeline.nowNs() >= moveAtNs) {
            moveAtNs = timeline.nowNs() + MOVE_INTERVAL_NS;
            moveRemovedMember();
        }
        if (hangTimer.fires(HANG_MEAN_NS) && cluster.beginFault()) {
            final int id = victim();
            final long forNs = random.current().nextLong(2 * HANG_MEAN_NS);
            members.get(id).hooks().block(random.current().nextBoolean() ? MemberHooks.SYNCER : MemberHooks.WRITING_AGENTS, forNs);
            timeline.event("the disk of member " + id + " hangs for " + forNs / Timeline.MS + " ms");
        }
    }

    private void moveRemovedMember() {
        final SimulatedMember member = cluster.changes.moveRemovedMember();
        if (member != null) {
            timeline.event("member " + member.id() + " moves to " + cluster.changes.endpoint(member.id()));
            if (member.isUp()) {
                cluster.restart(member);
            }
        }
    }

    /** Starts a period of transient I/O errors on one member or all. Affected members are often restarted during it. */
    private void beginErrors(final SplittableRandom chances) {
        final TransientErrors.Period period = TransientErrors.Period.draw(chances, timeline.nowNs());
        for (final SimulatedMember member : chances.nextInt(3) == 0 ? members : List.of(randomMember())) {
            member.errors().begin(period, chances.split());
            timeline.event("member " + member.id() + " has errors: " + period);
            if (member.isAwake() && chances.nextInt(3) == 0) {
                cluster.restart(member);
            }
        }
    }

    private void pause() {
        final int id = random.current().nextBoolean() ? cluster.leader() : random.current().nextInt(members.size());
        final long forNs = random.current().nextLong(600 * Timeline.MS);
        members.get(id).pauseUntil(timeline.nowNs() + forNs);
        timeline.event("member " + id + " is paused for " + forNs / Timeline.MS + " ms");
    }

    private void fillDisksAndChangeMembers() {
        cluster.checkBootstrap();
        if (diskFullTimer.fires(mix.fullMeanNs()) && cluster.beginFault()) {
            toggleFullDisk(randomMember());
        }
        if (memberChangeTimer.fires(mix.changeMeanNs())) {
            final boolean isDue = cluster.beginFault();
            final int id = cluster.leader();
            if (isDue && cluster.isBootstrapped() && members.get(id).isAwake() && members.get(id).engine().isServing()) {
                timeline.event(cluster.changes.change(id, members.get(id).engine()));
            }
        }
    }

    private void toggleFullDisk(final SimulatedMember member) {
        if (member.storage().isFull()) {
            member.storage().freeDisk();
            timeline.event("the disk of member " + member.id() + " has room again");
        } else {
            member.storage().fillDisk();
            timeline.event("the disk of member " + member.id() + " is nearly full");
        }
    }

    private SimulatedMember randomMember() {
        return members.get(random.current().nextInt(members.size()));
    }

    /** Picks the target of a fault, favouring the leader and the members whose disks may be damaged. */
    private int victim() {
        return switch (random.current().nextInt(4)) {
            case 0 -> random.current().nextInt(members.size());
            case 1 -> mix.weak() == 0 ? cluster.leader() : Long.numberOfTrailingZeros(mix.weak());
            case 2 -> mix.weak() == 0 ? cluster.leader() : 63 - Long.numberOfLeadingZeros(mix.weak());
            default -> cluster.leader();
        };
    }

    private void crash() {
        final int id = victim();
        final SimulatedMember member = members.get(id);
        if (!member.isAwake()) {
            return;
        }
        final StorageEngine engine = member.engine();
        if (random.current().nextDouble() < mix.closeShare()) {
            cluster.restart(member);
        } else {
            member.crash();
            if (member.isUp()) {
                timeline.event("member " + id + " dies soon");
            } else {
                cluster.onStopped(id, engine, "dies");
            }
        }
    }

    /** The time of the next fault of one kind. A mean interval of 0 disables it. */
    private final class Timer {
        private long atNs;

        void schedule(final long meanNs) {
            atNs = meanNs == 0 ? Long.MAX_VALUE : timeline.nowNs() + 1 + schedule.nextLong(2 * meanNs);
        }

        boolean fires(final long nextMeanNs) {
            final boolean isDue = timeline.nowNs() >= atNs;
            if (isDue) {
                schedule(nextMeanNs);
            }
            return isDue;
        }
    }
}
