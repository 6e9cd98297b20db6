package io.cairn.engine.pipeline.replication;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.Bootstrap;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.cluster.membership.ListeningPeriod;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.cluster.membership.PeerTable;
import io.cairn.engine.cluster.membership.Readmission;
import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.PeerProgress;
import io.cairn.engine.raft.Proposal;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.rules.FeatureLevel;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Drives cluster membership on the Sequencer's thread. It exchanges {@link Hello} messages with the peers, and bootstraps or joins a cluster if the
 * data directory is empty. On the leader it also proposes operators' changes and the steps of {@link Readmission}.
 */
final class MembershipController {
    private static final long HELLO_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long BOOTSTRAP_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /**
     * How long a peer must report the same incarnation before the leader acts on it. Also how recently a peer must have sent a Hello to count as
     * reachable.
     */
    private static final long SETTLED_NS = TimeUnit.SECONDS.toNanos(1);

    /** How long a membership change waits for a new member to respond at its given address. */
    private static final long RESPONSE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(3);

    private final RaftCore core;
    private final NodeStorage storage;
    private final Configurations configurations;
    private final Transport transport;
    private final PeerRoutes routes;
    private final EngineStatistics statistics;
    private final SyncerRequests syncerRequests;
    private final PipelinePositions positions;
    private final int selfId;
    private final long incarnation;
    private final Consumer<ClusterConfiguration> onBootstrapped;
    private final PeerTable peerTable = new PeerTable();
    private final PeerMachines machines;
    private final Hello ownHello = new Hello();
    private final MemberNotice notice;
    private final ListeningPeriod listening;
    private final List<PendingChange> changes = new ArrayList<>();
    private final String[] requestedEndpoints = new String[Membership.MEMBERS_MAX];
    private final Readmission.PeerIncarnations settledIncarnations = this::settledIncarnation;
    /** Null once the data directory belongs to a cluster, and from then on. */
    private Bootstrap bootstrap;
    /** The feature level that all founders supported when this member bootstrapped the cluster, or the base level if it did not. */
    private int foundersLevel;
    /** The first configuration of a new cluster, from when its write is requested; otherwise null. It is set at most once. */
    private ClusterConfiguration firstConfiguration;
    /** The id of the cluster that a member with an empty directory is joining. Raft messages from other clusters are dropped. */
    private long joiningClusterId;
    /** True once the write of {@link #joiningClusterId} has been requested. Never cleared. */
    private boolean isJoinRequested;
    /** A bit mask of the peers to which the current round of Hellos has not been sent yet. */
    private long helloDueMask;
    /** A bit mask of the members whose directories this leader has found reverted, and that it has not decided on yet. */
    private long revertedMask;
    /** When the next round of Hellos is due. */
    private long nextHelloNs;
    /** The time of the last {@link #onTime}. */
    private long nowNs;

    /**
     * @param positions receives the cluster id once it is known.
     * @param syncer persists the first configuration of a bootstrapped cluster.
     * @param onBootstrapped is called with that configuration once it is durable.
     */
    MembershipController(
        final MemberCore member, final PipelinePositions positions, final SyncerRequests syncer, final EngineStatistics statistics,
        final Consumer<ClusterConfiguration> onBootstrapped) {
        this.positions = positions;
        this.onBootstrapped = onBootstrapped;
        this.statistics = statistics;
        routes = member.routes;
        core = member.core;
        storage = member.storage;
        configurations = member.configurations;
        transport = member.settings.transport();
        syncerRequests = syncer;
        selfId = member.settings.selfId();
        incarnation = member.settings.incarnation();
        bootstrap = member.settings.bootstrap();
        foundersLevel = member.settings.foundersLevel();
        nowNs = member.startNs;
        final boolean isAlone = member.settings.initial().membership().members() == 1L << selfId;
        listening = new ListeningPeriod(isAlone && bootstrap != null && core.lastIndex() == 0, member.settings.endpoint());
        nextHelloNs = nowNs;
        machines = new PeerMachines(member, positions);
        ownHello.from = selfId;
        ownHello.incarnation = incarnation;
        ownHello.endpoint = member.settings.endpoint() == null ? "" : member.settings.endpoint();
        ownHello.listHash = bootstrap == null ? 0 : bootstrap.listHash();
        notice = new MemberNotice(selfId, incarnation, ownHello.endpoint, peerTable, SETTLED_NS);
    }

    PeerMachines machines() {
        return machines;
    }

    PeerTable peerTable() {
        return peerTable;
    }

    /**
     * Returns the incarnation with which a peer may be readmitted, or 0. A process that has the peer's id at another address must first show that it
     * receives what is sent to the configured one.
     */
    private long settledIncarnation(final int id) {
        final String reported = peerTable.endpoint(id);
        final boolean isElsewhere = reported != null && !reported.equals(configurations.current().endpoint(id));
        if (isTooOld(id) || machines.isIncompatible(id) || isElsewhere && peerTable.isUnreachableFromHere(id)) {
            return 0;
        }
        return peerTable.stableIncarnation(id, nowNs, isElsewhere ? RESPONSE_TIMEOUT_NS : SETTLED_NS);
    }

    /** Sends the Hellos that are due and advances bootstrap, readmission and pending changes. Returns the amount of work done. */
    int onTime(final long time) {
        nowNs = time;
        if (incarnation == 0) {
            return 0;
        }
        int work = bootstrap == null ? 0 : advanceBootstrap();
        if (time - nextHelloNs >= 0) {
            nextHelloNs = time + (bootstrap == null ? HELLO_INTERVAL_NS : BOOTSTRAP_INTERVAL_NS);
            helloDueMask = transport.reachableMembers();
            machines.fillReport(ownHello.machine, nowNs);
            listening.onListened(transport.isListening() ? BOOTSTRAP_INTERVAL_NS : 0);
            routes.updateCurrency();
            work += readmit();
            if (isClusterUnknown()) {
                adoptPeerClusterId();
            }
        }
        if (!changes.isEmpty()) {
            work += advanceChanges();
        }
        return helloDueMask == 0 ? work : work + sendHellos();
    }

    /**
     * Returns true if the cluster id is unknown because the only entry that holds it is damaged, which can happen to a member that joined with an
     * empty directory. Until the entry is repaired, only repair responses may be accepted from peers.
     */
    boolean isClusterUnknown() {
        return bootstrap == null && incarnation != 0 && configurations.current().clusterId() == 0;
    }

    /**
     * Takes the cluster id from the Hello of any listed member, so that the repair can proceed. A wrong id is harmless: that cluster's entries would
     * not continue this log and would be rejected.
     */
    private void adoptPeerClusterId() {
        for (long rest = configurations.current().membership().members() & ~(1L << selfId); rest != 0; rest &= rest - 1) {
            final long reported = peerTable.clusterId(Long.numberOfTrailingZeros(rest));
            if (reported != 0) {
                transport.setClusterId(reported);
                return;
            }
        }
    }

    /**
     * Called on each AppendEntries. A member with an empty directory joins the cluster of the first leader that contacts it, and persists the cluster
     * id before accepting any entry. Otherwise, after a crash halfway through the log, its entries could identify the defunct cluster that this one
     * was recovered from.
     *
     * @return false until the id is durable; the message must then be delivered again.
     */
    boolean ensureJoined() {
        if (bootstrap == null || configurations.joinedClusterId() != 0) {
            return true;
        }
        if (!isJoinRequested && firstConfiguration == null && joiningClusterId != 0) {
            isJoinRequested = true;
            syncerRequests.bootstrap.submit(ConfigurationCodec.encode(configurations.current().withClusterId(joiningClusterId)));
        }
        return false;
    }

    private int sendHellos() {
        int work = 0;
        ownHello.status = bootstrap == null ? Hello.MEMBER : bootstrap.status();
        ownHello.clusterId = bootstrap == null ? configurations.current().clusterId() : configurations.joinedClusterId();
        for (long rest = helloDueMask; rest != 0; rest &= rest - 1) {
            ownHello.to = Long.numberOfTrailingZeros(rest);
            routes.describe(ownHello);
            if (transport.send(ownHello)) {
                helloDueMask &= ~(1L << ownHello.to);
                work++;
            }
        }
        return work;
    }

    void onHello(final Hello hello) {
        if (hello.incarnation == 0) {
            return;
        }
        peerTable.onHello(hello, nowNs);
        machines.onHello(hello, nowNs);
        routes.onHello(hello, joiningClusterId);
        transport.linkNonMember(hello.from, hello.endpoint);
        if (bootstrap != null && !machines.runsOtherMachine(hello.from)) {
            bootstrap.onHello(hello);
        }
    }

    /** Advances a member with an empty directory towards joining an existing cluster or bootstrapping a new one. Returns the amount of work done. */
    private int advanceBootstrap() {
        if (configurations.index() > 0) {
            bootstrap = null;
            return 1;
        }
        if (firstConfiguration != null) {
            if (!syncerRequests.bootstrap.isDone()) {
                return 0;
            }
            onBootstrapped.accept(firstConfiguration);
            bootstrap = null;
            nextHelloNs = nowNs;
            return 1;
        }
        if (isJoinRequested && configurations.joinedClusterId() == 0) {
            if (!syncerRequests.bootstrap.isDone()) {
                return 0;
            }
            configurations.joinCluster(joiningClusterId);
        }
        joiningClusterId = configurations.joinedClusterId() == 0 ? bootstrap.clusterId() : configurations.joinedClusterId();
        if (joiningClusterId != 0) {
            transport.setClusterId(joiningClusterId);
            positions.clusterId.set(joiningClusterId);
        }
        final ClusterConfiguration bootstrapped = bootstrap.firstConfiguration();
        if (bootstrapped == null || configurations.joinedClusterId() != 0 && configurations.joinedClusterId() != bootstrapped.clusterId()) {
            return 0;
        }
        if (!listening.isOver(peerTable.silentMembers(transport.reachableMembers()) != 0) || core.lastIndex() == 0 && isListedElsewhere(
            bootstrapped)) {
            return 0;
        }
        firstConfiguration = bootstrapped;
        foundersLevel = peerTable.commonLevel(bootstrapped.membership().members() & ~(1L << selfId), nowNs, Long.MAX_VALUE);
        // In the stored format, a level below LEASES would stand for that of the first entry.
        final int storedLevel = Math.min(foundersLevel, FeatureLevel.CURRENT);
        final ClusterConfiguration stored = storedLevel >= FeatureLevel.LEASES ? bootstrapped.withFeatureLevel(storedLevel) : bootstrapped;
        syncerRequests.requestBootstrap(ConfigurationCodec.encode(bootstrapped), ConfigurationCodec.encode(stored));
        return 1;
    }

    /**
     * Returns true if a peer outside the initial member list reports belonging to another cluster. Members send Hellos to everyone in their
     * configuration, so this member has probably lost its directory in a cluster that grew beyond that list, and must not bootstrap a new one.
     */
    private boolean isListedElsewhere(final ClusterConfiguration bootstrapped) {
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            final long reported = peerTable.clusterId(id);
            if (!bootstrapped.membership().isMember(id) && reported != 0 && reported != bootstrapped.clusterId()) {
                return true;
            }
        }
        return false;
    }

    private int readmit() {
        for (long rest = core.takeRevertedPeers(); rest != 0; rest &= rest - 1) {
            revertedMask |= Long.lowestOneBit(rest);
            statistics.onError(new EngineException("member " + Long.numberOfTrailingZeros(rest) + " has lost entries that it acknowledged, so its " +
                "data directory was rolled back to an older copy: it gets them again, but such a copy can lose writes; next time start it empty"));
        }
        revertedMask = core.servesReads() ? revertedMask : 0;
        if (!core.servesReads() || core.configurationIndex() > core.commitIndex() || core.membership().isJoint()) {
            return 0;
        }
        final Membership next = Readmission.nextMembership(core.membership(), selfId, settledIncarnations);
        if (next != null) {
            core.proposeMembership(next);
            return 1;
        }
        if (revertedMask == 0) {
            return 0;
        }
        final int id = Long.numberOfTrailingZeros(revertedMask);
        final Membership demoted = Readmission.ofRevertedMember(core.membership(), id, healthyMembers(List.of()) & ~revertedMask);
        if (demoted == null || core.proposeMembership(demoted) == Proposal.ACCEPTED) {
            revertedMask &= ~(1L << id);
        }
        return 1;
    }

    /**
     * Queues a membership change on the leader and starts contacting any new members, which must send a Hello within {@link #RESPONSE_TIMEOUT_NS}.
     */
    void queueChange(final PendingChange change) {
        change.deadlineNs(nowNs + RESPONSE_TIMEOUT_NS);
        for (final PendingChange.Edit edit : change.edits()) {
            if (!edit.endpoint().isEmpty() && edit.id() >= 0 && edit.id() < Membership.MEMBERS_MAX) {
                transport.linkNonMember(edit.id(), edit.endpoint());
            }
        }
        nextHelloNs = nowNs;
        changes.add(change);
    }

    private int advanceChanges() {
        int work = 0;
        for (final Iterator<PendingChange> each = changes.iterator(); each.hasNext();) {
            if (tryPropose(each.next())) {
                each.remove();
                work++;
            }
        }
        return work;
    }

    /** Tries to validate and propose a pending change. Returns true once its callback has been invoked, or false if it must wait. */
    private boolean tryPropose(final PendingChange change) {
        if (!core.servesReads()) {
            change.answer(Proposal.NOT_LEADER, "this member does not lead");
            return true;
        }
        final boolean withdraws = core.mayWithdrawChange() && change.mayWithdraw();
        final MemberChange edits = new MemberChange(withdraws ? core.membershipAfterWithdrawal() : core.membership());
        for (final PendingChange.Edit edit : change.edits()) {
            final boolean isNew = edit.action() == MemberChange.ADD || edit.action() == MemberChange.ADD_LEARNER;
            final String impossible = edits.edit(edit.action(), edit.id(), isNew ? peerTable.incarnation(edit.id()) : 0);
            final String refusal = impossible == null && isNew ? additionRefusal(edit, change) : impossible;
            final String absence = refusal == null && isNew ? contactRefusal(edit) : null;
            if (absence != null && !change.isForced() && nowNs - change.deadlineNs() < 0) {
                return false;
            }
            if (refusal != null || absence != null && !change.isForced()) {
                change.answer(PendingChange.REFUSED, refusal == null ? absence : refusal);
                return true;
            }
        }
        final String refusal = edits.refusal();
        if (refusal != null) {
            change.answer(core.membership().isJoint() ? Proposal.CHANGE_PENDING : PendingChange.REFUSED, refusal);
            return true;
        }
        final String quorumLoss = change.isForced() ? null : edits.quorumLoss(healthyMembers(change.edits()));
        if (quorumLoss != null) {
            // Wait until the deadline before rejecting, because a new leader may not have heard from all members yet.
            if (nowNs - change.deadlineNs() < 0) {
                return false;
            }
            change.answer(PendingChange.REFUSED, quorumLoss);
            return true;
        }
        for (final PendingChange.Edit edit : change.edits()) {
            if (!edit.endpoint().isEmpty()) {
                requestedEndpoints[edit.id()] = edit.endpoint();
            }
        }
        final Membership proposed = edits.proposedMembership();
        final int verdict = withdraws ? core.withdrawChange(proposed) : core.proposeMembership(proposed);
        change.answer(verdict, verdict == Proposal.ACCEPTED ? proposed.toString() : MemberChange.CHANGE_IN_PROGRESS);
        return true;
    }

    /**
     * Returns the bit mask of the members that can be relied on for a quorum. Members being added are included, because they have just responded and
     * vote only once they have caught up.
     */
    private long healthyMembers(final List<PendingChange.Edit> edits) {
        final Membership membership = core.membership();
        long working = 1L << selfId;
        for (long rest = membership.members() & ~working; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final PeerProgress peer = core.peer(id);
            final boolean isUsable = !membership.isVoter(id) || peer.isKeepingUp(core.commitIndex()) && !peer.isUnfitToLead();
            final boolean hasMatched = peer.state() != PeerProgress.PROBE || peer.match() > 0;
            working |= core.hasRecentContact(id) && isUsable && hasMatched ? 1L << id : 0;
        }
        for (final PendingChange.Edit edit : edits) {
            working |= edit.action() == MemberChange.ADD ? 1L << edit.id() : 0;
        }
        return working;
    }

    private String additionRefusal(final PendingChange.Edit edit, final PendingChange change) {
        if (storage.state().hasLostPages()) {
            return "the store has lost pages, so it has no snapshot for a new member: if the damage lasts, restore a backup or salvage it first";
        }
        final String unfit = machines.incompatibility(edit.id(), nowNs);
        if (unfit != null) {
            return unfit;
        }
        return isTooOld(edit.id()) && peerTable.hasRecentHello(edit.id(), nowNs, SETTLED_NS) ? describeTooOld(edit.id()) : addressConflict(
            edit, change);
    }

    /** Returns true if a member runs a release that does not support the cluster's feature level. */
    boolean isTooOld(final int id) {
        return peerTable.isBelowLevel(id, configurations.current().featureLevel());
    }

    private String describeTooOld(final int id) {
        return "member " + id + " runs a release that is too old for this cluster (feature level " + configurations.current().featureLevel() +
            "): upgrade it";
    }

    /**
     * Returns the highest wanted feature level that all given members support. Members without an incarnation send no Hellos; they share one process,
     * and so one release.
     */
    private int commonLevel(final long members) {
        final long peers = members & ~(1L << selfId);
        // A founder that is lost before the first election must not keep a new cluster at the base level, so what it said at bootstrap still counts.
        final long unheardFounders = core.configurationIndex() > 1 ? 0 : peerTable.silentMembers(configurations.current().membership().members());
        final int founded = Math.min(foundersLevel, peerTable.commonLevel(peers & ~unheardFounders, nowNs, Long.MAX_VALUE));
        return incarnation == 0 ? FeatureLevel.CURRENT :
            Math.min(FeatureLevel.CURRENT, Math.max(founded, peerTable.commonLevel(peers, nowNs, SETTLED_NS)));
    }

    /**
     * Returns true if the leader should append a configuration entry just to raise the feature level. A pending membership change takes precedence,
     * and raises the level too.
     */
    boolean isUpgradeDue() {
        final ClusterConfiguration current = configurations.current();
        if (current.featureLevel() >= FeatureLevel.CURRENT || commonLevel(current.membership().members()) <= current.featureLevel()) {
            return false;
        }
        return core.acceptsCommands() && core.configurationIndex() <= core.commitIndex() && core.configurationDue() == null;
    }

    /** Returns an error message if a new member's address belongs to another member that is not being removed, or else null. */
    private String addressConflict(final PendingChange.Edit edit, final PendingChange change) {
        final ClusterConfiguration configuration = configurations.current();
        for (long rest = configuration.membership().members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final boolean leaves = change.edits().stream().anyMatch(other -> other.action() == MemberChange.REMOVE && id == other.id());
            if (!leaves && id != edit.id() && edit.endpoint().equals(configuration.endpoint(id))) {
                return edit.endpoint() + " is the address of member " + id + ": give the address of member " + edit.id();
            }
        }
        return null;
    }

    /** Returns an error message if a new member does not respond at the given address or belongs to another cluster, or else null. */
    private String contactRefusal(final PendingChange.Edit edit) {
        final int id = edit.id();
        if (!peerTable.hasRecentHello(id, nowNs, SETTLED_NS)) {
            final String refusal = transport.refusal(id);
            if (refusal != null) {
                return "member " + id + " at " + edit.endpoint() + " cannot be added: " + refusal;
            }
            return "member " + id + " does not answer at " + edit.endpoint() + ": start it there first (cairn node --id " + id +
                "), or add it with --force";
        }
        final String reported = peerTable.endpoint(id);
        if (reported != null && !reported.equals(edit.endpoint())) {
            return "member " + id + " reports its address as " + reported + ", not " + edit.endpoint() + ": use the address that it was started with";
        }
        final long cluster = peerTable.clusterId(id);
        return cluster != 0 && cluster != configurations.current().clusterId() ?
            "member " + id + " belongs to another cluster: check its address and data directory; a new member needs its own directory" : null;
    }

    /**
     * Completes a configuration before it is appended: adds missing endpoints, and raises the feature level to what all old and new members support.
     */
    ClusterConfiguration completeConfiguration(final ClusterConfiguration configuration) {
        final int level = commonLevel(configuration.membership().members() | configurations.current().membership().members());
        ClusterConfiguration placed = configuration.withFeatureLevel(Math.max(configuration.featureLevel(), level));
        for (long rest = configuration.membership().members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final String place = requestedEndpoints[id] == null ? peerTable.endpoint(id) : requestedEndpoints[id];
            if (placed.endpoint(id) == null && place != null) {
                placed = placed.withEndpoint(id, place);
            }
        }
        return hasEndpointChanged() ? placed.withEndpoint(selfId, ownHello.endpoint) : placed;
    }

    /**
     * Returns true if this is the only member and its endpoint differs from the configuration's, as when its directory was copied to another machine.
     * With several members the configured endpoint stays, because the peers may not be able to reach the address that this member knows itself by.
     */
    boolean hasEndpointChanged() {
        final ClusterConfiguration configuration = configurations.current();
        return configuration.membership().members() == 1L << selfId && !ownHello.endpoint.isEmpty() &&
            !ownHello.endpoint.equals(configuration.endpoint(selfId));
    }

    /** Returns a message for operators that explains why this member is not taking part in its cluster, or an empty string if there is no problem. */
    String notice() {
        final String unheard = transport.notice();
        if (!unheard.isEmpty()) {
            return unheard;
        }
        final String unfit = machines.notice(nowNs);
        if (!unfit.isEmpty()) {
            return unfit;
        }
        for (long rest = configurations.current().membership().members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (isTooOld(id)) {
                return describeTooOld(id);
            }
        }
        return bootstrap == null ? notice.describe(configurations.current(), core.leaderId(), core.isLogUnverified(), nowNs) : MemberNotice.describe(
            bootstrap);
    }
}
