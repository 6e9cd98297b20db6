package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.fsm.ApplyStatus;
import io.cairn.wal.WalException;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Checks liveness while the disks of a minority, usually including the leader, keep hanging or have no room for snapshots. Writes must continue, and
 * a watch must deliver them. The watch moves to another member only when its own reports that it is not ready. Single-threaded.
 */
final class SickMinority {
    /** The longest allowed stall. It is generous because a recently recovered member is avoided as leader for twenty election timeouts. */
    private static final long STALL_MAX_NS = 30_000 * Timeline.MS;
    /** After a stall this long, the check verifies that the healthy members still form a majority. */
    private static final long SUSPICIOUS_STALL_NS = 1_000 * Timeline.MS;
    private static final long FOREVER_NS = Long.MAX_VALUE / 4;
    /** The check ends after this many writes, enough to use up the log's preallocated segments, or at the first write after {@code DURATION_NS}. */
    private static final int WRITES = 160;
    private static final long DURATION_NS = 2_000 * Timeline.MS;
    private static final int WINDOW = 8;
    private static final int KEYS = 8;
    private static final int VALUE_BYTES = 2_048;
    /** Follows the commit index, because this watch, unlike a client's, does not leave a member that is slow to apply. */
    private static final ChangeStream.Handler EVERY_COMMIT = new ChangeStream.Handler() {
        @Override
        public boolean wantsEffectsOnly() {
            return false;
        }

        @Override
        public void onChange(final long index, final long term, final long timeMs, final DirectBuffer command, final int offset, final int length) {
            // Only the stream's progress is checked.
        }
    };

    private final SimulatedCluster cluster;
    private final List<SimulatedMember> members;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[VALUE_BYTES]);
    private final boolean isKeyValue;
    private final List<SimulatedClient> clients;
    private long sickMask;
    private boolean isHanging;
    private boolean isFull;
    private SimulatedMember writeMember;
    private StorageEngine writeEngine;
    private AsyncKeyValue writer;
    private int writeCount;
    private long writtenIndex;
    private long writtenNs;
    private SimulatedMember watchMember;
    private StorageEngine watchEngine;
    private ChangeStream watch;
    private long watchedIndex;
    private long watchedNs;

    SickMinority(final SimulatedCluster.Shared shared, final SimulatedCluster cluster) {
        this.cluster = cluster;
        members = shared.members();
        timeline = shared.timeline();
        random = shared.random().current().split();
        coverage = shared.coverage();
        isKeyValue = shared.machine().isKeyValue();
        clients = shared.clients();
    }

    /** Runs the check. Returns false if no member can be spared; otherwise the caller must let the cluster converge again. */
    boolean check() {
        final SimulatedMember leader = members.get(cluster.leader());
        final Membership membership = ClusterOperator.membershipOf(leader);
        for (int i = 0; i < members.size(); i++) {
            final int id = i == 0 && random.nextInt(4) > 0 ? leader.id() : random.nextInt(members.size());
            if (membership.isMember(id) && members.get(id).isUp() && !isSick(id) && hasHealthyMajority(membership, sickMask | 1L << id)) {
                injectDiskFault(members.get(id));
            }
        }
        if (sickMask == 0) {
            return false;
        }
        watchedIndex = leader.engine().appliedIndex();
        openWatch(members.get(Long.numberOfTrailingZeros(sickMask)));
        if (!isKeyValue) {
            clients.forEach(SimulatedClient::resume);
        }
        if (run()) {
            coverage.add(Coverage.Event.PROGRESS_BESIDE_A_HANGING_DISK, isHanging ? 1 : 0);
            coverage.add(Coverage.Event.PROGRESS_BESIDE_A_FULL_SNAPSHOT_DISK, isFull ? 1 : 0);
            coverage.add(Coverage.Event.SICK_LEADER_REPLACED, isSick(leader.id()) && leader.isUp() && !leader.engine().isLeader() ? 1 : 0);
        }
        closeWriter();
        closeWatch();
        members.forEach(SimulatedMember::healDisk);
        timeline.event("all disks are well again");
        return true;
    }

    private void injectDiskFault(final SimulatedMember member) {
        sickMask |= 1L << member.id();
        if (random.nextInt(3) == 0) {
            isFull = true;
            member.storage().fillSnapshotDisk();
            timeline.event("the snapshot disk of member " + member.id() + " is full from now on");
        } else {
            isHanging = true;
            final int agents = random.nextBoolean() ? MemberHooks.SYNCER : MemberHooks.WRITING_AGENTS;
            member.hooks().block(agents, FOREVER_NS);
            timeline.event("the disk of member " + member.id() + " hangs from now on, agents " + Integer.toBinaryString(agents));
        }
    }

    /** Writes and watches until the check ends. Returns false if a pending membership change has removed the healthy majority. */
    private boolean run() {
        final long endNs = timeline.nowNs() + DURATION_NS;
        writtenNs = timeline.nowNs();
        watchedNs = timeline.nowNs();
        while (writeCount < WRITES && writtenNs < endNs || watchedIndex < writtenIndex) {
            do {
                cluster.step();
            } while ((timeline.stepCount() & 63) != 0);
            if (writeCount < WRITES && writtenNs < endNs) {
                write();
            } else {
                writtenNs = Math.max(endNs, timeline.nowNs());
            }
            pollWatch();
            final long gapNs = timeline.nowNs() - Math.min(writtenNs, watchedNs);
            if (gapNs > SUSPICIOUS_STALL_NS && !hasHealthyMajority(newestMembership(), sickMask)) {
                return false;
            }
            if (gapNs > STALL_MAX_NS) {
                throw new AssertionError("no progress with a healthy majority: " + (writtenNs <= watchedNs ? "writes stop after " + writeCount :
                    "the watch on member " + watchMember.id() + " stops at entry " + watchedIndex + " of " + writtenIndex) + "; sick members " +
                    Long.toBinaryString(sickMask) + " (mask); " + SimulatedMember.describe(members));
            }
        }
        return true;
    }

    /**
     * Keeps a window of puts in flight to the leader. They never time out, because retries could pile up faster than a member with a tiny cache
     * applies them.
     */
    private void write() {
        if (writer != null && (writeMember.engine() != writeEngine || !writeEngine.isLeader())) {
            closeWriter();
        }
        if (writer == null) {
            writeMember = members.get(cluster.leader());
            writeEngine = writeMember.engine();
            if (writeEngine == null || !writeEngine.isLeader()) {
                return;
            }
            writer = writeEngine.newClient();
        }
        for (int left = WINDOW - writer.inFlight(); left > 0; left--) {
            put(random.nextInt(KEYS));
        }
        writer.poll((correlationId, status, index, buffer, offset, length) -> {
            if (status == ApplyStatus.OK) {
                writeCount++;
                writtenIndex = Math.max(writtenIndex, index);
                writtenNs = timeline.nowNs();
            }
        }, WINDOW);
        cluster.onWork(writeMember.id());
    }

    private void put(final int number) {
        if (isKeyValue) {
            final UnsafeBuffer key = new UnsafeBuffer(Rows.bytes("s" + number));
            writer.put(0, key, 0, key.capacity(), value, 0, VALUE_BYTES);
        } else {
            // The rows from 0 on belong to the VolumeFiller.
            final DirectBuffer command = FillerTable.command(new int[] {-1 - number}, position -> value.byteArray());
            writer.command(command, 0, command.capacity());
        }
    }

    private void pollWatch() {
        if (watchMember.engine() != watchEngine || !isReady(watchMember)) {
            final SimulatedMember next = members.get(random.nextInt(members.size()));
            if (!isReady(next)) {
                return;
            }
            coverage.add(Coverage.Event.WATCH_LEFT_A_SICK_MEMBER, isSick(watchMember.id()) ? 1 : 0);
            openWatch(next);
        }
        final long before = watchedIndex;
        try {
            if (watch.poll(EVERY_COMMIT, WRITES) == ChangeStream.COMPACTED) {
                // A real watcher would reload the state here, so skip ahead to the applied index.
                watchedIndex = Math.max(watchedIndex, watchEngine.appliedIndex());
                openWatch(watchMember);
            }
            watchedIndex = Math.max(watchedIndex, watch.nextIndex() - 1);
        } catch (final WalException | EngineException ex) {
            if (!watchMember.explains(ex)) {
                throw ex;
            }
            closeWatch();
        }
        if (watchedIndex > before || watchedIndex >= writtenIndex) {
            watchedNs = timeline.nowNs();
        }
    }

    private void openWatch(final SimulatedMember member) {
        closeWatch();
        watchMember = member;
        watchEngine = member.engine();
        watch = EngineAccess.subscribe(watchEngine, watchedIndex + 1);
    }

    private void closeWatch() {
        if (watchEngine != null && watchMember.engine() == watchEngine) {
            watch.close();
        }
        watchEngine = null;
    }

    private void closeWriter() {
        CloseHelper.close(writer);
        writer = null;
    }

    private static boolean isReady(final SimulatedMember member) {
        return member.isUp() && member.engine().isServing() && EngineAccess.control(member.engine()).condition() == MemberCondition.READY;
    }

    private boolean isSick(final int id) {
        return (sickMask & 1L << id) != 0;
    }

    private Membership newestMembership() {
        return ClusterOperator.membershipOf(members.stream().filter(SimulatedMember::isUp).max(
            Comparator.comparingLong((final SimulatedMember member) -> EngineAccess.log(member.engine()).lastTerm())
                .thenComparingLong(member -> member.engine().appendedIndex())).orElseThrow());
    }

    /**
     * Returns true if the healthy members form a quorum. A member with a damaged disk counts as unhealthy, because it may stop at any time. So does a
     * member with a new incarnation: it counts in no quorum until the others have readmitted it, which itself needs a quorum.
     */
    private boolean hasHealthyMajority(final Membership membership, final long unhealthy) {
        long healthy = 0;
        for (final SimulatedMember member : members) {
            final int id = member.id();
            final boolean needsReadmission =
                member.isUp() && EngineAccess.control(member.engine()).status().incarnation() != membership.incarnation(id);
            healthy |= member.isDamaged() || cluster.isPermanentlyDown(id) || needsReadmission ? 0 : 1L << id & ~unhealthy;
        }
        return isMajority(healthy, membership.voters()) && (!membership.isJoint() || isMajority(healthy, membership.outgoing()));
    }

    private static boolean isMajority(final long mask, final long voters) {
        return voters == 0 || Long.bitCount(mask & voters) > Long.bitCount(voters) / 2;
    }
}
