package io.cairn.engine.rpc.server;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.net.tls.TlsSession;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.ConnectionBody;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The life cycle of one remote client's connection, on the member's side. Owned by the Sequencer thread.
 *
 * <pre>
 *   AWAITING_PUBLICATION ─► CHALLENGING ─► CHALLENGED ─► ADMITTED ─► CONNECTING ─► OPEN ─► CLOSING ─► GONE
 *            └─────────────── without a secret ────────────┘
 * </pre>
 *
 * <p>A client with TLS is {@code CHALLENGED} during the TLS handshake, until its first encrypted message arrives.
 *
 * <p>No method blocks. A message that is back pressured is retried in a later cycle, and a client that does not read for too long is disconnected.
 * Pending replies are bounded by the in-flight limit that the client is given when it connects.
 */
final class ClientConnection {
    enum State {
        AWAITING_PUBLICATION, CHALLENGING, CHALLENGED, ADMITTED, CONNECTING, OPEN, CLOSING, GONE
    }

    private static final long HANDSHAKE_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long CLOSING_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long REDIRECTING_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long HEARTBEAT_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int ADMIN_MAX = 16;
    private static final int TEXT_BYTES_MAX = 512;
    private static final DirectBuffer NO_BODY = new UnsafeBuffer(0, 0);
    private static final String NOT_IN_CLUSTER = " is not in the cluster, so its data is out of date: read from another member";
    private static final String WRONG_SECRET = "the secret of the client is not the secret of the cluster";

    private final GatewaySettings settings;
    private final ConnectRequest request;
    private final ClientHandshake handshake;
    /** Null if the client does not use TLS. */
    private final ClientTls tls;
    private final ReplyPublisher publisher;
    private final ReplyRingAllocator allocator;
    private final Deque<AdminExchange> adminAnswers = new ArrayDeque<>();
    private final long startNs;
    private State state = State.AWAITING_PUBLICATION;
    private CompletableFuture<ReplyBatcher> allocation;
    /** Null until the reply ring is allocated, and always null on an administrative connection. */
    private ReplyBatcher replies;
    private int adminInFlight;
    private boolean isStandby;
    private boolean isRedirecting;
    private int sentLeaderId;
    private long sentTerm;
    private ClusterConfiguration sentConfiguration;
    private String identity;
    private int closeReason;
    private String explanation = "";
    private boolean isClosedSent;
    /** When the connection started redirecting or closing. */
    private long closingSinceNs;
    private long lastReceivedNs;
    /** For a partly processed message that will be redelivered: its position in the stream, and how many bytes were processed. */
    private long resumePosition = -1;
    private int resumeOffset;

    ClientConnection(
        final GatewaySettings settings,
        final ConnectRequest request,
        final ClientHandshake handshake,
        final ClientTls tls,
        final ReplyPublisher publisher,
        final ReplyRingAllocator allocator,
        final long nowNs) {
        this.settings = settings;
        this.request = request;
        this.handshake = handshake;
        this.tls = tls;
        this.publisher = publisher;
        this.allocator = allocator;
        isStandby = request.has(ClientMessage.FLAG_STANDBY);
        startNs = nowNs;
        lastReceivedNs = nowNs;
    }

    Image image() {
        return request.image();
    }

    String address() {
        return request.host();
    }

    /**
     * Returns an id that all connections of one client have in common: their shared socket's address. Over shared memory, each connection counts as a
     * separate client.
     */
    String source() {
        return settings.isSharedMemory() ? Long.toHexString(request.connectionId()) : request.image().sourceIdentity();
    }

    /** Returns true if the connection carries watches, iterators or administrative requests instead of commands. */
    boolean isAuxiliary() {
        return request.has(ClientMessage.FLAG_ANY_MEMBER);
    }

    long ageNs(final long nowNs) {
        return nowNs - startNs;
    }

    long connectionId() {
        return request.connectionId();
    }

    State state() {
        return state;
    }

    boolean isAuthenticated() {
        return !isUnauthenticated() && state != State.GONE;
    }

    /** Returns true if the client has yet to authenticate. If no authentication is required, that ends once its reply stream connects. */
    boolean isUnauthenticated() {
        return handshake.isRequired() ? !handshake.isComplete() : state == State.AWAITING_PUBLICATION;
    }

    /**
     * Returns true if the connection counts towards the member's connection limits. An unauthenticated connection does not. Nor does a TLS connection
     * that is being closed with an error: otherwise the retries of a refused client could keep out a client with another role or identity.
     */
    boolean countsTowardsLimits() {
        final boolean isTrusted = !handshake.isRequired() || handshake.isComplete();
        return isTrusted && (tls == null || closeReason == CloseReason.GOODBYE);
    }

    /** Returns the subject of the client's certificate, or null unless TLS has authenticated the client. */
    String identity() {
        return identity;
    }

    boolean acceptsRequests() {
        return state == State.OPEN && replies != null;
    }

    boolean isAdministrative() {
        return state == State.OPEN && request.has(ClientMessage.FLAG_ANY_MEMBER);
    }

    /** Returns true if the client may send only queries. */
    boolean isReader() {
        return request.has(ClientMessage.FLAG_READER | ClientMessage.FLAG_LOCAL);
    }

    /** Returns true if the client reads this member's applied state, which may be stale. */
    boolean isLocal() {
        return request.has(ClientMessage.FLAG_LOCAL);
    }

    /** Returns true if every further message from the client must have a MAC. */
    boolean expectsMac() {
        return handshake.usesMac() && handshake.challenge() != null;
    }

    /**
     * Verifies and decodes a message on a connection that {@link #expectsMac}. A message that fails closes the connection, because it has displaced a
     * real message in the stream.
     *
     * @return false if verification failed.
     */
    boolean receiveAuthenticated(
        final DirectBuffer buffer, final int offset, final int length, final long position, final ClientMessage message, final long nowNs) {
        if (handshake.codec() == null) {
            if (state != State.CHALLENGED || !handshake.selectKey(buffer, offset, length)) {
                refuseSecret(nowNs);
                return false;
            }
        } else if (position != resumePosition && !handshake.codec().verify(buffer, offset, length)) {
            close(CloseReason.VIOLATION, "a message to member " + settings.memberId() + " failed authentication: it was changed on the way", nowNs);
            return false;
        }
        handshake.codec().decode(buffer, offset, length, message);
        return true;
    }

    /** Returns the TLS session, or null if the client does not use TLS. */
    TlsSession tlsSession() {
        return tls == null ? null : tls.session();
    }

    /** Returns false if the client's certificate lacks the role for the operation. A client without TLS may do everything. */
    boolean permits(final Operation operation) {
        return tls == null || tls.permits(operation);
    }

    /**
     * Checks the client's role for an administrative request. Such a request has no status code for a denial, so a denial closes the connection and
     * returns false.
     */
    boolean permitsAdmin(final ClientMessage message, final long nowNs) {
        final Operation operation = tls == null ? null : Operation.ofAdmin(message.context, message.body);
        if (operation == null || tls.permits(operation)) {
            return true;
        }
        close(CloseReason.PERMISSION_DENIED, tls.denial(operation), nowNs);
        return false;
    }

    /**
     * Handles the first message inside the TLS session. It repeats the connect flags, because an attacker on the path could have changed them in the
     * clear-text CONNECT.
     */
    void onEncryptedConnect(final int flags, final long nowNs) {
        handshake.onTlsOpened();
        identity = tls.session().peerSubject();
        publisher.encrypt(tls.session());
        state = State.ADMITTED;
        if (flags != request.flags()) {
            close(CloseReason.VIOLATION, "a message to member " + settings.memberId() + " was changed on the way", nowNs);
        }
    }

    int clientId() {
        return replies.channel().id();
    }

    int inFlight() {
        return replies.inFlight();
    }

    void onRequestAccepted() {
        replies.onRequestAccepted();
        isStandby = false;
    }

    void onReceived(final long nowNs) {
        lastReceivedNs = nowNs;
    }

    /** Starts redirecting the client. Once a request is refused with NOT_LEADER, all later ones are too, so that none can overtake an earlier one. */
    void redirect(final long nowNs) {
        if (!isRedirecting) {
            isRedirecting = true;
            closingSinceNs = nowNs;
        }
    }

    boolean isRedirecting() {
        return isRedirecting;
    }

    /** Returns how many bytes of the message at this position were processed in an earlier delivery. */
    int resumeAt(final long position) {
        return resumePosition == position ? resumeOffset : 0;
    }

    void resumeFrom(final long position, final int offset) {
        resumePosition = position;
        resumeOffset = offset;
    }

    /** Starts closing the connection. The reason is sent as soon as the client can be reached. */
    void close(final int reason, final String why, final long nowNs) {
        if (state != State.CLOSING && state != State.GONE) {
            closeReason = reason;
            explanation = why;
            if (state != State.AWAITING_PUBLICATION) {
                state = State.CLOSING;
                closingSinceNs = nowNs;
            }
        }
    }

    /** Checks the client's answer to the challenge, and admits the client or closes the connection. Valid only in state {@code CHALLENGED}. */
    void onAnswer(final DirectBuffer answer, final long nowNs) {
        handshake.onAnswer(answer);
        if (handshake.isComplete()) {
            publisher.authenticate(handshake.codec());
            state = State.ADMITTED;
        } else {
            refuseSecret(nowNs);
        }
    }

    private void refuseSecret(final long nowNs) {
        if (state != State.CLOSING) {
            settings.tls().refusals().refuse("the client at " + address() + " has another secret than the cluster: give it the cluster's");
        }
        close(CloseReason.NOT_AUTHENTICATED, WRONG_SECRET, nowNs);
    }

    /** Registers an administrative request. Returns null if the client already has too many outstanding. */
    AdminExchange newExchange(final long context, final Queue<AdminExchange> answered) {
        if (adminInFlight >= ADMIN_MAX) {
            return null;
        }
        adminInFlight++;
        return new AdminExchange(this, context, answered);
    }

    void onAdminAnswered(final AdminExchange exchange) {
        adminAnswers.add(exchange);
    }

    /** Enforces timeouts and advances the connection's state. Returns the amount of work done. */
    int doWork(final RequestSource.Sink sink, final boolean stopping, final long nowNs) {
        final boolean isHandshakeOverdue = state.compareTo(State.OPEN) < 0 && nowNs - startNs > HANDSHAKE_NS;
        final boolean isTimedOut = nowNs - lastReceivedNs > settings.timeoutNs() || isHandshakeOverdue;
        if (request.image().isClosed() || publisher.isBroken() || isTimedOut) {
            disconnect();
            return 1;
        }
        if (tls != null && tls.session().failure() != null && state != State.AWAITING_PUBLICATION && state != State.GONE) {
            tls.report(publisher);
            disconnect();
            return 1;
        }
        final int flushed = tls == null ? 0 : tls.flush(publisher);
        return flushed + switch (state) {
            case AWAITING_PUBLICATION -> awaitPublication(nowNs);
            case CHALLENGING -> challenge(nowNs);
            case ADMITTED -> admit(sink, nowNs);
            case CONNECTING -> connect(sink, nowNs);
            case OPEN -> serve(sink, stopping, nowNs);
            case CLOSING -> sendClosed(sink, nowNs);
            default -> 0;
        };
    }

    private int awaitPublication(final long nowNs) {
        publisher.poll();
        if (!publisher.isConnected()) {
            return 0;
        }
        if (closeReason != CloseReason.GOODBYE) {
            state = State.CLOSING;
            closingSinceNs = nowNs;
        } else if (tls != null) {
            state = State.CHALLENGED;
        } else if (handshake.isRequired()) {
            handshake.generateChallenge();
            state = State.CHALLENGING;
        } else {
            state = State.ADMITTED;
        }
        return 1;
    }

    private int challenge(final long nowNs) {
        publisher.begin(ClientMessage.CHALLENGE);
        if (!send(handshake.challenge(), nowNs)) {
            return 0;
        }
        state = State.CHALLENGED;
        return 1;
    }

    private int admit(final RequestSource.Sink sink, final long nowNs) {
        final boolean isAnyMember = request.has(ClientMessage.FLAG_ANY_MEMBER);
        if (!isAnyMember && !sink.acceptsCommands() && (isReader() ? !isLocal() && sink.leaderId() < 0 : !isStandby)) {
            close(CloseReason.NOT_LEADER, "member " + settings.memberId() + (isReader() ? " knows no leader" : " does not lead"), nowNs);
            return 1;
        }
        if (!isAnyMember && isLocal() && sink.isRemoved()) {
            close(CloseReason.NOT_LEADER, "member " + settings.memberId() + NOT_IN_CLUSTER, nowNs);
            return 1;
        }
        publisher.open(ReplyPublisher.Purpose.REPLIES);
        publisher.poll();
        if (!publisher.isConnected()) {
            return 0;
        }
        if (isAnyMember) {
            state = State.CONNECTING;
        } else if (allocation == null) {
            allocation = allocator.allocate(publisher);
        } else if (!allocation.isDone()) {
            return 0;
        } else if (allocation.isCompletedExceptionally()) {
            close(CloseReason.FULL, allocation.handle((batcher, failure) -> explain(failure.getCause())).join(), nowNs);
        } else {
            replies = allocation.join();
            state = State.CONNECTING;
        }
        return 1;
    }

    private String explain(final Throwable failure) {
        return failure instanceof EngineException ? "all clients of this member are in use: close one first" :
            "member " + settings.memberId() + " has no memory for one more client (" + failure +
                "): close one, or give the member more, or smaller reply rings (reply.ring.size)";
    }

    private int connect(final RequestSource.Sink sink, final long nowNs) {
        final ClientMessage connected = publisher.begin(ClientMessage.CONNECTED);
        connected.flags = ClientMessage.FLAG_UNORDERED_QUERIES;
        // Advertise slightly less than the enforced limit, to leave room for the client's session keep-alives.
        connected.inFlightMax = Math.max(1, settings.inFlightMax() - 2);
        connected.requestBytesMax = settings.requestBytesMax();
        if (!sendWithMembers(connected, handshake.proof(), sink, nowNs)) {
            return 0;
        }
        state = State.OPEN;
        return 1;
    }

    private int serve(final RequestSource.Sink sink, final boolean stopping, final long nowNs) {
        int work = sendAdminAnswers(nowNs) + sendReplies(nowNs);
        if (replies != null && (isReader() ? isLocal() && sink.isRemoved() : !isStandby && !sink.acceptsCommands())) {
            redirect(nowNs);
        }
        if (publisher.blockedNs(nowNs) > settings.timeoutNs() / 2) {
            disconnect();
            return 1;
        }
        final boolean isFlushed = replies == null || !replies.hasUnsentReplies();
        final boolean isQuiet = isFlushed && (replies == null || replies.inFlight() == 0);
        final boolean isDrained = isQuiet || isFlushed && nowNs - closingSinceNs > REDIRECTING_NS;
        if (stopping && isQuiet && adminAnswers.isEmpty()) {
            close(CloseReason.STOPPING, "member " + settings.memberId() + " stops", nowNs);
        } else if (isRedirecting && isDrained) {
            final String why = isLocal() ? NOT_IN_CLUSTER : isReader() ? " knows no leader any more" : " does not lead any more";
            close(CloseReason.NOT_LEADER, "member " + settings.memberId() + why, nowNs);
        } else if (sentConfiguration != sink.configuration() && publisher.blockedNs(nowNs) == 0) {
            work += sendWithMembers(publisher.begin(ClientMessage.HEARTBEAT), new byte[0], sink, nowNs) ? 1 : 0;
        } else if (nowNs - publisher.lastSentNs() > HEARTBEAT_NS || sentLeaderId != leaderId(sink) || sentTerm != sink.term()) {
            work += sendWithLeader(publisher.begin(ClientMessage.HEARTBEAT), NO_BODY, sink, nowNs) ? 1 : 0;
        }
        return work;
    }

    /** Sends pending replies, and returns the amount of work done. */
    int sendReplies(final long nowNs) {
        if (!acceptsRequests()) {
            return 0;
        }
        final int work = replies.sendReplies(nowNs);
        if (replies.hasSeenNotLeader()) {
            redirect(nowNs);
        }
        return work;
    }

    private int sendAdminAnswers(final long nowNs) {
        int work = 0;
        while (!adminAnswers.isEmpty()) {
            final AdminExchange exchange = adminAnswers.peek();
            if (exchange.answer().length > publisher.bodyBytesMax()) {
                close(CloseReason.VIOLATION, "the answer has " + exchange.answer().length + " bytes, and " + publisher.bodyBytesMax() +
                    " is the limit of a connection to member " + settings.memberId() + ": ask for less, or raise cluster.log.term", nowNs);
                break;
            }
            publisher.begin(ClientMessage.ADMIN_REPLY).context = exchange.context();
            if (!send(exchange.answer(), nowNs)) {
                break;
            }
            adminAnswers.poll();
            adminInFlight--;
            work++;
        }
        return work;
    }

    private int sendClosed(final RequestSource.Sink sink, final long nowNs) {
        final String text = explanation.length() > TEXT_BYTES_MAX ? explanation.substring(0, TEXT_BYTES_MAX) : explanation;
        final ClientMessage closed = publisher.begin(ClientMessage.CLOSED);
        closed.status = closeReason;
        // Send the member list only to an authenticated client.
        final boolean mayKnow = !handshake.isRequired() || handshake.isComplete();
        final byte[] body = ConnectionBody.encode(text.getBytes(StandardCharsets.UTF_8), mayKnow ? sink.configuration() : null);
        isClosedSent = isClosedSent || sendWithLeader(closed, new UnsafeBuffer(body), sink, nowNs);
        final boolean isFlushed = isClosedSent && (tls == null || !handshake.isComplete() || tls.session().isFlushed());
        if (isFlushed || nowNs - closingSinceNs > CLOSING_NS) {
            disconnect();
            return 1;
        }
        return 0;
    }

    private boolean sendWithMembers(final ClientMessage message, final byte[] first, final RequestSource.Sink sink, final long nowNs) {
        final ClusterConfiguration configuration = sink.configuration();
        final boolean isSent = sendWithLeader(message, new UnsafeBuffer(ConnectionBody.encode(first, configuration)), sink, nowNs);
        sentConfiguration = isSent ? configuration : sentConfiguration;
        return isSent;
    }

    private boolean sendWithLeader(final ClientMessage message, final DirectBuffer body, final RequestSource.Sink sink, final long nowNs) {
        message.leaderId = leaderId(sink);
        message.term = sink.term();
        if (!publisher.send(body, 0, body.capacity(), nowNs)) {
            return false;
        }
        sentLeaderId = message.leaderId;
        sentTerm = message.term;
        return true;
    }

    /** Returns the leader to report to the client, or -1. This member names itself only while it accepts commands. */
    private int leaderId(final RequestSource.Sink sink) {
        return sink.acceptsCommands() ? settings.memberId() : sink.leaderId() == settings.memberId() ? -1 : sink.leaderId();
    }

    private boolean send(final byte[] body, final long nowNs) {
        return publisher.send(new UnsafeBuffer(body), 0, body.length, nowNs);
    }

    /** Ends an unauthenticated connection to free its slot for another. Notifies the client if possible, so that it retries immediately. */
    void evict(final long nowNs) {
        if (publisher.isConnected()) {
            publisher.begin(ClientMessage.CLOSED).status = CloseReason.FULL;
            final String why = "member " + settings.memberId() + " is asked by too many at once: try again";
            send(ConnectionBody.encode(why.getBytes(StandardCharsets.UTF_8), null), nowNs);
        }
        disconnect();
    }

    /** Ends the connection without a message. The gateway then calls {@link #release}. */
    void disconnect() {
        state = State.GONE;
    }

    void release(final ClosedStreams closedStreams, final long nowNs) {
        if (tls != null) {
            tls.session().close();
        }
        if (allocation != null) {
            allocator.release(allocation);
        }
        final ExclusivePublication publication = publisher.release();
        if (isUnauthenticated()) {
            closedStreams.add(request.image(), publication, nowNs);
        } else {
            CloseHelper.close(publication);
        }
    }
}
