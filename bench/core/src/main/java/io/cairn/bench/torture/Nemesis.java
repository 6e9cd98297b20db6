package io.cairn.bench.torture;

import io.cairn.bench.cluster.Links;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Threads;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Injects seeded random faults into a cluster and heals each after a random time. Every round has each kind of fault once, in random order. Kills and
 * pauses usually hit one member, and occasionally a majority; kills may also hit all. A member may also be killed or paused during a partition, or
 * killed while its disk is full or stalled. Clients must make progress after each fault, and during a fault of one member.
 *
 * <p>A partition, a loss, a stall or a full disk lasts at least until it has had an effect, and fails the run if it never does. No link is
 * idle, because all members send each other hellos several times a second. Not thread-safe.
 */
final class Nemesis {
    private static final int LOSS_MIN = 5;
    private static final int LOSS_MAX = 60;
    private static final int FREE_BYTES_MAX = 1 << 20;
    private static final long EFFECT_TIMEOUT_S = 60;
    private static final long EFFECT_POLL_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long FSYNC_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final TortureCluster cluster;
    private final List<MemberProcess> members;
    private final Links links;
    private final List<FaultKind> kinds;
    private final FaultSchedule schedule;
    private final SplittableRandom random;
    private final ProgressCheck progress;
    private final OperatorFaults operatorFaults;
    private final Operator operator;
    private long cutLinkCount;
    private long heldFsyncCount;
    private long noSpaceCount;

    /** Creates the nemesis. No fault is injected until {@link #run} is called. */
    Nemesis(
        final TortureCluster cluster, final Operator operator, final Set<FaultKind> kinds, final FaultSchedule schedule,
        final ProgressCheck progress) {
        this.cluster = cluster;
        this.kinds = kinds.stream().filter(cluster::supports).sorted().toList();
        this.schedule = schedule;
        this.progress = progress;
        this.operator = operator;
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
            case PARTITION -> Arrays.stream(Partition.Shape.values()).map(Partition.Shape::spelling).toList();
            case LOSS -> List.of("loss of packets");
            case FULL_DISK -> List.of("full disk");
            case STALL -> List.of("stalled disk");
            case MEMBERSHIP -> OperatorFaults.MEMBERSHIP;
            case CERTIFICATES -> OperatorFaults.CERTIFICATES;
        };
    }

    /**
     * Injects faults until the schedule is over and the first round is complete. Throws if a member has exited unexpectedly, if clients make no
     * progress when they must, or if a fault has no effect.
     */
    void run() {
        final List<FaultKind> round = new ArrayList<>();
        schedule.waitBetweenFaults();
        for (int count = 0; !kinds.isEmpty() && (count < kinds.size() || !schedule.isFinished()); count++) {
            if (round.isEmpty()) {
                round.addAll(kinds);
            }
            final FaultKind kind = round.remove(random.nextInt(round.size()));
            progress.beforeFault();
            inject(kind);
            members.forEach(MemberProcess::requireAlive);
            progress.requireProgress("after a fault (" + kind.spelling() + ")");
            schedule.waitBetweenFaults();
        }
        if (kinds.contains(FaultKind.MEMBERSHIP)) {
            operatorFaults.replaceOriginals();
            progress.requireProgress("after the last original member had gone");
        }
    }

    Torture.Effects effects() {
        return new Torture.Effects(links.droppedCount(), cutLinkCount, heldFsyncCount, noSpaceCount);
    }

    private static void requireEffect(final String fault, final String otherwise, final BooleanSupplier hasEffect) {
        if (!Threads.await(TimeUnit.SECONDS.toNanos(EFFECT_TIMEOUT_S), EFFECT_POLL_NS, hasEffect)) {
            throw new IllegalStateException("a fault (" + fault + ") " + otherwise + " in " + EFFECT_TIMEOUT_S +
                " s, so it tested nothing; if it cannot work on this machine, leave it out of --faults");
        }
    }

    private void requireDrop(final String fault, final long[] droppedBefore) {
        requireEffect(fault, "dropped no datagram", () -> links.droppingLinkCount(droppedBefore) > 0);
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
        final Partition partition = Partition.draw(members.size(), random);
        final String fault = partition.shape().spelling();
        final long[] droppedBefore = links.droppedByLink();
        for (int from = 0; from < members.size(); from++) {
            for (int to = 0; to < members.size(); to++) {
                links.setLoss(members.get(from).id(), members.get(to).id(), partition.cuts(from, to) ? Links.FULL_LOSS : 0);
            }
        }
        onInjected(fault, partition.isOfOneMember());
        requireDrop(fault, droppedBefore);
        schedule.waitLong();
        progress.checkDuringSingleFault(fault);
        if (schedule.addsSecondFault()) {
            if (random.nextBoolean() && kinds.contains(FaultKind.KILL)) {
                kill("kill", victims(1));
            } else if (kinds.contains(FaultKind.PAUSE)) {
                pause("pause", victims(1));
            }
        }
        links.heal();
        cutLinkCount += links.droppingLinkCount(droppedBefore);
    }

    private void losePackets() {
        schedule.count("loss of packets");
        final long[] droppedBefore = links.droppedByLink();
        final List<MemberProcess> certainLink = victims(2);
        for (final MemberProcess from : members) {
            for (final MemberProcess to : members) {
                if (random.nextBoolean() || certainLink.equals(List.of(from, to))) {
                    links.setLoss(from.id(), to.id(), random.nextInt(LOSS_MIN, LOSS_MAX));
                }
            }
        }
        requireDrop("loss of packets", droppedBefore);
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
        requireEffect("full disk", "failed no write", () -> provokeNoSpace(member));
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
            noSpaceCount++;
            member.start();
        }
        member.awaitReady(Torture.TIMEOUT_NS);
    }

    /**
     * Asks for a snapshot, because the log may have allocated enough for a long time. Returns true if the member reports the
     * lack of space, or has stopped. Otherwise takes the space that is left.
     */
    private boolean provokeNoSpace(final MemberProcess member) {
        if (operator.reportsNoSpaceAtSnapshot(member.id())) {
            noSpaceCount++;
            return true;
        }
        cluster.disk().fill(0);
        return !member.isAlive();
    }

    private void stallDisk(final MemberProcess member) {
        schedule.count("stalled disk");
        cluster.stalls().stall(member.id(), true);
        requireEffect("stalled disk", "held no fsync", () -> provokeFsync(member.id()));
        schedule.waitLong();
        progress.checkDuringSingleFault("stalled disk");
        if (schedule.addsSecondFault() && kinds.contains(FaultKind.KILL)) {
            member.kill();
            member.start();
        }
        heldFsyncCount += cluster.stalls().heldCount(member.id());
        cluster.stalls().stall(member.id(), false);
        member.awaitReady(Torture.TIMEOUT_NS);
    }

    /** Returns true if the stalled member soon hangs in an fsync. Otherwise asks it for a snapshot, because under {@code os} writes need no fsync. */
    private boolean provokeFsync(final int id) {
        final boolean isHeld = Threads.await(FSYNC_WAIT_NS, EFFECT_POLL_NS, () -> cluster.stalls().heldCount(id) > 0);
        if (!isHeld) {
            operator.requestSnapshot(id);
        }
        return isHeld;
    }
}
