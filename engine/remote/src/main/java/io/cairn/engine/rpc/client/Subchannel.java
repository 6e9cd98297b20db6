package io.cairn.engine.rpc.client;

import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.ConnectionBody;
import org.agrona.DirectBuffer;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * What one user within a client sees of a connection to a member. It is either a numbered part of a {@link SharedConnection}, or subchannel 0 of a
 * connection that it owns, and behaves the same in both cases. Owned by the client's network thread.
 */
final class Subchannel {
    private static final long OPEN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
    /** The longest request that is sent whole. */
    private static final int WHOLE_BYTES_MAX =
        FrameDescriptor.computeMaxMessageLength(TransportChannels.CLIENT_TERM_LENGTH) - ClientCodec.PREFIX_LENGTH;
    /** Parts are short, because the member keeps a buffer of a connection's longest message. */
    private static final int PART_BYTES_MAX = (32 << 10) - ClientCodec.PREFIX_LENGTH;

    private final String target;
    private final int flags;
    private final PartAssembler parts = new PartAssembler();
    private MemberConnection.Listener listener;
    private MemberConnection connection;
    /** The connection's count of timeouts when this subchannel began. */
    private int timeoutCount;
    /** Takes over an owned connection whose attempt has outlasted this subchannel. Null once it has. */
    private Consumer<MemberConnection> heir;
    /** 0 if this subchannel owns the connection. The fields up to {@link #historyId} are used only if it does not. */
    private int id;
    private boolean isRequested;
    private boolean isOpened;
    private long waitingSinceNs;
    private long historyId;
    private int closeReason;
    /** Null unless this subchannel has ended by itself. */
    private String explanation;
    /** The request that was last passed to {@link #sendRequests}, and how much of it has been sent unless that is all of it. */
    private long partialSequence;
    private int partialBytes;

    /** @param flags the flags of CONNECT or OPEN. */
    Subchannel(final String target, final int flags, final MemberConnection.Listener listener) {
        this.target = target;
        this.flags = flags;
        this.listener = listener;
    }

    /** Makes this the only user of a connection with the same flags. */
    void own(final MemberConnection exclusive, final Consumer<MemberConnection> newHeir) {
        connection = exclusive;
        timeoutCount = exclusive.timeouts().count();
        heir = newHeir;
        id = 0;
        exclusive.listener(listener);
    }

    void share(final MemberConnection shared, final int newId, final long nowNs) {
        connection = shared;
        timeoutCount = shared.timeouts().count();
        id = newId;
        waitingSinceNs = nowNs;
    }

    /** Polls an owned connection; {@link ConnectionPool} polls the shared ones. Returns the amount of work done. */
    int doWork(final long nowNs) {
        final int work = id == 0 && heir != null ? connection.doWork(nowNs) : 0;
        if (connection.timeouts().count() != timeoutCount) {
            end(CloseReason.TIMED_OUT, connection.explanation());
        } else if (id == 0 || isOpened || !connection.isResponsive()) {
            waitingSinceNs = nowNs;
        } else if (nowNs - waitingSinceNs > OPEN_TIMEOUT_NS) {
            end(CloseReason.TIMED_OUT, "member " + target + " " + RemoteAgent.NO_RESPONSE_TEXT);
        }
        return work;
    }

    /** Sends OPEN unless it has been sent. Returns the amount of work done. */
    int request() {
        if (isRequested) {
            return 0;
        }
        isRequested = connection.sendControl(ClientMessage.OPEN, id, flags);
        return isRequested ? 1 : 0;
    }

    /** Tells the member that this subchannel has ended, if it knows of it. Returns false if that must be tried again. */
    boolean withdraw() {
        return !isRequested || connection.sendControl(ClientMessage.CLOSED, id, 0);
    }

    /** Returns true if the message is complete, or was the last part and has been completed. */
    boolean assemble(final ClientMessage message) {
        if (message.type != ClientMessage.PART) {
            return true;
        }
        if (!parts.isValidPart(message)) {
            connection.fail("member " + target + " sent fragments that cannot be reassembled");
            return false;
        }
        return parts.add(message);
    }

    void onMessage(final ClientMessage message) {
        if (message.type == ClientMessage.REPLIES && isOpen()) {
            listener.onReplies(message.body);
        } else if (message.type == ClientMessage.ADMIN_REPLY && isOpen()) {
            listener.onAdminReply(message.context, message.body);
        } else if (message.type == ClientMessage.OPENED) {
            isOpened = true;
            historyId = message.clusterId;
        } else if (message.type == ClientMessage.CLOSED) {
            end(message.status, new String(ConnectionBody.prefix(message.body), StandardCharsets.UTF_8));
        }
    }

    /** Sends a message to the member. Returns false if it was not sent; retry in a later cycle unless the subchannel has closed. */
    boolean send(final int type, final long context, final DirectBuffer body, final int offset, final int length) {
        if (length > messageBytesMax()) {
            // Aeron would throw on a message this long. Oversized commands and queries are refused before they get here.
            end(CloseReason.VIOLATION, "the request to member " + target + " has " + length + " bytes, and " + messageBytesMax() +
                " is the limit of this connection: send a smaller request, or raise bufferLength");
        }
        return isOpen() && connection.send(type, id, context, body, offset, length);
    }

    /**
     * Sends a run of requests, or the next part of a long one. Call it again while the request {@link #isPartlySent}. A request has no effect
     * before its last part, so the caller may instead abandon it.
     *
     * @param sequence identifies the first request.
     * @return false if nothing was sent.
     */
    boolean sendRequests(final long sequence, final DirectBuffer body, final int offset, final int length) {
        partialBytes = sequence == partialSequence ? partialBytes : 0;
        partialSequence = sequence;
        if (length <= WHOLE_BYTES_MAX) {
            return send(ClientMessage.REQUESTS, 0, body, offset, length);
        }
        final int partBytes = Math.min(PART_BYTES_MAX, length - partialBytes);
        if (!isOpen() || !connection.sendPart(id, body, offset, length, partialBytes, partBytes)) {
            return false;
        }
        partialBytes = (partialBytes + partBytes) % length;
        return true;
    }

    boolean isPartlySent(final long sequence) {
        return sequence == partialSequence && partialBytes > 0;
    }

    private void end(final int reason, final String why) {
        if (!isClosed()) {
            closeReason = reason;
            explanation = why;
        }
    }

    /** Ends the subchannel. Its listener gets no further replies. */
    void close() {
        final boolean isTimedOut = connection.timeouts().count() != timeoutCount && !connection.isOpen() && !connection.isClosed();
        end(connection.closeReason(), connection.explanation());
        if (id == 0 && heir != null && isTimedOut) {
            heir.accept(connection);
            heir = null;
        } else if (id == 0 && heir != null) {
            connection.close();
        }
    }

    void listener(final MemberConnection.Listener value) {
        listener = value;
        if (id == 0) {
            connection.listener(value);
        }
    }

    int id() {
        return id;
    }

    boolean isShared() {
        return id != 0;
    }

    int flags() {
        return flags;
    }

    String target() {
        return target;
    }

    /** Returns true if the subchannel is for commands and queries, and not for administrative requests. */
    boolean carriesRequests() {
        return (flags & ClientMessage.FLAG_ANY_MEMBER) == 0;
    }

    boolean isOpen() {
        return explanation == null && connection.isOpen() && (id == 0 || isOpened);
    }

    boolean isClosed() {
        return explanation != null || connection.isClosed();
    }

    int closeReason() {
        return explanation == null ? connection.closeReason() : closeReason;
    }

    String explanation() {
        return explanation == null ? connection.explanation() : explanation;
    }

    /** Returns true if the {@link #explanation} names a problem to fix, and not just a timeout or a redirect. */
    boolean hasSpecificCause() {
        final int reason = closeReason();
        return connection.isPathFaulty() || reason == CloseReason.FULL || reason == CloseReason.VIOLATION || CloseReason.isFinal(reason);
    }

    /** Returns the history that the member's log indexes belonged to when the subchannel opened, or 0 if it had not joined a cluster. */
    long historyId() {
        return isOpened ? historyId : connection.historyId();
    }

    int memberId() {
        return connection.memberId();
    }

    int leaderId() {
        return connection.leaderId();
    }

    long leaderTerm() {
        return connection.leaderTerm();
    }

    /** Returns null after a timeout, because the connection's list is then no answer to this subchannel. */
    Map<Integer, String> members() {
        return connection.timeouts().count() == timeoutCount ? connection.members() : null;
    }

    long lastReceivedNs() {
        return connection.lastReceivedNs();
    }

    /** Returns the position of the connection's request stream, or 0 unless the connection is open. */
    long sentPosition() {
        return connection.isOpen() ? connection.streams().publication().position() : 0;
    }

    long consumedPosition() {
        return connection.streams().consumedPosition();
    }

    int inFlightMax() {
        return connection.inFlightMax();
    }

    int requestBytesMax() {
        return connection.requestBytesMax();
    }

    int frameBytesMax() {
        return connection.frameBytesMax();
    }

    int messageBytesMax() {
        return connection.messageBytesMax();
    }

    String recentPathFault() {
        return connection.recentPathFault();
    }

    boolean isInTlsHandshake() {
        return connection.isInTlsHandshake();
    }

    /** Returns a number that grows while a long reply arrives. */
    long partCount() {
        return id == 0 ? connection.partCount() : parts.partCount();
    }

    /** Returns true if the member accepts bulk connections. It does not over shared memory. */
    boolean supportsBulk() {
        return connection.offers(ClientMessage.FLAG_BULK_CONNECTIONS);
    }
}
