package io.cairn.engine.rpc.client;

import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides which member one link is connected to. It follows the leader that {@link Standbys} name. Without such news it tries the leader that was
 * named last, otherwise every address in turn, with exponential backoff between rounds. Owner: the client's thread.
 *
 * <p>A link that only reads takes any member. Its queries can be repeated anywhere, so it leaves a silent member long before the liveness timeout,
 * and then avoids it for a while. Each time that brings no reply, it waits twice as long for the next member.
 */
final class LeaderSearch {
    private static final long PAUSE_FIRST_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int SHIFT_MAX = 6;
    /** A link wants standby connections after so many replies, or so long after its first connection. */
    private static final int STANDBY_REPLIES = 16;
    private static final long STANDBY_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** A reader waits for this share of the liveness timeout, and for two of the member's heartbeats at least. */
    private static final int SILENCE_SHARE = 5;
    private static final long SILENCE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long AVOID_NS = TimeUnit.SECONDS.toNanos(2);
    /** A longer time between two duty cycles is a pause of the client, and says nothing about the member. */
    private static final long CYCLE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private final RemoteAgent agent;
    private final ClusterView view;
    private final Standbys standbys;
    private final ReadFrom readFrom;
    private final long livenessNs;
    private int next;
    private int failuresInRow;
    private String lastFailed = "";
    private long notBeforeNs;
    private boolean pausing;
    /** Of the present connection; −1 without one, or while it is not known. */
    private int memberId = -1;
    private long historyId;
    /** Highest term of that history whose leader was followed. */
    private long term;
    private boolean wasConnected;
    private long firstConnectedNs;
    private long replyCount;
    private long watchedNs;
    private long silentNs;
    /** Members that were left for their silence since the last reply. */
    private int silentCount;
    private String leaderAtConnect = "";
    private String avoided = "";
    private long avoidedUntilNs;

    LeaderSearch(final RemoteAgent agent, final ClusterView view, final Standbys standbys, final RemoteSettings settings) {
        this.agent = agent;
        this.view = view;
        this.standbys = standbys;
        readFrom = settings.readFrom();
        livenessNs = settings.livenessNs();
    }

    /** @return a connection, open or on its way; null while it is too early. */
    MemberConnection connect(final MemberConnection.Listener listener, final long nowNs) {
        final String target = next(nowNs);
        if (target.isEmpty()) {
            return null;
        }
        memberId = view.idOf(target);
        silentNs = 0;
        final MemberConnection standby = target.equals(view.leader()) ? standbys.take(memberId) : null;
        if (standby != null) {
            standby.listener(listener);
            return standby;
        }
        return agent.connect(target, connectFlags(), listener, nowNs);
    }

    private int connectFlags() {
        return switch (readFrom) {
            case LEADER -> 0;
            case ANY -> ClientMessage.FLAG_READER;
            case LOCAL -> ClientMessage.FLAG_READER | ClientMessage.FLAG_LOCAL;
        };
    }

    private String next(final long nowNs) {
        if (pausing && nowNs - notBeforeNs < 0) {
            return "";
        }
        pausing = false;
        final String leader = view.leader();
        if (readFrom == ReadFrom.LEADER && !leader.isEmpty() && !leader.equals(lastFailed)) {
            return leader;
        }
        final List<String> targets = view.targets();
        for (int i = 0; i < targets.size(); i++) {
            final String target = targets.get(next++ % targets.size());
            final boolean isAvoided = target.equals(avoided) && nowNs - avoidedUntilNs < 0;
            if (!target.equals(lastFailed) && !isAvoided || targets.size() == 1) {
                return target;
            }
        }
        return lastFailed;
    }

    /** Once per duty cycle while there is a connection, open or not. */
    void watch(final MemberConnection connection, final long nowNs) {
        silentNs = connection.lastHeardNs() == nowNs ? 0 : silentNs + Math.min(CYCLE_MAX_NS, nowNs - watchedNs);
        watchedNs = nowNs;
    }

    /** @return whether a reader that has queries waiting should try another member. */
    boolean isMemberSilent() {
        return readFrom != ReadFrom.LEADER && wasConnected && view.targets().size() > 1 &&
            silentNs >> Math.min(silentCount, SHIFT_MAX) > Math.max(SILENCE_MIN_NS, livenessNs / SILENCE_SHARE);
    }

    /** After {@link #isMemberSilent}. */
    void leaveSilent(final MemberConnection connection, final long nowNs) {
        silentCount++;
        avoid(connection.target(), nowNs);
        failed(connection, nowNs);
    }

    private void avoid(final String target, final long nowNs) {
        avoided = target;
        avoidedUntilNs = nowNs + AVOID_NS;
    }

    /** @return whether another member than the present one leads in a newer term. */
    boolean hasNewLeader() {
        final MemberConnection news = news();
        return news != null && news.leaderId() != memberId;
    }

    private MemberConnection news() {
        return standbys.newerLeader(wasConnected ? historyId : agent.historyId(), term);
    }

    /** After {@link #hasNewLeader}: the next connection goes to that member, at once. */
    void followNewLeader() {
        final MemberConnection news = news();
        term = news.leaderTerm();
        view.leader(news.leaderId());
        memberId = -1;
        reset();
    }

    /** The connection was refused or lost. While an election is under way, the standbys tell its result sooner than asking around would. */
    void failed(final MemberConnection connection, final long nowNs) {
        final String target = connection.target();
        if (readFrom != ReadFrom.LEADER && connection.closeReason() == CloseReason.NOT_LEADER && !leaderAtConnect.isEmpty()) {
            // The member has lost its leader, which is probably down.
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
            pause(nowNs + Math.min(PAUSE_MAX_NS, PAUSE_FIRST_NS << Math.min(rounds - 1, SHIFT_MAX)));
        }
    }

    private void pause(final long untilNs) {
        pausing = true;
        notBeforeNs = untilNs;
    }

    /** The connection is open. */
    void succeeded(final MemberConnection connection, final long nowNs) {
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
        pausing = false;
    }

    void onReply() {
        replyCount++;
        silentCount = 0;
    }

    boolean wantsStandbys(final long nowNs) {
        return readFrom == ReadFrom.LEADER && wasConnected && (replyCount >= STANDBY_REPLIES || nowNs - firstConnectedNs >= STANDBY_NS);
    }
}
