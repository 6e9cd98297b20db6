package io.cairn.engine.pipeline.replication;

import io.cairn.engine.cluster.membership.Bootstrap;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.cluster.membership.ListeningPeriod;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.cluster.membership.PeerTable;
import io.cairn.engine.cluster.membership.Readmission;
import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.PeerProgress;
import io.cairn.engine.raft.Proposal;
import io.cairn.engine.raft.RaftCore;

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
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long SEARCHING_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /**
     * How long a peer must report the same incarnation before the leader acts on it. Also how recently a peer must have sent a Hello to count as
     * reachable.
     */
    private static final long SETTLED_NS = TimeUnit.SECONDS.toNanos(1);

    /** How long a membership change waits for a new member to respond at its given address. */
    private static final long MEETING_NS = TimeUnit.SECONDS.toNanos(3);

    private final RaftCore core;
    private final Configurations configurations;
    private final Transport transport;
    private final SyncerRequests syncerRequests;
    private final PipelinePositions positions;
    private final int selfId;
    private final long incarnation;
    private final Consumer<ClusterConfiguration> founder;
    private final PeerTable peerTable = new PeerTable();
    private final PeerMachines machines;
    private final Hello own = new Hello();
    private final MemberNotice notice;
    private final ListeningPeriod listening;
    private final List<PendingChange> changes = new ArrayList<>();
    private final String[] places = new String[Membership.MEMBERS_MAX];
    private final Readmission.Heard heard = this::settledIncarnation;
    /** Null once the data directory belongs to a cluster, and from then on. */
    private Bootstrap bootstrap;
    /** The first configuration of a new cluster, from when its write is requested; otherwise null. It is set at most once. */
    private ClusterConfiguration founding;
    /** The id of the cluster that a member with an empty directory is joining. Raft messages from other clusters are dropped. */
    private long heardClusterId;
    /** True once the write of {@link #heardClusterId} has been requested. Never cleared. */
    private boolean isBelongingRequested;
    /** A bit mask of the peers to which the current round of Hellos has not been sent yet. */
    private long introducing;
    /** When the next round of Hellos is due. */
    private long nextNs;
    /** The time of the last {@link #onTime}. */
    private long nowNs;

    /**
     * @param positions receives the cluster id once it is known.
     * @param syncer persists the first configuration of a bootstrapped cluster.
     * @param founder is called with that configuration once it is durable.
     */
    MembershipController(
        final MemberCore member, final PipelinePositions positions, final SyncerRequests syncer, final Consumer<ClusterConfiguration> founder) {
        this.positions = positions;
        this.founder = founder;
        core = member.core;
        configurations = member.configurations;
        transport = member.settings.transport();
        syncerRequests = syncer;
        selfId = member.settings.selfId();
        incarnation = member.settings.incarnation();
        bootstrap = member.settings.bootstrap();
        nowNs = member.startNs;
        final boolean isAlone = member.settings.initial().membership().members() == 1L << selfId;
        listening = new ListeningPeriod(isAlone && bootstrap != null && core.lastIndex() == 0, member.settings.endpoint());
        nextNs = nowNs;
        machines = new PeerMachines(member, positions);
        own.from = selfId;
        own.incarnation = incarnation;
        own.endpoint = member.settings.endpoint() == null ? "" : member.settings.endpoint();
        own.listHash = bootstrap == null ? 0 : bootstrap.listHash();
        notice = new MemberNotice(selfId, incarnation, own.endpoint, peerTable, SETTLED_NS);
    }

    PeerMachines machines() {
        return machines;
    }

    PeerTable peerTable() {
        return peerTable;
    }

    private long settledIncarnation(final int id) {
        return isTooOld(id) || machines.isUnfit(id) ? 0 : peerTable.settledIncarnation(id, nowNs, SETTLED_NS);
    }

    /** Sends the Hellos that are due and advances bootstrap, readmission and pending changes. Returns the amount of work done. */
    int onTime(final long time) {
        nowNs = time;
        if (incarnation == 0) {
            return 0;
        }
        int work = bootstrap == null ? 0 : search();
        if (time - nextNs >= 0) {
            nextNs = time + (bootstrap == null ? INTERVAL_NS : SEARCHING_INTERVAL_NS);
            introducing = transport.reachable();
            machines.describe(own.machine, nowNs);
            listening.onListened(transport.isListening() ? SEARCHING_INTERVAL_NS : 0);
            work += readmit();
            if (isClusterUnknown()) {
                lookForCluster();
            }
        }
        if (!changes.isEmpty()) {
            work += pursueChanges();
        }
        return introducing == 0 ? work : work + introduce();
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
    private void lookForCluster() {
        for (long rest = configurations.current().membership().members() & ~(1L << selfId); rest != 0; rest &= rest - 1) {
            final long said = peerTable.clusterId(Long.numberOfTrailingZeros(rest));
            if (said != 0) {
                transport.belong(said);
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
    boolean isTakenUp() {
        if (bootstrap == null || configurations.belongsTo() != 0) {
            return true;
        }
        if (!isBelongingRequested && founding == null && heardClusterId != 0) {
            isBelongingRequested = true;
            syncerRequests.bootstrap.submit(ConfigurationCodec.encode(configurations.current().withClusterId(heardClusterId)));
        }
        return false;
    }

    private int introduce() {
        int work = 0;
        own.standing = bootstrap == null ? Hello.MEMBER : bootstrap.standing();
        own.clusterId = bootstrap == null ? configurations.current().clusterId() : configurations.belongsTo();
        for (long rest = introducing; rest != 0; rest &= rest - 1) {
            own.to = Long.numberOfTrailingZeros(rest);
            if (transport.send(own)) {
                introducing &= ~(1L << own.to);
                work++;
            }
        }
        return work;
    }

    void onIntroduction(final Hello introduction) {
        if (introduction.incarnation == 0) {
            return;
        }
        peerTable.onIntroduction(introduction, nowNs);
        machines.onIntroduction(introduction, nowNs);
        transport.meet(introduction.from, introduction.endpoint);
        if (bootstrap != null && !machines.isForeign(introduction.from)) {
            bootstrap.onIntroduction(introduction);
        }
    }

    /** Advances a member with an empty directory towards joining an existing cluster or bootstrapping a new one. Returns the amount of work done. */
    private int search() {
        if (configurations.index() > 0) {
            bootstrap = null;
            return 1;
        }
        if (founding != null) {
            if (!syncerRequests.bootstrap.isDone()) {
                return 0;
            }
            founder.accept(founding);
            bootstrap = null;
            nextNs = nowNs;
            return 1;
        }
        if (isBelongingRequested && configurations.belongsTo() == 0) {
            if (!syncerRequests.bootstrap.isDone()) {
                return 0;
            }
            configurations.belongTo(heardClusterId);
        }
        heardClusterId = configurations.belongsTo() == 0 ? bootstrap.clusterId() : configurations.belongsTo();
        if (heardClusterId != 0) {
            transport.belong(heardClusterId);
            positions.clusterId.set(heardClusterId);
        }
        final ClusterConfiguration founded = bootstrap.founded();
        if (founded == null || configurations.belongsTo() != 0 && configurations.belongsTo() != founded.clusterId()) {
            return 0;
        }
        if (!listening.isOver(peerTable.unheard(transport.reachable()) != 0) || core.lastIndex() == 0 && isClaimed(founded)) {
            return 0;
        }
        founding = founded;
        syncerRequests.requestFounding(ConfigurationCodec.encode(founding));
        return 1;
    }

    /**
     * Returns true if a peer outside the initial member list reports belonging to another cluster. Members send Hellos to everyone in their
     * configuration, so this member has probably lost its directory in a cluster that grew beyond that list, and must not bootstrap a new one.
     */
    private boolean isClaimed(final ClusterConfiguration founded) {
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            final long said = peerTable.clusterId(id);
            if (!founded.membership().isMember(id) && said != 0 && said != founded.clusterId()) {
                return true;
            }
        }
        return false;
    }

    private int readmit() {
        if (!core.servesReads() || core.configurationIndex() > core.commitIndex()) {
            return 0;
        }
        final Membership next = Readmission.next(core.membership(), selfId, heard);
        if (next == null) {
            return 0;
        }
        core.proposeMembership(next);
        return 1;
    }

    /** Queues a membership change on the leader and starts contacting any new members, which must send a Hello within {@link #MEETING_NS}. */
    void change(final PendingChange change) {
        change.deadlineNs(nowNs + MEETING_NS);
        for (final PendingChange.Edit edit : change.edits()) {
            if (!edit.endpoint().isEmpty() && edit.id() >= 0 && edit.id() < Membership.MEMBERS_MAX) {
                transport.meet(edit.id(), edit.endpoint());
            }
        }
        nextNs = nowNs;
        changes.add(change);
    }

    private int pursueChanges() {
        int work = 0;
        for (final Iterator<PendingChange> each = changes.iterator(); each.hasNext();) {
            if (pursue(each.next())) {
                each.remove();
                work++;
            }
        }
        return work;
    }

    /** Tries to validate and propose a pending change. Returns true once its callback has been invoked, or false if it must wait. */
    private boolean pursue(final PendingChange change) {
        if (!core.servesReads()) {
            change.answer(Proposal.NOT_LEADER, "this member does not lead");
            return true;
        }
        final boolean withdraws = core.mayWithdraw() && change.mayWithdraw();
        final MemberChange edits = new MemberChange(withdraws ? core.withdrawn() : core.membership());
        for (final PendingChange.Edit edit : change.edits()) {
            final boolean isNew = edit.action() == MemberChange.ADD || edit.action() == MemberChange.ADD_LEARNER;
            final String impossible = edits.edit(edit.action(), edit.id(), isNew ? peerTable.incarnation(edit.id()) : 0);
            final String refusal = impossible == null && isNew ? obstacle(edit, change) : impossible;
            final String absence = refusal == null && isNew ? absence(edit) : null;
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
        final String quorumLoss = change.isForced() ? null : edits.quorumLoss(working(change));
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
                places[edit.id()] = edit.endpoint();
            }
        }
        final int verdict = withdraws ? core.withdraw(edits.next()) : core.proposeMembership(edits.next());
        change.answer(verdict, verdict == Proposal.ACCEPTED ? "" : MemberChange.UNDER_WAY);
        return true;
    }

    /**
     * Returns the bit mask of the members that can be relied on for a quorum. Members being added are included, because they have just responded and
     * vote only once they have caught up.
     */
    private long working(final PendingChange change) {
        final Membership membership = core.membership();
        long working = 1L << selfId;
        for (long rest = membership.members() & ~working; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final PeerProgress peer = core.peer(id);
            final boolean isUsable = !membership.isVoter(id) || peer.keepsUp(core.commitIndex()) && !peer.isUnfit();
            final boolean hasMatched = peer.state() != PeerProgress.PROBE || peer.match() > 0;
            working |= core.isHeard(id) && isUsable && hasMatched ? 1L << id : 0;
        }
        for (final PendingChange.Edit edit : change.edits()) {
            working |= edit.action() == MemberChange.ADD ? 1L << edit.id() : 0;
        }
        return working;
    }

    private String obstacle(final PendingChange.Edit edit, final PendingChange change) {
        final String unfit = machines.obstacle(edit.id(), nowNs);
        if (unfit != null) {
            return unfit;
        }
        return isTooOld(edit.id()) && peerTable.isPresent(edit.id(), nowNs, SETTLED_NS) ? tooOld(edit.id()) : occupied(edit, change);
    }

    /** Returns true if a member runs a release that does not support the cluster's feature level. */
    boolean isTooOld(final int id) {
        return peerTable.isBelow(id, configurations.current().featureLevel());
    }

    private String tooOld(final int id) {
        return "member " + id + " runs a release that is too old for this cluster (feature level " + configurations.current().featureLevel() +
            "): upgrade it";
    }

    /**
     * Returns the highest feature level that all given members support. Members without an incarnation send no Hellos; they share one process, and so
     * one release.
     */
    private int commonLevel(final long members) {
        return incarnation == 0 ? FeatureLevel.CURRENT : peerTable.commonLevel(members & ~(1L << selfId), nowNs, SETTLED_NS);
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
    private String occupied(final PendingChange.Edit edit, final PendingChange change) {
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
    private String absence(final PendingChange.Edit edit) {
        final int id = edit.id();
        if (!peerTable.isPresent(id, nowNs, SETTLED_NS)) {
            final String refusal = transport.refusal(id);
            if (refusal != null) {
                return "member " + id + " at " + edit.endpoint() + " cannot be added: " + refusal;
            }
            return "member " + id + " does not answer at " + edit.endpoint() + ": start it there first (cairn node --id " + id +
                "), or add it with --force";
        }
        final String said = peerTable.endpoint(id);
        if (said != null && !said.equals(edit.endpoint())) {
            return "member " + id + " reports its address as " + said + ", not " + edit.endpoint() + ": use the address that it was started with";
        }
        final long cluster = peerTable.clusterId(id);
        return cluster != 0 && cluster != configurations.current().clusterId() ?
            "member " + id + " belongs to another cluster: check its address and data directory; a new member needs its own directory" : null;
    }

    /**
     * Completes a configuration before it is appended: adds missing endpoints, and raises the feature level to what all old and new members support.
     */
    ClusterConfiguration place(final ClusterConfiguration configuration) {
        final int level = commonLevel(configuration.membership().members() | configurations.current().membership().members());
        ClusterConfiguration placed = configuration.withFeatureLevel(Math.max(configuration.featureLevel(), level));
        for (long rest = configuration.membership().members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final String place = places[id] == null ? peerTable.endpoint(id) : places[id];
            if (placed.endpoint(id) == null && place != null) {
                placed = placed.withEndpoint(id, place);
            }
        }
        return isMisplaced() ? placed.withEndpoint(selfId, own.endpoint) : placed;
    }

    /**
     * Returns true if this is the only member and its endpoint differs from the configuration's, as when its directory was copied to another machine.
     * With several members the configured endpoint stays, because the peers may not be able to reach the address that this member knows itself by.
     */
    boolean isMisplaced() {
        final ClusterConfiguration configuration = configurations.current();
        return configuration.membership().members() == 1L << selfId && !own.endpoint.isEmpty() &&
            !own.endpoint.equals(configuration.endpoint(selfId));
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
                return tooOld(id);
            }
        }
        return bootstrap == null ? notice.of(configurations.current(), core.leaderId(), core.isLogUnverified(), nowNs) : MemberNotice.of(bootstrap);
    }
}
