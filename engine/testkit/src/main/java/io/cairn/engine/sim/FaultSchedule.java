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
    private long partitionAtNs;
    private long crashAtNs;
    private long pauseAtNs;
    private long clockFaultAtNs;
    private long diskFaultAtNs;
    private long diskFullAtNs;
    private long memberChangeAtNs;
    private long errorsAtNs;
    private long hangAtNs;
    private long upgradeAtNs;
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
        partitionAtNs = nextFaultNs(mix.partitionMeanNs());
        crashAtNs = nextFaultNs(mix.crashMeanNs());
        pauseAtNs = nextFaultNs(mix.pauseMeanNs());
        clockFaultAtNs = nextFaultNs(mix.clockMeanNs());
        diskFaultAtNs = nextFaultNs(mix.diskFaultMeanNs());
        diskFullAtNs = nextFaultNs(mix.fullMeanNs());
        memberChangeAtNs = nextFaultNs(mix.changeMeanNs());
        errorsAtNs = nextFaultNs(mix.variant().passingErrorMeanNs());
        hangAtNs = nextFaultNs(mix.variant().isSickDisk() ? HANG_MEAN_NS : 0);
        upgradeAtNs = nextFaultNs(mix.variant().isUpgrade() ? UPGRADE_MEAN_NS : 0);
        moveAtNs = mix.variant().isMoving() && mix.changeMeanNs() > 0 ? timeline.nowNs() : Long.MAX_VALUE;
    }

    void injectDueFaults() {
        if (timeline.nowNs() >= partitionAtNs) {
            partitionAtNs = nextFaultNs(mix.partitionMeanNs());
            if (cluster.beginFault()) {
                partitionAtNs = Math.max(partitionAtNs, timeline.nowNs() + cluster.partitions.repartition(random.current(), cluster::leader));
            }
        }
        if (timeline.nowNs() >= crashAtNs) {
            crashAtNs = nextFaultNs(mix.crashMeanNs());
            if (cluster.beginFault()) {
                crash();
            }
        }
        if (timeline.nowNs() >= pauseAtNs) {
            pauseAtNs = nextFaultNs(mix.pauseMeanNs());
            if (cluster.beginFault()) {
                pause();
            }
        }
        if (timeline.nowNs() >= clockFaultAtNs) {
            clockFaultAtNs = nextFaultNs(mix.clockMeanNs());
            if (cluster.beginFault()) {
                final long byMs = Math.max(1, mix.clocks().wallStep());
                randomMember().clocks().step(random.current().nextLong(-byMs, byMs));
            }
        }
        if (timeline.nowNs() >= diskFaultAtNs) {
            diskFaultAtNs = nextFaultNs(mix.diskFaultMeanNs());
            final boolean isDue = cluster.beginFault();
            final int id = random.current().nextInt(members.size());
            if (isDue && members.get(id).isUp()) {
                members.get(id).failDisk();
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
        if (timeline.nowNs() >= errorsAtNs) {
            errorsAtNs = nextFaultNs(mix.variant().passingErrorMeanNs());
            if (cluster.beginFault()) {
                beginErrors(random.current());
            }
        }
        if (timeline.nowNs() >= upgradeAtNs) {
            upgradeAtNs = nextFaultNs(UPGRADE_MEAN_NS / members.size());
            if (cluster.beginFault()) {
                cluster.upgrade(randomMember());
            }
        }
        if (timeline.nowNs() >= moveAtNs) {
            moveAtNs = timeline.nowNs() + MOVE_INTERVAL_NS;
            moveRemovedMember();
        }
        if (timeline.nowNs() >= hangAtNs) {
            hangAtNs = nextFaultNs(HANG_MEAN_NS);
            if (cluster.beginFault()) {
                final int id = victim();
                final long forNs = random.current().nextLong(2 * HANG_MEAN_NS);
                members.get(id).hooks().block(random.current().nextBoolean() ? MemberHooks.SYNCER : MemberHooks.WRITING_AGENTS, forNs);
                timeline.event("the disk of member " + id + " hangs for " + forNs / Timeline.MS + " ms");
            }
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
        if (timeline.nowNs() >= diskFullAtNs) {
            diskFullAtNs = nextFaultNs(mix.fullMeanNs());
            if (cluster.beginFault()) {
                toggleFullDisk(randomMember());
            }
        }
        if (timeline.nowNs() >= memberChangeAtNs) {
            memberChangeAtNs = nextFaultNs(mix.changeMeanNs());
            final boolean isDue = cluster.beginFault();
            final int id = cluster.leader();
            if (isDue && cluster.isBootstrapped() && members.get(id).isAwake() && members.get(id).engine().isServing()) {
                timeline.event(cluster.changes.change(id, members.get(id).engine()));
            }
        }
    }

    private void toggleFullDisk(final SimulatedMember member) {
        if (member.isFull()) {
            member.freeDisk();
            timeline.event("the disk of member " + member.id() + " has room again");
        } else {
            member.fillDisk();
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

    private long nextFaultNs(final long meanNs) {
        return meanNs == 0 ? Long.MAX_VALUE : timeline.nowNs() + 1 + schedule.nextLong(2 * meanNs);
    }
}
