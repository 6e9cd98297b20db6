package io.cairn.engine.cluster.replication;

import io.cairn.engine.cluster.membership.Hello;
import io.cairn.engine.cluster.membership.MachineReport;
import io.cairn.engine.divergence.HashVote;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.raft.Membership;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The state machines that the other members run, as their introductions describe them. A member with another machine is ignored: it is not
 * bootstrapped with, added or readmitted, and no Raft message is exchanged with it, so the side with a majority carries on. Owner: the Sequencer.
 */
public final class PeerMachines {
    /** A member that was silent for longer may come back with other code. */
    private static final long PRESENT_NS = TimeUnit.SECONDS.toNanos(1);

    private final int selfId;
    private final long incarnation;
    private final String name;
    private final int version;
    private final PipelinePositions positions;
    private final Configurations configurations;
    private final HashVote vote = new HashVote();
    private final String[] names = new String[Membership.MEMBERS_MAX];
    private final long[] incarnations = new long[Membership.MEMBERS_MAX];
    private final int[] versions = new int[Membership.MEMBERS_MAX];
    private final long[] heardNs = new long[Membership.MEMBERS_MAX];
    private long foreign;

    PeerMachines(final MemberCore member, final PipelinePositions positions) {
        this.positions = positions;
        selfId = member.settings.selfId();
        incarnation = member.settings.incarnation();
        configurations = member.configurations;
        name = member.storage.machineName();
        version = member.storage.state().machine().version();
        Arrays.fill(names, "");
    }

    /** Fills in what this member tells the others. */
    void describe(final MachineReport report, final long nowNs) {
        report.name = name;
        report.version = version;
        positions.hashes.copyTo(report.hashes);
        count(selfId, incarnation, report, nowNs);
    }

    private void count(final int id, final long itsIncarnation, final MachineReport report, final long nowNs) {
        if (report.hashes.size() > 0) {
            vote.onReport(id, itsIncarnation, report.hashes, configurations.current().membership(), nowNs);
        }
    }

    /** @return the count of the members' hashes. */
    public HashVote vote() {
        return vote;
    }

    void onIntroduction(final Hello hello, final long nowNs) {
        final int id = hello.from;
        if (isStray(hello, nowNs)) {
            return;
        }
        incarnations[id] = hello.incarnation;
        names[id] = hello.machine.name;
        versions[id] = hello.machine.version;
        heardNs[id] = nowNs;
        foreign = names[id].isEmpty() || names[id].equals(name) ? foreign & ~(1L << id) : foreign | 1L << id;
        if (!isForeign(id) && id != selfId && hello.clusterId == configurations.current().clusterId()) {
            count(id, hello.incarnation, hello.machine, nowNs);
        }
    }

    /** Another process that claims the id of a member, such as one of a cluster that once had this address, says nothing about that member. */
    private boolean isStray(final Hello hello, final long nowNs) {
        final long clusterId = configurations.current().clusterId();
        final long known = configurations.current().membership().incarnation(hello.from);
        return known != 0 && hello.incarnation != known &&
            (hello.clusterId != 0 && hello.clusterId != clusterId || incarnations[hello.from] == known && nowNs - heardNs[hello.from] <= PRESENT_NS);
    }

    /** @return true if the member last introduced itself with another machine. */
    boolean isForeign(final int id) {
        return (foreign & 1L << id) != 0;
    }

    /** @return true if the member cannot apply this cluster's log: it has another machine, or code below the version in force. */
    boolean isUnfit(final int id) {
        return isForeign(id) || !names[id].isEmpty() && versions[id] < positions.machineVersion.get();
    }

    /** @return why a member that is running now {@linkplain #isUnfit is unfit}, with the remedy; null if it is not. */
    String obstacle(final int id, final long nowNs) {
        if (!isUnfit(id) || nowNs - heardNs[id] > PRESENT_NS) {
            return null;
        }
        return isForeign(id) ?
            "member " + id + " runs the state machine '" + names[id] + "' and member " + selfId + " runs '" + name +
                "': start all members of a cluster with the same one" :
            "member " + id + " implements version " + versions[id] + " of the state machine, and version " + positions.machineVersion.get() +
                " is in force: start it with the newer code";
    }

    /** @return the first {@link #obstacle} of any member that is heard, or a divergence; empty if there is neither. */
    String notice(final long nowNs) {
        for (int id = 0; id < names.length; id++) {
            final String obstacle = obstacle(id, nowNs);
            if (obstacle != null) {
                return obstacle;
            }
        }
        return vote.notice(configurations.current().membership().members());
    }

    /**
     * @param members mask of all members, learners included.
     * @return the newest version that all of them are known to implement now.
     */
    public int commonVersion(final long members, final long nowNs) {
        int common = version;
        // Members that do not introduce themselves share one process, and so one program.
        for (long rest = incarnation == 0 ? 0 : members & ~(1L << selfId); rest != 0 && common > 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            common = Math.min(common, !isForeign(id) && nowNs - heardNs[id] <= PRESENT_NS ? versions[id] : 0);
        }
        return common;
    }
}
