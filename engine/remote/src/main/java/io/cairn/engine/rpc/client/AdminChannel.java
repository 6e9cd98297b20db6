package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Sends administrative requests to one member, and receives their replies. After a connection is dropped, it reconnects following a
 * pause. Owned by the client's network thread.
 */
final class AdminChannel implements MemberConnection.Listener {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final RemoteAgent agent;
    private final String target;
    private final long context;
    private final int flags;
    private final boolean isShared;
    /** Tells the replies after which the same request gets another. */
    private final Predicate<DirectBuffer> isInterim;
    private final Queue<Reply> replies = new ArrayDeque<>();
    private Subchannel connection;
    private long disconnectedNs;
    private boolean isPaused;
    /** The requests whose last reply has not arrived. */
    private int openCount;

    private record Reply(int tag, UnsafeBuffer body) {
    }

    /**
     * @param context selects the member's handler: the engine's or the application's.
     * @param isShared false for a connection of its own, on which no request waits behind commands that the member cannot take yet.
     */
    AdminChannel(final RemoteAgent agent, final String target, final long context, final int flags, final boolean isShared) {
        this(agent, target, context, flags, isShared, reply -> false);
    }

    AdminChannel(
        final RemoteAgent agent, final String target, final long context, final int flags, final boolean isShared,
        final Predicate<DirectBuffer> isInterim) {
        this.isInterim = isInterim;
        this.flags = flags;
        this.isShared = isShared;
        this.agent = agent;
        this.target = target;
        this.context = context;
    }

    /**
     * Connects if necessary, and polls for a reply. If there is no reply and the connection {@linkplain #isClosed() is closed}, the caller must drop
     * it.
     */
    int doWork(final long nowNs) {
        if (connection == null && !(isPaused && nowNs - disconnectedNs < PAUSE_NS)) {
            isPaused = false;
            connection = agent.connect(target, flags, isShared, this, nowNs);
        }
        final int work = connection == null ? 0 : connection.doWork(nowNs);
        if (replies.isEmpty() && isClosed()) {
            agent.onRefused(connection);
        }
        return work;
    }

    /**
     * Tries to send a request. Returns false if it must be sent again later.
     *
     * @param tag what the reply repeats, or 0 for a request that is answered in order.
     */
    boolean send(final byte[] request, final int tag) {
        final boolean isSent = connection.send(ClientMessage.ADMIN, ClientMessage.tagged(context, tag), new UnsafeBuffer(request), 0, request.length);
        openCount += isSent ? 1 : 0;
        return isSent;
    }

    /** Removes and returns the oldest reply, which wraps an array of its own, or null if none has arrived. */
    UnsafeBuffer takeReply() {
        return hasReply() ? replies.remove().body : null;
    }

    /** Returns the tag of the oldest reply, which must exist. */
    int replyTag() {
        return replies.element().tag;
    }

    boolean hasReply() {
        return !replies.isEmpty();
    }

    boolean isInterim(final DirectBuffer reply) {
        return isInterim.test(reply);
    }

    /** Returns true if a request has been sent and its reply has not been taken yet. */
    boolean isWaiting() {
        return openCount > 0 || hasReply();
    }

    boolean canSend() {
        return isOpen() && !isWaiting();
    }

    boolean isOpen() {
        return connection != null && connection.isOpen();
    }

    boolean isClosed() {
        return connection != null && connection.isClosed();
    }

    /** Returns true if the closed connection was rejected for a reason that reconnecting would not fix. */
    boolean isRejected() {
        return CloseReason.isFinal(connection.closeReason()) || connection.closeReason() == CloseReason.VIOLATION || isDenied();
    }

    /** Returns true if the connection was closed because the client's certificate lacks the role for the request. */
    boolean isDenied() {
        return connection.closeReason() == CloseReason.PERMISSION_DENIED;
    }

    /** Returns the current connection, or null between connections and while the client has no network. */
    Subchannel connection() {
        return connection;
    }

    /** Drops the connection and its request. The next connection is opened after a pause. */
    void disconnect(final long nowNs) {
        close();
        isPaused = true;
        disconnectedNs = nowNs;
    }

    void close() {
        openCount = 0;
        replies.clear();
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }

    @Override
    public void onAdminReply(final long ofContext, final UnsafeBuffer body) {
        if (openCount > 0) {
            replies.add(new Reply(ClientMessage.tagOf(ofContext), new UnsafeBuffer(AdminFrames.copy(body, body.capacity()))));
            openCount -= isInterim(body) ? 0 : 1;
        }
    }
}
