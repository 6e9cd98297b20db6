package io.cairn.engine.rpc.server;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.cairn.engine.net.tls.TlsSession;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.Compatibility;
import io.cairn.engine.rpc.protocol.ConnectionBody;
import io.cairn.engine.rpc.protocol.HeartbeatInterval;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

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
    private static final int ADMIN_MAX = 32;
    private static final int HEARTBEATS_PER_TIMEOUT = 10;
    private static final String WRONG_SECRET = "the secret of the client is not the secret of the cluster";

    private final GatewaySettings settings;
    private final ConnectRequest request;
    private final ClientHandshake handshake;
    /** Null if the client does not use TLS. */
    private final ClientTls tls;
    private final ReplyPublisher publisher;
    private final ReplyRingAllocator allocator;
    private final ClusterNotices notices;
    /** Subchannel 0, which has the flags of CONNECT. Closing it closes the connection. */
    private final ServedSubchannel main;
    private final List<ServedSubchannel> subchannels = new ArrayList<>();
    private long startNs;
    private State state = State.AWAITING_PUBLICATION;
    /** The latest allocation of a reply ring. The next one waits for it, so that a client cannot fill the allocator's queue. */
    private CompletableFuture<ReplyBatcher> allocation;
    /** The administrative requests that their handlers have not answered yet, including those of closed subchannels. */
    private int adminInFlight;
    private String identity;
    private int closeReason;
    private String explanation = "";
    private boolean isClosedSent;
    /** When the connection started closing. */
    private long closingSinceNs;
    private long lastReceivedNs;
    /** True from a cycle that left nothing to send, until the next message or administrative answer. */
    private boolean isIdle;
    /** For a partly processed message that will be redelivered: its position in the stream, and how many bytes were processed. */
    private long resumePosition = -1;
    private int resumeOffset;
    /** If that message stopped at a command: its subchannel and its length. Otherwise the subchannel is null. */
    private ServedSubchannel deferredSubchannel;
    private int deferredLength;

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
        notices = new ClusterNotices(settings, publisher);
        main = new ServedSubchannel(0, request.flags(), settings.memberId(), publisher);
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

    /** Returns true if the connection was made for subchannels, watches, iterators or administrative requests. */
    boolean isAuxiliary() {
        return request.has(ClientMessage.FLAG_ANY_MEMBER);
    }

    boolean isBulk() {
        return ClientMessage.isBulk(request.flags());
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

    boolean isOpen() {
        return state == State.OPEN;
    }

    /** Returns the subchannel with this id, or null if there is none. */
    ServedSubchannel subchannel(final int id) {
        for (int i = 0; i < subchannels.size(); i++) {
            if (subchannels.get(i).id() == id) {
                return subchannels.get(i);
            }
        }
        return id == 0 ? main : null;
    }

    /** Starts opening a subchannel. Returns false if its id is in use, or the client has too many. */
    boolean openSubchannel(final int id, final int flags) {
        final ServedSubchannel added = new ServedSubchannel(id, flags, settings.memberId(), publisher);
        final long rings = Stream.concat(Stream.of(main, added), subchannels.stream()).filter(each -> !each.isAdministrative()).count();
        final boolean hasRoom = subchannels.size() < ClientMessage.SUBCHANNELS_MAX && rings <= ClientMessage.REQUEST_SUBCHANNELS_MAX;
        return hasRoom && subchannel(id) == null && subchannels.add(added);
    }

    /** Handles the client's CLOSED. The member may have closed the same subchannel meanwhile. */
    void onClosedByClient(final int id) {
        final ServedSubchannel closed = subchannel(id);
        if (closed == main) {
            disconnect();
        } else if (subchannels.remove(closed)) {
            closed.release(allocator);
        }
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
     * Checks the client's role for an administrative request. Such a request has no status code for a denial, so a denial closes the subchannel and
     * returns false.
     */
    boolean permitsAdmin(final ServedSubchannel subchannel, final ClientMessage message) {
        final Operation operation = tls == null ? null : Operation.ofAdmin(message.context, message.body);
        if (operation == null || tls.permits(operation)) {
            return true;
        }
        subchannel.close(CloseReason.PERMISSION_DENIED, tls.denial(operation));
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

    /** Sets how long this member may send the client nothing. */
    void heartbeatNs(final long value) {
        notices.heartbeatNs(value);
    }

    void onReceived(final long nowNs) {
        lastReceivedNs = nowNs;
        isIdle = false;
    }

    /** Returns true if {@link #doWork} has only timers to check, and the member's role. */
    boolean isIdle() {
        return isIdle && isOpen() && !publisher.isBlocked();
    }

    /** Discounts a time in which this member was behind, so that the client's messages and acknowledgements may have waited. */
    void postponeTimeouts(final long durationNs) {
        startNs += durationNs;
        lastReceivedNs += durationNs;
        closingSinceNs += durationNs;
        publisher.postponeTimeout(durationNs);
    }

    /** Returns how many bytes of the message at this position were processed in an earlier delivery. */
    int resumeAt(final long position) {
        return resumePosition == position ? resumeOffset : 0;
    }

    void resumeFrom(final long position, final int offset) {
        resumePosition = position;
        resumeOffset = offset;
    }

    void onCommandDeferred(final ServedSubchannel subchannel, final int length) {
        deferredSubchannel = subchannel;
        deferredLength = length;
    }

    /** Returns true if the stream's next command still waits for its turn, so that decoding and checking it again would be in vain. */
    boolean awaitsTurn(final RequestSource.Sink sink) {
        final boolean isDeferred = deferredSubchannel != null && isOpen() && deferredSubchannel.acceptsRequests();
        if (isDeferred && sink.mustAwaitTurn(deferredSubchannel.clientId(), deferredLength)) {
            return true;
        }
        deferredSubchannel = null;
        return false;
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
    AdminExchange newExchange(final ServedSubchannel subchannel, final long context, final Consumer<AdminExchange> answered) {
        int outstanding = adminInFlight + main.unsentAdminAnswers();
        for (int i = 0; i < subchannels.size(); i++) {
            outstanding += subchannels.get(i).unsentAdminAnswers();
        }
        if (outstanding >= ADMIN_MAX) {
            return null;
        }
        adminInFlight++;
        return new AdminExchange(this, subchannel, context, answered);
    }

    void onAdminAnswered(final AdminExchange exchange) {
        adminInFlight--;
        isIdle = false;
        if (exchange.subchannel().isOpen()) {
            exchange.subchannel().onAdminAnswered(exchange);
        }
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
        main.sender().begin(ClientMessage.CHALLENGE);
        if (!send(handshake.challenge(), nowNs)) {
            return 0;
        }
        state = State.CHALLENGED;
        return 1;
    }

    private int admit(final RequestSource.Sink sink, final long nowNs) {
        if (main.admit(sink)) {
            publisher.open(ReplyPublisher.Purpose.REPLIES);
            publisher.poll();
            if (publisher.isConnected() && allocate(main)) {
                state = State.CONNECTING;
            }
        }
        if (main.isClosed()) {
            close(main.closeReason(), main.explanation(), nowNs);
        }
        return state == State.ADMITTED ? 0 : 1;
    }

    /** Returns true once the subchannel has the memory that it needs. */
    private boolean allocate(final ServedSubchannel subchannel) {
        if (subchannel.needsAllocation() && (allocation == null || allocation.isDone())) {
            allocation = subchannel.allocate(allocator);
        }
        return subchannel.pollAllocation();
    }

    private int connect(final RequestSource.Sink sink, final long nowNs) {
        final ClientMessage connected = main.sender().begin(ClientMessage.CONNECTED);
        connected.flags = Compatibility.MEMBER_FLAGS | (settings.isSharedMemory() ? 0 : ClientMessage.FLAG_BULK_CONNECTIONS);
        // Advertise slightly less than the enforced limit, to leave room for the client's session keep-alives.
        connected.inFlightMax = Math.max(1, settings.inFlightMax() - 2);
        connected.status = HeartbeatInterval.encode(settings.timeoutNs() / HEARTBEATS_PER_TIMEOUT);
        connected.requestBytesMax = settings.requestBytesMax();
        if (!notices.sendWithMembers(main.sender(), connected, handshake.proof(), sink, nowNs)) {
            return 0;
        }
        state = State.OPEN;
        main.onOpened();
        return 1;
    }

    private int serve(final RequestSource.Sink sink, final boolean stopping, final long nowNs) {
        int work = serveSubchannels(sink, stopping, nowNs);
        if (main.isOpen()) {
            work += main.serve(sink, stopping && subchannels.isEmpty(), nowNs);
        }
        if (publisher.blockedNs(nowNs) > (publisher.isUnheard() ? settings.timeoutNs() : settings.timeoutNs() / 2)) {
            disconnect();
            return 1;
        }
        if (main.isClosed()) {
            close(main.closeReason(), main.explanation(), nowNs);
            return work + 1;
        }
        work += notices.keepInformed(main.sender(), sink, nowNs);
        isIdle = work == 0 && main.isIdle() && (tls == null || tls.session().isFlushed());
        for (int i = 0; isIdle && i < subchannels.size(); i++) {
            isIdle = subchannels.get(i).isIdle();
        }
        return work;
    }

    private int serveSubchannels(final RequestSource.Sink sink, final boolean stopping, final long nowNs) {
        final long sentBefore = publisher.sentCount();
        int work = 0;
        for (int i = subchannels.size() - 1; i >= 0; i--) {
            final ServedSubchannel subchannel = subchannels.get(i);
            if (subchannel.isOpen()) {
                work += subchannel.serve(sink, stopping, nowNs);
            } else if (!subchannel.isClosed()) {
                work += open(subchannel, sink, stopping, nowNs);
            }
            if (subchannel.isClosed() &&
                notices.sendClosed(subchannel.sender(), subchannel.closeReason(), subchannel.explanation(), true, sink, nowNs)) {
                subchannels.remove(i).release(allocator);
                work++;
            }
        }
        if (publisher.isBlocked() && publisher.sentCount() != sentBefore) {
            // The stream is full, so the subchannels take turns at being the first to send.
            Collections.rotate(subchannels, 1);
        }
        return work;
    }

    private int open(final ServedSubchannel subchannel, final RequestSource.Sink sink, final boolean stopping, final long nowNs) {
        final ReplyPublisher.Sender sender = subchannel.sender();
        if (stopping) {
            subchannel.close(CloseReason.STOPPING, "member " + settings.memberId() + " stops");
        } else if (subchannel.admit(sink) && allocate(subchannel) &&
            notices.sendWithMembers(sender, sender.begin(ClientMessage.OPENED), new byte[0], sink, nowNs)) {
            subchannel.onOpened();
        }
        return subchannel.isOpen() ? 1 : 0;
    }

    /** Sends pending replies between two calls of {@link #doWork}, unless subchannels are waiting for their turn. Returns the amount of work done. */
    int sendReplies(final long nowNs) {
        if (!isOpen() || isIdle) {
            return 0;
        }
        int work = main.sendReplies(nowNs);
        for (int i = 0; i < subchannels.size() && !publisher.isBlocked(); i++) {
            work += subchannels.get(i).sendReplies(nowNs);
        }
        return work;
    }

    private int sendClosed(final RequestSource.Sink sink, final long nowNs) {
        final boolean isTrusted = !handshake.isRequired() || handshake.isComplete();
        isClosedSent = isClosedSent || notices.sendClosed(main.sender(), closeReason, explanation, isTrusted, sink, nowNs);
        final boolean isFlushed = isClosedSent && (tls == null || !handshake.isComplete() || tls.session().isFlushed());
        if (isFlushed || nowNs - closingSinceNs > CLOSING_NS) {
            disconnect();
            return 1;
        }
        return 0;
    }

    private boolean send(final byte[] body, final long nowNs) {
        return main.sender().send(new UnsafeBuffer(body), 0, body.length, nowNs);
    }

    /** Ends an unauthenticated connection to free its slot for another. Notifies the client if possible, so that it retries immediately. */
    void evict(final long nowNs) {
        if (publisher.isConnected()) {
            main.sender().begin(ClientMessage.CLOSED).status = CloseReason.FULL;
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
        main.release(allocator);
        for (int i = 0; i < subchannels.size(); i++) {
            subchannels.get(i).release(allocator);
        }
        final ExclusivePublication publication = publisher.release();
        if (isUnauthenticated()) {
            closedStreams.add(request.image(), publication, nowNs);
        } else {
            CloseHelper.close(publication);
        }
    }
}
