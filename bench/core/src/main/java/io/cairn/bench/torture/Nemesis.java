package io.cairn.bench.torture;

import io.cairn.bench.cluster.Links;
import io.cairn.bench.cluster.MemberProcess;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Injects seeded random faults into a cluster and heals each after a random time. Every round has each kind of fault once, in random order. Kills and
 * pauses usually hit one member, and occasionally a majority; kills may also hit all. A member may also be killed or paused during a partition, or
 * killed while its disk is full or stalled. Clients must make progress after each fault, and during a fault of one member. Not thread-safe.
 */
final class Nemesis {
    private static final int LOSS_MIN = 5;
    private static final int LOSS_MAX = 60;
    private static final int FREE_BYTES_MAX = 1 << 20;

    private final TortureCluster cluster;
    private final List<MemberProcess> members;
    private final Links links;
    private final List<FaultKind> kinds;
    private final FaultSchedule schedule;
    private final SplittableRandom random;
    private final ProgressCheck progress;
    private final OperatorFaults operatorFaults;

    /** Creates the nemesis. No fault is injected until {@link #run} is called. */
    Nemesis(
        final TortureCluster cluster, final Operator operator, final Set<FaultKind> kinds, final FaultSchedule schedule,
        final ProgressCheck progress) {
        this.cluster = cluster;
        this.kinds = kinds.stream().filter(cluster::supports).sorted().toList();
        this.schedule = schedule;
        this.progress = progress;
        members = cluster.members();
        links = cluster.links();
        random = schedule.random();
        operatorFaults = new OperatorFaults(cluster, operator, schedule, progress, kinds.contains(FaultKind.KILL));
        this.kinds.forEach(kind -> faultsOf(kind).forEach(fault -> schedule.counts().put(fault, 0)));
    }

    private static List<String> faultsOf(final FaultKind kind) {
        return switch (kind) {
            case KILL -> List.of("kill", "kill of a majority", "kill of all");
            case PAUSE -> List.of("pause", "pause of a majority");
            case RESTART -> List.of("restart");
            case PARTITION -> List.of("partition in two", "member cut off", "member unheard", "member deaf", "link cut one way", "bridge");
            case LOSS -> List.of("loss of packets");
            case FULL_DISK -> List.of("full disk");
            case STALL -> List.of("stalled disk");
            case MEMBERSHIP -> OperatorFaults.MEMBERSHIP;
            case CERTIFICATES -> OperatorFaults.CERTIFICATES;
        };
    }

    /** Injects faults until the schedule is over. Throws if a member has exited unexpectedly, or if clients make no progress when they must. */
    void run() {
        final List<FaultKind> round = new ArrayList<>();
        for (schedule.waitBetweenFaults(); !schedule.isFinished() && !kinds.isEmpty(); schedule.waitBetweenFaults()) {
            if (round.isEmpty()) {
                round.addAll(kinds);
            }
            final FaultKind kind = round.remove(random.nextInt(round.size()));
            progress.beforeFault();
            inject(kind);
            members.forEach(MemberProcess::requireAlive);
            progress.requireProgress("after a fault (" + kind.spelling() + ")");
        }
        if (kinds.contains(FaultKind.CERTIFICATES) && operatorFaults.hasOriginalAuthority()) {
            operatorFaults.changeCertificates();
            progress.requireProgress("after the CA was rotated");
        }
        if (kinds.contains(FaultKind.MEMBERSHIP)) {
            operatorFaults.replaceOriginals();
            progress.requireProgress("after the last original member had gone");
        }
    }

    private void inject(final FaultKind kind) {
        final int drawn = random.nextInt(8);
        final int majority = members.size() / 2 + 1;
        switch (kind) {
            case KILL -> kill(faultsOf(kind).get(Math.max(0, drawn - 5)), victims(drawn < 6 ? 1 : drawn < 7 ? majority : members.size()));
            case PAUSE -> pause(faultsOf(kind).get(drawn < 7 ? 0 : 1), victims(drawn < 7 ? 1 : majority));
            case RESTART -> restart(victims(1).get(0));
            case PARTITION -> partition();
            case LOSS -> losePackets();
            case FULL_DISK -> fillDisk(cluster.diskOwner());
            case STALL -> stallDisk(victims(1).get(0));
            case MEMBERSHIP -> operatorFaults.changeMembers();
            default -> operatorFaults.changeCertificates();
        }
    }

    private List<MemberProcess> victims(final int count) {
        return schedule.victims(members, count);
    }

    private void onInjected(final String fault, final boolean isOfOneMember) {
        schedule.count(fault);
        if (!isOfOneMember) {
            progress.onWiderFault();
        }
    }

    private void kill(final String fault, final List<MemberProcess> victims) {
        victims.forEach(MemberProcess::kill);
        onInjected(fault, victims.size() == 1);
        schedule.waitShort();
        progress.checkDuringSingleFault(fault);
        victims.forEach(MemberProcess::start);
        victims.forEach(victim -> victim.awaitReady(Torture.TIMEOUT_NS));
    }

    private void pause(final String fault, final List<MemberProcess> victims) {
        victims.forEach(MemberProcess::pause);
        onInjected(fault, victims.size() == 1);
        schedule.waitLong();
        progress.checkDuringSingleFault(fault);
        if (random.nextInt(4) == 0) {
            victims.get(0).kill();
            victims.get(0).start();
        }
        victims.stream().filter(MemberProcess::isPaused).forEach(MemberProcess::resume);
        victims.forEach(victim -> victim.awaitReady(Torture.TIMEOUT_NS));
    }

    private void restart(final MemberProcess victim) {
        TortureCluster.stop(victim);
        schedule.count("restart");
        progress.checkDuringSingleFault("restart");
        victim.startAndAwait(Torture.TIMEOUT_NS);
    }

    private void partition() {
        final List<String> faults = faultsOf(FaultKind.PARTITION);
        final int shape = random.nextInt(members.size() > 2 ? faults.size() : faults.size() - 1);
        disconnect(shape);
        onInjected(faults.get(shape), shape >= 1 && shape <= 3);
        schedule.waitLong();
        progress.checkDuringSingleFault(faults.get(shape));
        if (schedule.addsSecondFault()) {
            if (random.nextBoolean() && kinds.contains(FaultKind.KILL)) {
                kill("kill", victims(1));
            } else if (kinds.contains(FaultKind.PAUSE)) {
                pause("pause", victims(1));
            }
        }
        links.heal();
    }

    /** Cuts links in the given shape. Members are given by their position in the list, not by their id. */
    private void disconnect(final int shape) {
        final int one = random.nextInt(members.size());
        final int other = (one + 1 + random.nextInt(members.size() - 1)) % members.size();
        final int side = shape == 1 ? 1 << one : 1 + random.nextInt((1 << members.size()) - 2);
        for (int from = 0; from < members.size(); from++) {
            for (int to = 0; to < members.size(); to++) {
                final boolean crosses = (side >> from & 1) != (side >> to & 1);
                final boolean isCut = switch (shape) {
                    case 0, 1 -> crosses;
                    case 2 -> from == one;
                    case 3 -> to == one;
                    case 4 -> from == one && to == other;
                    default -> crosses && from != one && to != one;
                };
                links.setLoss(members.get(from).id(), members.get(to).id(), isCut ? Links.FULL_LOSS : 0);
            }
        }
    }

    private void losePackets() {
        schedule.count("loss of packets");
        for (final MemberProcess from : members) {
            for (final MemberProcess to : members) {
                if (random.nextBoolean()) {
                    links.setLoss(from.id(), to.id(), random.nextInt(LOSS_MIN, LOSS_MAX));
                }
            }
        }
        schedule.waitLong();
        links.heal();
    }

    /**
     * Fills a member's disk and later frees it. The member may stop, or fail to restart, while the disk is full. It must then report the full disk as
     * the reason, and start normally once there is space.
     *
     * @param member the member whose disk can be filled, or null if there is none now.
     */
    private void fillDisk(final MemberProcess member) {
        if (member == null) {
            return;
        }
        schedule.count("full disk");
        cluster.disk().fill(random.nextInt(FREE_BYTES_MAX));
        schedule.waitLong();
        progress.checkDuringSingleFault("full disk");
        if (schedule.addsSecondFault()) {
            member.kill();
            member.start();
            schedule.waitShort();
        }
        cluster.disk().free();
        schedule.waitShort();
        if (!member.isAlive()) {
            if (!member.tail().contains("full")) {
                throw new IllegalStateException("member " + member.id() + " ended with code " + member.exitCode() +
                    " when its disk was full, and does not say so: " + member.tail());
            }
            schedule.count("stopped for want of room");
            member.start();
        }
        member.awaitReady(Torture.TIMEOUT_NS);
    }

    private void stallDisk(final MemberProcess member) {
        schedule.count("stalled disk");
        cluster.stalls().stall(member.id(), true);
        schedule.waitLong();
        progress.checkDuringSingleFault("stalled disk");
        if (schedule.addsSecondFault() && kinds.contains(FaultKind.KILL)) {
            member.kill();
            member.start();
        }
        cluster.stalls().stall(member.id(), false);
        member.awaitReady(Torture.TIMEOUT_NS);
    }
}
