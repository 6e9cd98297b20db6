package io.cairn.engine.rpc.protocol;

import org.agrona.concurrent.UnsafeBuffer;

/**
 * One message between a client and a member, decoded: schema {@code client-messages.xml}. A connection:
 *
 * <pre>
 *   client                                 member
 *     | CONNECT (hello) ------------------&gt; |
 *     | &lt;---------------- CHALLENGE         |   only where the member has a secret
 *     | ANSWER ----------------------------&gt; |
 *     | &lt;---------------- CONNECTED (proof) |   or CLOSED with the reason and who leads
 *     | REQUESTS --------------------------&gt; |
 *     | &lt;---------------- REPLIES           |
 *     | HEARTBEAT -------------------------&gt; |   whenever there was nothing else to say for a while
 *     | &lt;---------------- HEARTBEAT         |
 *     | CLOSED ----------------------------&gt; |
 * </pre>
 *
 * With a shared secret, the messages from ANSWER on are those of {@link AuthenticatedCodec} if both ends support that. With {@link #FLAG_TLS}, a
 * TLS handshake takes the place of CHALLENGE and ANSWER.
 *
 * <p>Bodies: CONNECT, CHALLENGE and ANSWER carry what the {@code Authenticator} says; CONNECTED {@code u16 length, proof, members}; CLOSED {@code u16
 * length, reason, members}, with members as {@code id=HOST:PORT,…}; REQUESTS and REPLIES entries as of {@link RequestEntry} and {@link ReplyEntry};
 * PART bytes of such a body; ADMIN and ADMIN_REPLY bytes of the application, or to the engine {@code u8 all} and back
 * {@code u8 leads, i64 index, i64 digest}, or nothing.
 */
public final class ClientMessage {
    /** A client asks for a connection. */
    public static final int CONNECT = 1;
    /** The member asks it to prove who it is. */
    public static final int CHALLENGE = 2;
    /** It does. */
    public static final int ANSWER = 3;
    /** The connection is open. */
    public static final int CONNECTED = 4;
    /** It is not, or not any more. */
    public static final int CLOSED = 5;
    /** Requests of a client. */
    public static final int REQUESTS = 6;
    /** Replies of a member. */
    public static final int REPLIES = 7;
    /** Either side lives. */
    public static final int HEARTBEAT = 8;
    /** A request to this one member. */
    public static final int ADMIN = 9;
    /** Its answer. */
    public static final int ADMIN_REPLY = 10;
    /** A part of replies, or of an answer, that is longer than one message of the connection: only to clients that say {@link #FLAG_PARTS}. */
    public static final int PART = 11;

    /** Context of an administrative request to the application that built on the engine. */
    public static final long TO_APPLICATION = 1;
    /** Context of one to the engine itself. */
    public static final long TO_ENGINE = 2;

    /** The client wants this one member, whether it leads or not. */
    public static final int FLAG_ANY_MEMBER = 1;
    /** The client sends queries and nothing else, and takes the answers of a member that does not lead. */
    public static final int FLAG_READER = 2;
    /** The same, and takes whatever the member has applied. */
    public static final int FLAG_LOCAL = 4;
    /** The client puts together what comes in parts, so that short term buffers do for it. */
    public static final int FLAG_PARTS = 8;
    /** In CONNECTED: the member accepts queries that need not wait for the connection's earlier commands. */
    public static final int FLAG_UNORDERED_QUERIES = 16;
    /** In CONNECT: the client receives on the socket that it sends from, so replies go to the source port of its datagrams. */
    public static final int FLAG_SHARED_SOCKET = 32;
    /** The client wants to be admitted although the member does not lead, and is not redirected before its first request. */
    public static final int FLAG_STANDBY = 64;
    /** In CONNECT: a TLS handshake follows. All further messages travel inside the session, beginning with a second CONNECT with the same flags. */
    public static final int FLAG_TLS = 128;

    /** One of the types above. */
    public int type;
    /** Identity of the cluster; 0 from a client that takes any. */
    public long clusterId;
    /** Drawn by the client. */
    public long connectionId;
    /** Whom an administrative request is for: {@link #TO_APPLICATION} or {@link #TO_ENGINE}. */
    public long context;
    /** In CONNECTED, HEARTBEAT and CLOSED: the term of {@link #leaderId}; 0 from a member of an earlier release. */
    public long term;
    /** As far as the member knows; −1: none. */
    public int leaderId;
    /** Who answers. */
    public int memberId;
    /** Stream that the client listens on. */
    public int responseStream;
    /** Port that it listens on; 0 over shared memory. */
    public int responsePort;
    /** Why a connection is closed: a {@link CloseReason}. */
    public int status;
    /** Requests that the client may leave unanswered. */
    public int inFlightMax;
    /** Longest payload of a request. */
    public int requestBytesMax;
    /** In PART: the type of the whole message. */
    public int partType;
    /** In PART: the length of the whole body. */
    public int wholeLength;
    /** Some of the flags above. */
    public int flags;
    /** The body, valid while the message is. */
    public final UnsafeBuffer body = new UnsafeBuffer(0, 0);

    /**
     * Start anew.
     *
     * @param newConnection the connection it is about.
     * @return this, with everything else zero.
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
        wholeLength = 0;
        flags = 0;
        return this;
    }

    /** No type has both {@link #context} and {@link #term}, so they share a field on the wire. */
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
