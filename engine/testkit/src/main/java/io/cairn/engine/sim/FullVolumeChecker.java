package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.snapshot.store.SnapshotStore;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

import static java.util.stream.Collectors.joining;

/**
 * Checks that a cluster can recover from full volumes. After the faults are healed, the {@link VolumeFiller} must finish without a long stall: its
 * updates succeed without any delete, its growth is accepted or rejected, its deletes succeed, and then writes succeed again. The faults may end
 * before the volumes fill, so this class injects a few more restarts, power losses and bit flips. Each member's {@link SpaceInvariant} must hold
 * throughout. Single-threaded.
 */
final class FullVolumeChecker {
    private static final long STALL_MAX_NS = 30_000 * Timeline.MS;
    private static final long CRASH_MEAN_NS = 200 * Timeline.MS;
    private static final long OPERATOR_INTERVAL_NS = 2_000 * Timeline.MS;
    private static final int CRASHES_PER_PHASE_MAX = 2;

    private final SimulatedCluster cluster;
    private final List<SimulatedMember> members;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final VolumeFiller filler;
    private final MachineUnderTest machine;
    private final boolean fitsVolume;
    private final Map<Integer, SpaceInvariant> invariants = new HashMap<>();
    private VolumeFiller.Phase crashPhase;
    private int crashesLeft;
    private long crashAtNs;
    private long operatorAtNs;
    private long seenProgress = -1;
    private long[] seenApplied = {};

    FullVolumeChecker(final SimulatedCluster.Shared shared, final SimulatedCluster cluster, final SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        members = shared.members();
        timeline = shared.timeline();
        machine = shared.machine();
        fitsVolume = machine.fitsSmallVolume();
        filler = new VolumeFiller(shared, cluster, random.split());
    }

    /** Checks the invariant of the member's volume after one of its steps. */
    void onWork(final SimulatedMember member) {
        final SpaceInvariant invariant = invariants.computeIfAbsent(member.id(),
            id -> new SpaceInvariant(id, SimulatedMember.SNAPSHOTS, DrawnSettings.draw(cluster.mix).keepsFallback(false)));
        // What a user's machine stores in open() has passed no admission.
        final boolean isUnreserved = machine.hasOwnFiles() || !fitsVolume && EngineAccess.snapshots(member.engine()).newestIndex() <= 0;
        if (isUnreserved || member.storage().isFull() || member.isDamaged() || member.errors().hasHitProcess()) {
            invariant.suspend();
        } else {
            invariant.check(member.engine(), member.disk());
        }
    }

    /** Lets the filler send requests while faults are still being injected. */
    void step() {
        filler.step();
    }

    /** Runs until the filler is done. Returns false if the members report that they need an operator for an unrelated reason. */
    boolean finish(final FinalChecks checks) {
        long progress = -1;
        long deadlineNs = 0;
        boolean isInTime = true;
        checks.begin();
        while (isInTime && filler.phase() != VolumeFiller.Phase.DONE) {
            if (progress != filler.progressCount()) {
                progress = filler.progressCount();
                deadlineNs = timeline.nowNs() + STALL_MAX_NS;
            }
            isInTime = checks.stepWithin(deadlineNs, this);
            if ((timeline.stepCount() & 63) == 0) {
                filler.step();
                crashIfDue();
            }
        }
        filler.closeView();
        members.forEach(SimulatedMember::healDisk);
        return isInTime;
    }

    /**
     * Acts as an operator who adds disk space in the cases where Cairn cannot free it. Either the fallback snapshot must be kept, on cluster members
     * or on a node whose compactions may have failed, or a lagging member needs room for a snapshot from the leader. A user's machine may
     * also need more than the volume has.
     */
    void addSpaceIfDue() {
        if (timeline.nowNs() < operatorAtNs) {
            return;
        }
        operatorAtNs = timeline.nowNs() + OPERATOR_INTERVAL_NS;
        final boolean mayNeedFallback = members.size() > 1 || members.get(0).storage().hasHadDiskErrors();
        final boolean isHeldByFallback =
            mayNeedFallback && filler.progressCount() == seenProgress && DrawnSettings.draw(cluster.mix).keepsFallback(false);
        final boolean mayBeTooSmall = !fitsVolume && filler.progressCount() == seenProgress;
        final long firstIndex = members.stream().filter(SimulatedMember::isUp).mapToLong(member -> member.engine().firstIndex()).max().orElse(0);
        final long[] applied = members.stream().mapToLong(member -> member.isUp() ? member.engine().appliedIndex() : Long.MAX_VALUE).toArray();
        for (int id = 0; id < seenApplied.length; id++) {
            final StorageEngine engine = members.get(id).engine();
            final boolean isFollower = engine != null && !engine.isLeader();
            final boolean needsSnapshot = isFollower && applied[id] > 0 && applied[id] < firstIndex - 1;
            final boolean isStuck = needsSnapshot && (applied[id] == seenApplied[id] || isLogFullBefore(engine, firstIndex - 1));
            final boolean isOutgrown = isFollower && applied[id] == seenApplied[id] && isTooSmallForLeader(members.get(id));
            if (isHeldByFallback || isStuck || isOutgrown || mayBeTooSmall) {
                members.get(id).storage().enlargeVolume();
            }
        }
        seenProgress = filler.progressCount();
        seenApplied = applied;
    }

    /** Returns true if a leader with a larger volume has more data than this follower can take, by the log or by a snapshot. */
    private boolean isTooSmallForLeader(final SimulatedMember follower) {
        final SimulatedMember leader = members.get(cluster.leader());
        final long roomBytes = EngineAccess.wantedSnapshotBytesMax(follower.engine());
        if (roomBytes == 0 || !leader.isUp() || leader.storage().capacityBytes() <= follower.storage().capacityBytes()) {
            return false;
        }
        final SnapshotStore snapshots = EngineAccess.snapshots(leader.engine());
        return snapshots.newest().map(snapshots::chainBytes).orElse(0L) > roomBytes;
    }

    private static boolean isLogFullBefore(final StorageEngine engine, final long index) {
        return EngineAccess.log(engine).allocator().isOutOfSpace() && engine.appendedIndex() < index;
    }

    private void crashIfDue() {
        if (filler.phase() != crashPhase || crashAtNs == 0) {
            crashesLeft = filler.phase() == crashPhase ? crashesLeft : random.nextInt(CRASHES_PER_PHASE_MAX + 1);
            crashPhase = filler.phase();
            crashAtNs = timeline.nowNs() + 1 + random.nextLong(2 * CRASH_MEAN_NS);
        } else if (crashesLeft > 0 && timeline.nowNs() >= crashAtNs) {
            crashesLeft--;
            crashAtNs = 0;
            members.forEach(this::damageIfAllowed);
            for (final SimulatedMember member : random.nextInt(3) == 0 ? members : List.of(members.get(cluster.leader()))) {
                if (member.isAwake() && random.nextInt(4) == 0) {
                    cluster.restart(member);
                } else if (member.isUp()) {
                    final StorageEngine engine = member.engine();
                    member.crashNow(random.nextBoolean());
                    cluster.onStopped(member.id(), engine, "dies on a full volume");
                }
            }
        }
    }

    private void damageIfAllowed(final SimulatedMember member) {
        member.storage().mayBeDamaged(cluster.isBootstrapped() && member.isUp() && cluster.mix.damageShare() > 0);
        if (member.storage().damagePages(random, false) || member.storage().injectBitRot(random)) {
            timeline.event("bits flip on the full volume of member " + member.id());
        }
        member.storage().mayBeDamaged(false);
    }

    void verify(final Rows state) {
        filler.verify(state);
    }

    @Override
    public String toString() {
        final boolean isConstant = filler.phase() == VolumeFiller.Phase.UPDATING;
        return (isConstant ? "data that does not grow is not writable" : "a full volume has no way out") + ": the filler is " + filler +
            members.stream().filter(SimulatedMember::isUp).map(member -> "; " + EngineAccess.describeSpace(member.engine())).collect(joining());
    }
}
