package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * One request at a time to one member, and its reply. It connects again after a pause. Owner: the thread of the client's network.
 *
 * @param <R> a decoded reply.
 */
final class AdminChannel<R> implements MemberConnection.Listener {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final RemoteAgent agent;
    private final String target;
    private final long context;
    private final Function<UnsafeBuffer, R> decoder;
    private MemberConnection connection;
    private long leftNs;
    private boolean isPaused;
    private boolean isWaiting;
    private R reply;

    /**
     * @param context which handler of the member gets the requests.
     * @param decoder must not return null, nor keep the buffer.
     */
    AdminChannel(final RemoteAgent agent, final String target, final long context, final Function<UnsafeBuffer, R> decoder) {
        this.agent = agent;
        this.target = target;
        this.context = context;
        this.decoder = decoder;
    }

    /** Connects if it is time to, and receives. A caller that then finds no reply and a {@linkplain #isClosed() closed} connection leaves it. */
    int doWork(final long nowNs) {
        if (connection == null && !(isPaused && nowNs - leftNs < PAUSE_NS)) {
            isPaused = false;
            connection = agent.connect(target, ClientMessage.FLAG_ANY_MEMBER, this, nowNs);
        }
        final int work = connection == null ? 0 : connection.doWork(nowNs);
        if (reply == null && isClosed()) {
            agent.onRefused(connection);
        }
        return work;
    }

    /** @return false if the request must be sent again later. */
    boolean send(final byte[] request) {
        isWaiting = connection.send(ClientMessage.ADMIN, context, new UnsafeBuffer(request), 0, request.length);
        return isWaiting;
    }

    /** @return null while none has arrived. */
    R takeReply() {
        final R taken = reply;
        reply = null;
        isWaiting &= taken == null;
        return taken;
    }

    /** A request was sent and its reply was not taken yet. */
    boolean isWaiting() {
        return isWaiting;
    }

    boolean canSend() {
        return isOpen() && !isWaiting;
    }

    boolean isOpen() {
        return connection != null && connection.isOpen();
    }

    boolean isClosed() {
        return connection != null && connection.isClosed();
    }

    /** Of a closed connection: connecting again would end the same way. */
    boolean isRejected() {
        return CloseReason.isFinal(connection.closeReason()) || connection.closeReason() == CloseReason.VIOLATION || isDenied();
    }

    /** Of a closed connection: the client's certificate lacks the role for the request. */
    boolean isDenied() {
        return connection.closeReason() == CloseReason.PERMISSION_DENIED;
    }

    /** @return null between two connections, and while the client has no network. */
    MemberConnection connection() {
        return connection;
    }

    /** Gives up the connection and its request; the next one is opened after a pause. */
    void leave(final long nowNs) {
        close();
        isPaused = true;
        leftNs = nowNs;
    }

    void close() {
        isWaiting = false;
        reply = null;
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }

    @Override
    public void onAdminReply(final long ofContext, final UnsafeBuffer body) {
        reply = decoder.apply(body);
    }
}
