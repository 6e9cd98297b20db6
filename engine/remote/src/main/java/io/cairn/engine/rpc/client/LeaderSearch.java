package io.cairn.engine.rpc.client;

import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the member that one link connects to. It follows the leader that the {@link Standbys} report. Without such a report it tries the last known
 * leader, and otherwise every address in turn, with exponential backoff between rounds. Owned by the client's network thread.
 *
 * <p>A read-only link accepts any member. Its queries can be retried anywhere, so it leaves a silent member long before the liveness timeout, and
 * then avoids that member for a while. A member that is alive but answers no query, for example because its disk is full, gets the whole liveness
 * timeout. Each switch that brings no reply doubles the wait for the next member.
 */
final class LeaderSearch {
    private static final long PAUSE_FIRST_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int BACKOFF_DOUBLINGS_MAX = 6;
    /** A link asks for standby connections after this many replies, or {@code STANDBY_NS} after its first connection. */
    private static final int STANDBY_REPLIES = 16;
    private static final long STANDBY_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** A read-only link leaves a member that is silent for a fifth of the liveness timeout, but for no less than two heartbeat intervals. */
    private static final int SILENCE_SHARE = 5;
    private static final long SILENCE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long AVOID_NS = TimeUnit.SECONDS.toNanos(2);
    /** The most that one duty cycle adds to a member's silence. A longer gap means that the client itself was paused. */
    private static final long CYCLE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private final RemoteAgent agent;
    private final ClusterView view;
    private final Standbys standbys;
    private final ReadFrom readFrom;
    private final boolean isUrgent;
    private final long livenessNs;
    private final Bypass bypass = new Bypass();
    private final boolean isShared;
    private int nextTargetIndex;
    private int failuresInRow;
    private String lastFailed = "";
    private long notBeforeNs;
    private boolean isBackingOff;
    /** The member of the current connection, or -1 if there is none or its id is unknown. */
    private int memberId = -1;
    private long historyId;
    /** The highest term, within {@code historyId}, whose leader this link has followed. */
    private long term;
    private boolean wasConnected;
    private long firstConnectedNs;
    private long replyCount;
    private long measuredNs;
    private long silentNs;
    /** How many members this link has left for being silent since its last reply. */
    private int silentCount;

    /** How long queries have been outstanding on the current connection without any reply. */
    private long unansweredNs;
    private String leaderAtConnect = "";
    private String avoidedTarget = "";
    private long avoidedUntilNs;

    LeaderSearch(final RemoteAgent agent, final ClusterView view, final Standbys standbys, final RemoteSettings settings, final LinkKind kind) {
        isUrgent = kind == LinkKind.URGENT;
        isShared = kind != LinkKind.EXCLUSIVE;
        this.agent = agent;
        this.view = view;
        this.standbys = standbys;
        readFrom = settings.readFrom();
        livenessNs = settings.livenessNs();
    }

    /** Returns a new connection to the next member, or an open standby connection to the leader. Returns null during backoff or without a network. */
    Subchannel connect(final MemberConnection.Listener listener, final long nowNs) {
        final String target = nextTarget(nowNs);
        if (target.isEmpty()) {
            return null;
        }
        memberId = view.idOf(target);
        silentNs = 0;
        unansweredNs = 0;
        final Subchannel standby = !isUrgent && target.equals(view.leader()) ? standbys.take(memberId) : null;
        if (standby != null) {
            standby.listener(listener);
            return standby;
        }
        final int flags = connectFlags() | (isUrgent ? ClientMessage.FLAG_SHORT_REPLIES : 0);
        final boolean shares = isShared && !bypass.isActive();
        if (shares) {
            standbys.makeRoom(memberId);
        }
        return agent.connect(target, flags, shares, listener, nowNs);
    }

    /** Returns true if an urgent link must reconnect, to leave the shared connection or to return to it. See {@link Bypass#update}. */
    boolean updateBypass(final RemoteLink link, final Subchannel connection, final long nowNs) {
        return isUrgent && bypass.update(connection, link.waitedNs(), agent.isSharedConnectionBusy(link), nowNs);
    }

    private int connectFlags() {
        return switch (readFrom) {
            case LEADER -> 0;
            case ANY -> ClientMessage.FLAG_READER;
            case LOCAL -> ClientMessage.FLAG_READER | ClientMessage.FLAG_LOCAL;
        };
    }

    private String nextTarget(final long nowNs) {
        if (isBackingOff && nowNs - notBeforeNs < 0) {
            return "";
        }
        isBackingOff = false;
        final String leader = view.leader();
        if (readFrom == ReadFrom.LEADER && !leader.isEmpty() && !leader.equals(lastFailed)) {
            return leader;
        }
        final List<String> targets = view.candidates(failuresInRow);
        for (int i = 0; i < targets.size(); i++) {
            final String target = targets.get(nextTargetIndex++ % targets.size());
            final boolean isAvoided = target.equals(avoidedTarget) && nowNs - avoidedUntilNs < 0;
            if (!target.equals(lastFailed) && !isAvoided || targets.size() == 1) {
                return target;
            }
        }
        return lastFailed;
    }

    /** Measures the member's silence. Call this once per duty cycle while there is a connection, open or not. */
    void measureSilence(final Subchannel connection, final boolean awaitsReplies, final long nowNs) {
        final long cycleNs = Math.min(CYCLE_MAX_NS, nowNs - measuredNs);
        silentNs = connection.lastReceivedNs() == nowNs ? 0 : silentNs + cycleNs;
        unansweredNs = awaitsReplies ? unansweredNs + cycleNs : 0;
        measuredNs = nowNs;
    }

    /** Returns true if a read-only link with pending queries should try another member. */
    boolean isMemberSilent() {
        final int shift = Math.min(silentCount, BACKOFF_DOUBLINGS_MAX);
        final boolean mayChangeMember = readFrom != ReadFrom.LEADER && wasConnected && view.targets().size() > 1;
        final boolean isSilent = silentNs >> shift > Math.max(SILENCE_MIN_NS, livenessNs / SILENCE_SHARE);
        final boolean isReplyOverdue = unansweredNs >> shift > livenessNs;
        return mayChangeMember && (isSilent || isReplyOverdue);
    }

    /** Records that the link is leaving a member for which {@link #isMemberSilent} returned true. */
    void onLeavingSilentMember(final Subchannel connection, final long nowNs) {
        silentCount++;
        avoid(connection.target(), nowNs);
        onFailed(connection, nowNs);
    }

    private void avoid(final String target, final long nowNs) {
        avoidedTarget = target;
        avoidedUntilNs = nowNs + AVOID_NS;
    }

    /** Returns true if a standby reports that another member is the leader of a newer term. */
    boolean hasNewLeader() {
        final Subchannel news = newerLeaderConnection();
        return news != null && news.leaderId() != memberId;
    }

    private Subchannel newerLeaderConnection() {
        return standbys.newerLeader(wasConnected ? historyId : agent.historyId(), term);
    }

    /** Directs the next connection to the new leader, without backoff. Call this only after {@link #hasNewLeader} returned true. */
    void followNewLeader() {
        final Subchannel news = newerLeaderConnection();
        term = news.leaderTerm();
        view.leader(news.leaderId());
        memberId = -1;
        reset();
    }

    /**
     * Records a refused or lost connection, and sets the backoff. If the leader is unknown and standbys are open, it waits for them, because they
     * report an election's result sooner than trying each member would.
     */
    void onFailed(final Subchannel connection, final long nowNs) {
        final String target = connection.target();
        bypass.onConnectionLost();
        if (readFrom != ReadFrom.LEADER && connection.closeReason() == CloseReason.NOT_LEADER && !leaderAtConnect.isEmpty()) {
            // The member has lost its leader, so that leader is probably down.
            avoid(leaderAtConnect, nowNs);
        }
        leaderAtConnect = "";
        memberId = -1;
        if (target.equals(view.leader())) {
            view.leader(-1);
        }
        lastFailed = target;
        failuresInRow++;
        final int rounds = failuresInRow / Math.max(1, view.targets().size());
        if (view.leader().isEmpty() && standbys.isAnyOpen()) {
            pause(nowNs + PAUSE_MAX_NS);
        } else if (rounds > 0) {
            pause(nowNs + Math.min(PAUSE_MAX_NS, PAUSE_FIRST_NS << Math.min(rounds - 1, BACKOFF_DOUBLINGS_MAX)));
        }
    }

    private void pause(final long untilNs) {
        isBackingOff = true;
        notBeforeNs = untilNs;
    }

    /** Records that the connection is open, and resets the backoff. */
    void onConnected(final Subchannel connection, final long nowNs) {
        term = Math.max(connection.historyId() == historyId ? term : 0, connection.leaderTerm());
        historyId = connection.historyId();
        memberId = connection.memberId();
        leaderAtConnect = view.leader();
        firstConnectedNs = wasConnected ? firstConnectedNs : nowNs;
        wasConnected = true;
        reset();
    }

    private void reset() {
        failuresInRow = 0;
        lastFailed = "";
        isBackingOff = false;
    }

    void onReply() {
        replyCount++;
        silentCount = 0;
        unansweredNs = 0;
    }

    boolean wantsStandbys(final long nowNs) {
        final boolean isLongLived = replyCount >= STANDBY_REPLIES || nowNs - firstConnectedNs >= STANDBY_NS;
        return readFrom == ReadFrom.LEADER && wasConnected && isLongLived;
    }
}
