package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import org.agrona.DirectBuffer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A subchannel to one member that several callers share.
 * It connects when there is a caller, and disconnects after being idle for a while. Owned by the client's network thread.
 *
 * <p>On the shared connection, one full reply may be in flight. Requests for versions carry tags, so up to {@value #TAGGED_MAX} with short replies
 * overlap and are answered in any order. Other requests are answered in order.
 *
 * <p>While full replies come slowly, the channel moves to a bulk connection of its own, if the member has room for one. That has a longer window, and
 * the client's other replies do not queue behind it.
 */
final class SharedChannel {
    /** How long an unused connection stays open. This is longer than the keep-alive interval of an open iterator. */
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(15);
    /** Half of the administrative requests that a member accepts on one connection. */
    private static final int TAGGED_MAX = 16;

    /** Each purpose has its own subchannel, so that a long poll does not delay other requests. */
    enum Purpose {
        /** Long polls for the watches that are up to date. A member may push replies before the last one. */
        TAIL,
        /** Requests for the watches that are catching up. */
        CATCH_UP,
        /** Iterators and pinned stores. */
        VERSIONS,
        BACKUPS
    }

    /**
     * A user of the channel. Each turn ends with its last reply, with one call of {@link #onLost}, {@link #onStopping} or {@link #onDenied},
     * or when {@link #request} returns null.
     */
    interface Caller {
        /** Returns the request to send now that it is this caller's turn on an open connection, or null to skip the turn. */
        byte[] request(Subchannel connection, long nowNs);

        /** Returns how long to wait for the reply, or for its next part. */
        long replyTimeoutNs();

        /** Returns true if this caller could have more than one ordinary reply in flight. */
        boolean gainsFromBulk();

        /** Returns an object that is the same for the callers whose requests the member answers in order, so that they may overlap. */
        default Object pipeline() {
            return this;
        }

        /** Returns the probable length of the reply. It counts against the window only if the request has a tag. */
        default int expectedReplyBytes() {
            return BulkPace.UNIT_BYTES;
        }

        /** Returns false while the next reply must wait. */
        default boolean isReady() {
            return true;
        }

        void onReply(DirectBuffer reply, long nowNs);

        /** Called if the connection fails or times out. {@code isRejected} is true if the same request would fail again. */
        void onLost(String reason, boolean isRejected, long nowNs);

        /** Called instead of {@link #onLost} if the member has said that it stops. */
        default void onStopping(final String reason, final long nowNs) {
            onLost(reason, false, nowNs);
        }

        /** Called instead of {@link #onLost} if the client's certificate lacks the role, in which case every member would deny the request. */
        default void onDenied(final String reason, final long nowNs) {
            onLost(reason, true, nowNs);
        }
    }

    private record Turn(Caller caller, long startNs, int tag, int replyBytes) {
    }

    private final ClusterSurvey survey;
    private final String target;
    private final Purpose purpose;
    private final AdminChannel shared;
    private final AdminChannel bulk;
    private final BulkPace pace = new BulkPace();
    private final Deque<Caller> waiting = new ArrayDeque<>();
    private final Deque<Turn> inFlight = new ArrayDeque<>();

    /** One of {@link #shared} and {@link #bulk}. It changes only while nothing is in flight. */
    private AdminChannel channel;
    private long partCount;
    private int lastTag;
    /** The latest caller's request, until the connection has accepted it. */
    private byte[] unsent;
    private boolean wasOpen;
    private long lastUsedNs;

    SharedChannel(final RemoteAgent agent, final String target, final Purpose purpose) {
        survey = agent.survey();
        this.target = target;
        this.purpose = purpose;
        final Predicate<DirectBuffer> isInterim = reply -> purpose == Purpose.TAIL && ChangesReply.isPushed(reply);
        shared = new AdminChannel(agent, target, ClientMessage.TO_ENGINE, ClientMessage.FLAG_ANY_MEMBER, true, isInterim);
        bulk = new AdminChannel(agent, target, ClientMessage.TO_ENGINE, ClientMessage.FLAGS_BULK, false, isInterim);
        channel = shared;
    }

    boolean isFor(final String member, final Purpose use) {
        return purpose == use && target.equals(member);
    }

    void enqueue(final Caller caller, final long nowNs) {
        waiting.add(caller);
        lastUsedNs = inFlight.isEmpty() ? nowNs : lastUsedNs;
    }

    int doWork(final long nowNs) {
        if (channel.connection() == null && waiting.isEmpty()) {
            return 0;
        }
        try {
            return exchange(nowNs);
        } catch (final RuntimeException ex) {
            // An invalid target must not stop the network thread, which serves all other requests too.
            onConnectionLost("member " + target + " cannot be reached: " + ex.getMessage(), true, nowNs);
            return 1;
        }
    }

    private int exchange(final long nowNs) {
        int work = channel.doWork(nowNs);
        wasOpen |= channel.isOpen();
        while (channel.hasReply() && turnOf(channel.replyTag()).caller.isReady()) {
            onReply(turnOf(channel.replyTag()), channel.takeReply(), nowNs);
            work++;
        }
        if (channel.isClosed()) {
            onClosed(nowNs);
            return work + 1;
        }
        if (!inFlight.isEmpty() && isOverdue(nowNs)) {
            onConnectionLost("member " + target + " is too slow", false, nowNs);
            return work + 1;
        }
        work += chooseConnection(nowNs) + flush();
        for (int i = waiting.size(); i > 0 && channel.isOpen() && maySend(waiting.element()); i--) {
            beginTurn(waiting.remove(), nowNs);
            work += 1 + flush();
        }
        return work;
    }

    private Turn turnOf(final int tag) {
        for (final Turn turn : inFlight) {
            if (turn.tag == tag) {
                return turn;
            }
        }
        throw new IllegalStateException("it has answered a request that was not sent");
    }

    private void onReply(final Turn turn, final DirectBuffer reply, final long nowNs) {
        lastUsedNs = nowNs;
        if (!channel.isInterim(reply)) {
            inFlight.remove(turn);
        }
        if (turn.caller.gainsFromBulk()) {
            pace.onReply(reply.capacity(), nowNs - turn.startNs, nowNs);
        }
        turn.caller.onReply(reply, nowNs);
    }

    private void onClosed(final long nowNs) {
        final String reason = channel.connection().explanation();
        while (!inFlight.isEmpty() && channel.isDenied()) {
            finishRequest(nowNs).onDenied(reason, nowNs);
        }
        while (!inFlight.isEmpty() && channel.connection().closeReason() == CloseReason.STOPPING) {
            finishRequest(nowNs).onStopping(reason, nowNs);
        }
        onConnectionLost(reason, channel.isRejected(), nowNs);
    }

    private boolean isOverdue(final long nowNs) {
        if (partCount != channel.connection().partCount()) {
            partCount = channel.connection().partCount();
            lastUsedNs = nowNs;
        }
        return nowNs - lastUsedNs > inFlight.element().caller.replyTimeoutNs();
    }

    /** Requests continue on the shared connection until the bulk connection is open. */
    private int chooseConnection(final long nowNs) {
        if (channel == bulk) {
            return inFlight.isEmpty() && pace.isIdle(nowNs) ? moveTo(shared) : 0;
        }
        final boolean isWanted = pace.wantsConnection(nowNs) && shared.isOpen() && shared.connection().supportsBulk();
        final int work = isWanted || bulk.connection() != null ? bulk.doWork(nowNs) : 0;
        if (bulk.isClosed()) {
            bulk.close();
            pace.onRefused(nowNs);
        }
        return bulk.isOpen() && inFlight.isEmpty() ? moveTo(bulk) : work;
    }

    private int moveTo(final AdminChannel next) {
        channel.close();
        channel = next;
        wasOpen = next.isOpen();
        return 1;
    }

    /** Returns how many bytes of replies may be in flight. */
    int windowBytes() {
        return (channel == bulk ? pace.units() : 1) * BulkPace.UNIT_BYTES;
    }

    private boolean maySend(final Caller next) {
        if (inFlight.isEmpty()) {
            return true;
        }
        int replyBytes = 0;
        for (final Turn turn : inFlight) {
            replyBytes += turn.replyBytes;
        }
        return unsent == null && replyBytes < windowBytes() && (usesTags() || inFlight.getLast().caller.pipeline() == next.pipeline());
    }

    private boolean usesTags() {
        return purpose == Purpose.VERSIONS;
    }

    private void beginTurn(final Caller caller, final long nowNs) {
        lastUsedNs = nowNs;
        inFlight.add(usesTags() ?
            new Turn(caller, nowNs, ++lastTag, Math.max(BulkPace.UNIT_BYTES / TAGGED_MAX, caller.expectedReplyBytes())) :
            new Turn(caller, nowNs, 0, BulkPace.UNIT_BYTES));
        unsent = caller.request(channel.connection(), nowNs);
        if (unsent == null) {
            inFlight.removeLast();
        }
        if (inFlight.isEmpty() && isOutdated(channel.connection(), nowNs)) {
            disconnect(nowNs);
        }
    }

    private void disconnect(final long nowNs) {
        bulk.close();
        shared.disconnect(nowNs);
        channel = shared;
        unsent = null;
        wasOpen = false;
    }

    /** Sends the current request unless it has been sent. Returns the amount of work done. */
    int flush() {
        if (unsent == null || !channel.send(unsent, inFlight.getLast().tag)) {
            return 0;
        }
        unsent = null;
        return 1;
    }

    /**
     * Returns true if the connection should be replaced. Only a new connection reveals that the member has since joined a cluster, or triggers
     * another survey if it belongs to a different one.
     */
    private boolean isOutdated(final Subchannel connection, final long nowNs) {
        return connection.historyId() == 0 || !survey.isOwnCluster(connection) && !survey.isPending(nowNs);
    }

    private Caller finishRequest(final long nowNs) {
        lastUsedNs = nowNs;
        return inFlight.remove().caller;
    }

    /**
     * Drops the connection and fails the requests in flight. If the connection had opened, they may have been the cause, so the waiting callers
     * get a new connection. Otherwise they fail too.
     */
    void onConnectionLost(final String reason, final boolean isRejected, final long nowNs) {
        final int failedCount = wasOpen ? 0 : waiting.size();
        disconnect(nowNs);
        while (!inFlight.isEmpty()) {
            finishRequest(nowNs).onLost(reason, isRejected, nowNs);
        }
        for (int i = 0; i < failedCount; i++) {
            waiting.remove().onLost(reason, isRejected, nowNs);
        }
    }

    boolean isIdle(final long nowNs) {
        return inFlight.isEmpty() && waiting.isEmpty() && nowNs - lastUsedNs > IDLE_NS;
    }

    void close() {
        shared.close();
        bulk.close();
    }
}
