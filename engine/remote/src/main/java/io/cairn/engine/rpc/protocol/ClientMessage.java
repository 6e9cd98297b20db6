package io.cairn.engine.rpc.protocol;

import io.cairn.engine.net.ProtocolVersion;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * One decoded message between a client and a member (schema {@code client-messages.xml}). A connection runs as follows:
 *
 * <pre>
 *   client                                 member
 *     | CONNECT (hello) ------------------&gt; |
 *     | &lt;---------------- CHALLENGE         |   only if the member has an authenticator
 *     | ANSWER ----------------------------&gt; |
 *     | &lt;---------------- CONNECTED (proof) |   or CLOSED, with the reason and the leader
 *     | REQUESTS --------------------------&gt; |
 *     | &lt;---------------- REPLIES           |
 *     | HEARTBEAT -------------------------&gt; |   whenever the connection has been idle for a while
 *     | &lt;---------------- HEARTBEAT         |
 *     | CLOSED ----------------------------&gt; |
 * </pre>
 *
 * <p>If both ends have a {@code SharedSecret}, the messages from ANSWER on use {@link AuthenticatedCodec}. With {@link #FLAG_TLS}, a TLS
 * handshake replaces CHALLENGE and ANSWER. {@link Compatibility} judges each end by its CONNECT or CONNECTED.
 *
 * <p>One connection can serve several users. Each opens a <i>subchannel</i> with OPEN, which is
 * answered by OPENED or CLOSED. A subchannel behaves like a connection that was made with the same flags: it has its own order and in-flight limit,
 * and a redirect or a denial closes it alone. Subchannel 0 is the connection itself.
 *
 * <p>The bodies are:
 * <ul>
 * <li>CONNECT, CHALLENGE and ANSWER: bytes from the {@code Authenticator}.
 * <li>CONNECTED: {@code u16 length, proof, members}, with the members as {@code id=HOST:PORT,…}.
 * <li>OPENED: {@code u16 0, members}.
 * <li>CLOSED: {@code u16 length, reason, members}.
 * <li>HEARTBEAT: empty, or {@code u16 0, members} after the member's list has changed.
 * <li>REQUESTS and REPLIES: a sequence of {@link RequestEntry} or {@link ReplyEntry}.
 * <li>PART: a piece of a longer body.
 * <li>ADMIN and ADMIN_REPLY: the application's own bytes, or a message for the engine. A digest request is {@code u8 all}, and its reply is {@code u8
 * leads, i64 index, i64 digest} or empty.
 * </ul>
 */
public final class ClientMessage {
    /** A client requests a connection. */
    public static final int CONNECT = 1;
    /** The member challenges the client to authenticate. */
    public static final int CHALLENGE = 2;
    /** The client responds to the challenge. */
    public static final int ANSWER = 3;
    /** The member has accepted the connection. */
    public static final int CONNECTED = 4;
    /** The connection is refused or closed. */
    public static final int CLOSED = 5;
    /** A batch of client requests. */
    public static final int REQUESTS = 6;
    /** A batch of replies from the member. */
    public static final int REPLIES = 7;
    /** A keep-alive message, sent by either side. */
    public static final int HEARTBEAT = 8;
    /** An administrative request, which the connected member handles itself. */
    public static final int ADMIN = 9;
    /** The reply to an administrative request. */
    public static final int ADMIN_REPLY = 10;
    /** A piece of a REQUESTS, REPLIES or ADMIN_REPLY body that is too long for one message. */
    public static final int PART = 11;
    /** The client requests a subchannel, with the flags of a CONNECT. */
    public static final int OPEN = 12;
    /** The member has accepted a subchannel. */
    public static final int OPENED = 13;

    /** The most subchannels of a connection, not counting subchannel 0. */
    public static final int SUBCHANNELS_MAX = 16;
    /** The most subchannels of a connection without {@link #FLAG_ANY_MEMBER}. Each of those takes a reply ring. */
    public static final int REQUEST_SUBCHANNELS_MAX = 2;

    /** The {@link #context} of an administrative request for the application's admin handler. */
    public static final long TO_APPLICATION = 1;
    /** The {@link #context} of an administrative request for the engine. */
    public static final long TO_ENGINE = 2;

    /** In CONNECT: the client wants this particular member, even if it is not the leader. */
    public static final int FLAG_ANY_MEMBER = 1;
    /** In CONNECT: the client sends only queries, and accepts answers from a follower. */
    public static final int FLAG_READER = 2;
    /** In CONNECT: the client sends only queries, and accepts answers from the member's applied state, which may be stale. */
    public static final int FLAG_LOCAL = 4;
    /** In CONNECT: the client receives on the socket that it sends from, so replies go to the source port of its datagrams. */
    public static final int FLAG_SHARED_SOCKET = 32;
    /** In CONNECT: the client wants a standby connection. A member that is not the leader accepts it, and redirects it only at its first request. */
    public static final int FLAG_STANDBY = 64;
    /** In CONNECT: a TLS handshake follows. All further messages travel inside the session, beginning with a second CONNECT with the same flags. */
    public static final int FLAG_TLS = 128;
    /** In CONNECTED: the member knows {@link #FLAGS_BULK}. */
    public static final int FLAG_BULK_CONNECTIONS = 2;
    /** In CONNECTED: the member accepts {@linkplain #tagged tagged} requests, and knows all flags of a {@link VersionRequest}. */
    public static final int FLAG_TAGS = 4;
    /** In CONNECT, both together: the connection is for a backup or for watches, and needs a long window. The client can do without it. */
    public static final int FLAGS_BULK = FLAG_ANY_MEMBER | FLAG_READER;
    /** In OPEN: the replies are short, so a small reply ring is enough. */
    public static final int FLAG_SHORT_REPLIES = 16;
    /** In CONNECT, both together: the connection is for one short request, so small term buffers are enough. */
    public static final int FLAGS_BRIEF = FLAG_ANY_MEMBER | FLAG_SHORT_REPLIES;

    /** The message type, from {@link #CONNECT} to {@link #OPENED}. */
    public int type;
    /** The cluster id, or 0 from a client that accepts any cluster. */
    public long clusterId;
    /** The connection id, which the client chooses at random. */
    public long connectionId;
    /** The recipient of an administrative request: {@link #TO_APPLICATION} or {@link #TO_ENGINE}. In a client's PART: its offset in the body. */
    public long context;
    /** In CONNECTED, HEARTBEAT and CLOSED: the term of {@link #leaderId}. */
    public long term;
    /** The leader as far as the member knows, or -1 if it knows none. */
    public int leaderId;
    /** The id of the member that sent this message. */
    public int memberId;
    /** The Aeron stream id on which the client receives replies. */
    public int responseStream;
    /** The UDP port on which the client receives replies; 0 over shared memory. */
    public int responsePort;
    /** In CLOSED: the {@link CloseReason}. In CONNECTED and a client's HEARTBEAT: the {@link HeartbeatInterval} that the sender asks for. */
    public int status;
    /** The maximum number of unanswered requests that the client may have. */
    public int inFlightMax;
    /** The maximum length of a request's payload, in bytes. */
    public int requestBytesMax;
    /** In PART: the type of the reassembled message. */
    public int partType;
    /** In PART: the length of the reassembled body. */
    public int totalLength;
    /** A combination of the {@code FLAG_} constants. */
    public int flags;
    /** In CONNECT and CONNECTED: the sender's {@link ProtocolVersion}. */
    public int protocolVersion;
    /** A view of the body in the receive buffer, valid only while the message is being handled. */
    public final UnsafeBuffer body = new UnsafeBuffer(0, 0);

    /** Returns a {@link #context} with a tag in its upper half. The reply repeats it, so requests that overlap may be answered in any order. */
    public static long tagged(final long context, final int tag) {
        return context | (long)tag << Integer.SIZE;
    }

    public static int tagOf(final long context) {
        return (int)(context >>> Integer.SIZE);
    }

    public static boolean isToEngine(final long context) {
        return (int)context == TO_ENGINE;
    }

    /** Returns true if the flags of a CONNECT ask for a connection that is for one short request. */
    public static boolean isBrief(final int connectFlags) {
        return (connectFlags & FLAGS_BRIEF) == FLAGS_BRIEF;
    }

    /** Returns true if the flags of a CONNECT ask for a bulk connection. */
    public static boolean isBulk(final int connectFlags) {
        return (connectFlags & FLAGS_BULK) == FLAGS_BULK;
    }

    /**
     * Prepares this object for a new message on the given connection, and returns it. Member ids become -1, a type that states a protocol version
     * gets this program's, and the other numeric fields become 0.
     */
    public ClientMessage reset(final int newType, final long newConnection) {
        type = newType;
        clusterId = 0;
        connectionId = newConnection;
        context = 0;
        term = 0;
        leaderId = -1;
        memberId = -1;
        responseStream = 0;
        responsePort = 0;
        status = 0;
        inFlightMax = 0;
        requestBytesMax = 0;
        partType = 0;
        totalLength = 0;
        flags = 0;
        protocolVersion = newType == CONNECT || newType == CONNECTED ? ProtocolVersion.CURRENT : ProtocolVersion.UNSTATED;
        return this;
    }

    /** Returns the subchannel's id, which the client chooses. It shares a field with {@link #inFlightMax}, which only CONNECTED has. */
    public int subchannel() {
        return type == CONNECTED ? 0 : inFlightMax;
    }

    public void subchannel(final int id) {
        inFlightMax = id;
    }

    /** No message type has both {@link #context} and {@link #term}, so they share a field on the wire. */
    long contextOrTerm() {
        return hasTerm() ? term : context;
    }

    void contextOrTerm(final long value) {
        context = hasTerm() ? 0 : value;
        term = hasTerm() ? value : 0;
    }

    private boolean hasTerm() {
        return type == CONNECTED || type == HEARTBEAT || type == CLOSED;
    }
}
