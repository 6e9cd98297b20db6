package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * A subchannel to one member that several callers share, one request at a time. It needs no correlation ids in replies, so it works with members of
 * every release. It connects when there is a caller, and disconnects after being idle for a while. Owned by the client's network thread.
 */
final class SharedChannel {
    /** How long an unused connection stays open. This is longer than the keep-alive interval of an open iterator. */
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(15);

    /** Each purpose has its own subchannel, so that a long poll does not delay other requests. */
    enum Purpose {
        /** Long polls for the watches that are up to date. */
        TAIL,
        /** Requests for the watches that are catching up. */
        CATCH_UP,
        /** Iterators and backups. */
        VERSIONS
    }

    /**
     * A user of the channel. Each turn ends with one call of {@link #onReply}, {@link #onLost} or {@link #onDenied}, or when {@link #request} returns
     * null.
     */
    interface Caller {
        /** Returns the request to send now that it is this caller's turn on an open connection, or null to skip the turn. */
        byte[] request(Subchannel connection, long nowNs);

        long replyTimeoutNs();

        void onReply(DirectBuffer reply, long nowNs);

        /** Called if the connection fails or times out. {@code isRejected} is true if the same request would fail again. */
        void onLost(String reason, boolean isRejected, long nowNs);

        /** Called instead of {@link #onLost} if the client's certificate lacks the role, in which case every member would deny the request. */
        default void onDenied(final String reason, final long nowNs) {
            onLost(reason, true, nowNs);
        }
    }

    private final ClusterSurvey survey;
    private final String target;
    private final Purpose purpose;
    private final AdminChannel channel;
    private final Deque<Caller> waiting = new ArrayDeque<>();
    private Caller current;
    /** The current caller's request, until the connection has accepted it. */
    private byte[] unsent;
    private boolean wasOpen;
    private long lastUsedNs;

    SharedChannel(final RemoteAgent agent, final String target, final Purpose purpose) {
        survey = agent.survey();
        this.target = target;
        this.purpose = purpose;
        channel = new AdminChannel(agent, target, ClientMessage.TO_ENGINE, true);
    }

    boolean isFor(final String member, final Purpose use) {
        return purpose == use && target.equals(member);
    }

    void enqueue(final Caller caller, final long nowNs) {
        waiting.add(caller);
        lastUsedNs = current == null ? nowNs : lastUsedNs;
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
        final byte[] reply = channel.takeReply();
        if (reply != null && current != null) {
            finishRequest(nowNs).onReply(new UnsafeBuffer(reply), nowNs);
        }
        if (channel.isClosed()) {
            if (channel.isDenied() && current != null) {
                finishRequest(nowNs).onDenied(channel.connection().explanation(), nowNs);
            }
            onConnectionLost(channel.connection().explanation(), channel.isRejected(), nowNs);
            return work + 1;
        }
        if (current != null && nowNs - lastUsedNs > current.replyTimeoutNs()) {
            onConnectionLost("member " + target + " is too slow", false, nowNs);
            return work + 1;
        }
        if (current == null && channel.isOpen() && !waiting.isEmpty()) {
            current = waiting.remove();
            lastUsedNs = nowNs;
            unsent = current.request(channel.connection(), nowNs);
            current = unsent == null ? null : current;
            work++;
            if (current == null && isOutdated(channel.connection(), nowNs)) {
                channel.disconnect(nowNs);
                wasOpen = false;
            }
        }
        return work + flush();
    }

    /** Sends the current request unless it has been sent. Returns the amount of work done. */
    int flush() {
        if (unsent == null || !channel.send(unsent)) {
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
        final Caller caller = current;
        current = null;
        unsent = null;
        lastUsedNs = nowNs;
        return caller;
    }

    /**
     * Drops the connection and fails the current request. If the connection had opened, that request may have been the cause, so the waiting callers
     * get a new connection. Otherwise they fail too.
     */
    void onConnectionLost(final String reason, final boolean isRejected, final long nowNs) {
        channel.disconnect(nowNs);
        final int failedCount = wasOpen ? 0 : waiting.size();
        wasOpen = false;
        if (current != null) {
            finishRequest(nowNs).onLost(reason, isRejected, nowNs);
        }
        for (int i = 0; i < failedCount; i++) {
            waiting.remove().onLost(reason, isRejected, nowNs);
        }
    }

    boolean isIdle(final long nowNs) {
        return current == null && waiting.isEmpty() && nowNs - lastUsedNs > IDLE_NS;
    }

    void close() {
        channel.close();
    }
}
