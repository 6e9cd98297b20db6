package io.cairn.engine.pipeline.replication;

import io.cairn.engine.divergence.HashVote;
import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.net.peer.MachineReport;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.raft.Membership;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Tracks which state machine each peer runs, as reported in its {@link Hello}. A peer with a different state machine is ignored: it cannot take part
 * in a bootstrap, be added or readmitted, or exchange Raft messages. Whichever side has a majority keeps working. Owned by the Sequencer's thread.
 */
public final class PeerMachines {
    /** How long a peer's report stays valid. A peer that has been silent for longer may come back with different code. */
    private static final long REPORT_VALID_NS = TimeUnit.SECONDS.toNanos(1);

    private final int selfId;
    private final long incarnation;
    private final String name;
    private final int version;
    private final PipelinePositions positions;
    private final Configurations configurations;
    private final HashVote vote = new HashVote();
    /** For each peer, what its last accepted Hello reported, and when that arrived. The name is empty if none was reported. */
    private final String[] names = new String[Membership.MEMBERS_MAX];
    private final long[] incarnations = new long[Membership.MEMBERS_MAX];
    private final int[] versions = new int[Membership.MEMBERS_MAX];
    private final long[] lastHelloNs = new long[Membership.MEMBERS_MAX];
    /** A bit mask of the peers whose entry in {@link #names} is neither empty nor equal to {@link #name}. */
    private long mismatchMask;

    PeerMachines(final MemberCore member, final PipelinePositions positions) {
        this.positions = positions;
        selfId = member.settings.selfId();
        incarnation = member.settings.incarnation();
        configurations = member.configurations;
        name = member.storage.machineName();
        version = member.storage.state().machine().version();
        Arrays.fill(names, "");
    }

    /** Fills in the report on this member's state machine for its next Hello, and counts its own hashes in the divergence check. */
    void fillReport(final MachineReport report, final long nowNs) {
        report.name = name;
        report.version = version;
        positions.hashes.copyTo(report.hashes);
        countHashes(selfId, incarnation, report, nowNs);
    }

    private void countHashes(final int id, final long itsIncarnation, final MachineReport report, final long nowNs) {
        if (report.hashes.size() > 0) {
            vote.onReport(id, itsIncarnation, report.hashes, configurations.current().membership(), nowNs);
        }
    }

    /** Returns the tally of the members' effect hashes, which detects divergence. */
    public HashVote vote() {
        return vote;
    }

    void onHello(final Hello hello, final long nowNs) {
        final int id = hello.from;
        if (isFromOtherProcess(hello, nowNs)) {
            return;
        }
        incarnations[id] = hello.incarnation;
        names[id] = hello.machine.name;
        versions[id] = hello.machine.version;
        lastHelloNs[id] = nowNs;
        mismatchMask = names[id].isEmpty() || names[id].equals(name) ? mismatchMask & ~(1L << id) : mismatchMask | 1L << id;
        if (!runsOtherMachine(id) && id != selfId && hello.clusterId == configurations.current().clusterId()) {
            countHashes(id, hello.incarnation, hello.machine, nowNs);
        }
    }

    /**
     * Returns true for a Hello from another process that uses a member's id, such as one from a cluster that previously had this address. It must not
     * overwrite the real member's report.
     */
    private boolean isFromOtherProcess(final Hello hello, final long nowNs) {
        final long clusterId = configurations.current().clusterId();
        final long known = configurations.current().membership().incarnation(hello.from);
        if (known == 0 || hello.incarnation == known) {
            return false;
        }
        final boolean isOfOtherCluster = hello.clusterId != 0 && hello.clusterId != clusterId;
        final boolean isRealMemberPresent = incarnations[hello.from] == known && nowNs - lastHelloNs[hello.from] <= REPORT_VALID_NS;
        return isOfOtherCluster || isRealMemberPresent;
    }

    /** Returns true if a peer's latest Hello reported a different state machine. */
    boolean runsOtherMachine(final int id) {
        return (mismatchMask & 1L << id) != 0;
    }

    /** Returns true if a peer cannot apply this cluster's log, because it runs a different state machine or a version older than the active one. */
    boolean isIncompatible(final int id) {
        return runsOtherMachine(id) || !names[id].isEmpty() && versions[id] < positions.machineVersion.get();
    }

    /** Returns a message with the cause and remedy if a reachable peer {@linkplain #isIncompatible cannot apply the log}, or else null. */
    String incompatibility(final int id, final long nowNs) {
        if (!isIncompatible(id) || nowNs - lastHelloNs[id] > REPORT_VALID_NS) {
            return null;
        }
        return runsOtherMachine(id) ?
            "member " + id + " runs the state machine '" + names[id] + "' and member " + selfId + " runs '" + name +
                "': start all members of a cluster with the same one" :
            "member " + id + " implements version " + versions[id] + " of the state machine, and version " + positions.machineVersion.get() +
                " is in force: start it with the newer code";
    }

    /** Returns a message for operators about the first peer with an {@link #incompatibility}, or else about a divergence, or else an empty string. */
    String notice(final long nowNs) {
        for (int id = 0; id < names.length; id++) {
            final String obstacle = incompatibility(id, nowNs);
            if (obstacle != null) {
                return obstacle;
            }
        }
        return vote.notice(configurations.current().membership().members());
    }

    /**
     * Returns the newest state machine version that all members are currently known to implement.
     *
     * @param members bit mask of all members, including learners.
     */
    public int commonVersion(final long members, final long nowNs) {
        int common = version;
        // Members without an incarnation send no Hellos; they share one process, and so one version.
        for (long rest = incarnation == 0 ? 0 : members & ~(1L << selfId); rest != 0 && common > 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            common = Math.min(common, !runsOtherMachine(id) && nowNs - lastHelloNs[id] <= REPORT_VALID_NS ? versions[id] : 0);
        }
        return common;
    }
}
