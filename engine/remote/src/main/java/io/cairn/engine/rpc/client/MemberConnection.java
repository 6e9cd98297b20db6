package io.cairn.engine.rpc.client;

import io.aeron.ControlledFragmentAssembler;
import io.aeron.Publication;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.cairn.engine.client.Authenticator;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.tls.TlsFailure;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.rpc.client.ConnectionTimeouts.Verdict;
import io.cairn.engine.rpc.protocol.AuthenticatedCodec;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.Compatibility;
import io.cairn.engine.rpc.protocol.ConnectionBody;
import io.cairn.engine.rpc.protocol.HeartbeatInterval;
import io.cairn.engine.rpc.protocol.MessageWriter;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The life cycle of one connection from a client to a member. Owned by the client's network thread.
 *
 * <pre>
 *   FINDING ─► GREETING ─► GREETED ─► OPEN ─► CLOSED
 *                             └─ ANSWERING ─► ANSWERED ─► OPEN, if the member sends a challenge
 * </pre>
 *
 * <p>With TLS, the connection is {@code SECURING} after its first CONNECT. It then sends CONNECT again inside the session, and trusts nothing outside
 * it. {@link ConnectionTimeouts} decides how long it waits.
 */
final class MemberConnection {
    enum State {
        FINDING, GREETING, GREETED, SECURING, ANSWERING, ANSWERED, OPEN, CLOSED
    }

    /** Receives a member's replies. By default they are ignored. */
    interface Listener {
        /** Handles a batch of {@code ReplyEntry} records. */
        default void onReplies(final UnsafeBuffer body) {
        }

        /** Handles the reply to an administrative request. */
        default void onAdminReply(final long context, final UnsafeBuffer body) {
        }

        /** Handles a message of a subchannel other than 0. */
        default void onSubchannelMessage(final ClientMessage message) {
        }
    }

    private static final int FRAGMENTS_LIMIT = 64;
    private static final int ASSEMBLED_LENGTH_MIN = 1 << 13;
    private static final long RESOLVE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long RECENT_NS = TimeUnit.SECONDS.toNanos(10);
    private static final DirectBuffer NO_BODY = new UnsafeBuffer(0, 0);

    private final RemoteSettings settings;
    private final ClientCodec codec;
    private final ClusterView view;
    private final RefusedTargets refusals;
    private final Runnable wake;
    private final String target;
    private final String busyText;
    private final int flags;
    private final long connectionId = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    private final ConnectionStreams streams;
    private final MessageWriter writer;
    private final ClientMessage in = new ClientMessage();
    private final ClientMessage out = new ClientMessage();
    private final ControlledFragmentAssembler assembler = new ControlledFragmentAssembler(this::onMessage, ASSEMBLED_LENGTH_MIN, true);
    private final Handshake handshake;
    private final PartAssembler parts = new PartAssembler();
    private final ConnectionTimeouts timeouts;
    private final long startNs;
    private State state = State.FINDING;
    /** Null while the member's name is unresolved. */
    private MemberAddresses.Choice place;
    private long resolvedNs;
    private boolean isAttemptBegun;
    private boolean isTlsBegun;
    private long clusterId;
    private Map<Integer, String> members;
    private Listener listener;
    private int memberId = -1;
    private int leaderId = -1;
    private long leaderTerm;
    private int memberFlags;
    private int inFlightMax;
    private int requestBytesMax;
    private int frameBytesMax;
    private int closeReason = CloseReason.TIMED_OUT;
    private String explanation;
    private boolean isPathFaulty;
    private long nowNs;
    private long lastReceivedNs;
    private long lastSentNs;
    private long heartbeatNs;

    MemberConnection(
        final AeronSource network,
        final RemoteSettings settings,
        final ClientCodec codec,
        final ClusterView view,
        final RefusedTargets refusals,
        final String target,
        final int flags,
        final long nowNs) {
        streams = new ConnectionStreams(network, settings, connectionId);
        writer = new MessageWriter(codec);
        handshake = new Handshake(settings, connectionId, writer, this::onDecrypted);
        this.settings = settings;
        this.codec = codec;
        this.view = view;
        this.refusals = refusals;
        wake = network::wake;
        this.target = target;
        busyText = "member " + target + " is busy with other attempts to connect: try again, or see its CPU limit and datagrams-refused counter";
        this.flags = flags | (streams.sharesSocket() ? ClientMessage.FLAG_SHARED_SOCKET : 0) |
            (settings.tls() == null ? 0 : ClientMessage.FLAG_TLS);
        this.nowNs = nowNs;
        startNs = nowNs;
        timeouts = new ConnectionTimeouts(settings, streams, this::hasMoved, nowNs);
        lastReceivedNs = nowNs;
        lastSentNs = nowNs;
        explanation = timeoutText();
    }

    private String timeoutText() {
        return "member " + target + " " + RemoteAgent.NO_RESPONSE_TEXT;
    }

    /** Requests the Aeron streams, unless the member's name is still being resolved or the TLS ClientHello is not ready. */
    private void requestStreams() {
        final RefusedTargets.Refusal refusal = isAttemptBegun ? null : refusals.beginAttempt(refusalKey(), nowNs);
        if (refusal != null) {
            closeReason = refusal.reason();
            fail(refusal.explanation());
            return;
        }
        isAttemptBegun = true;
        if (!settings.isSharedMemory() && Endpoints.port(target) < 1) {
            fail("'" + target + "' is not a valid member: write HOST:PORT" + Endpoints.ipv6Hint(target));
            return;
        }
        place = choosePlace();
        if (place == null) {
            explanation = "member " + target + " cannot be reached: its name is not known, or the name server is silent";
            return;
        }
        explanation = timeoutText();
        if (settings.tls() != null) {
            // A JVM's first handshake is slow, so prepare the ClientHello before a stream occupies one of the member's slots.
            timeouts.postpone(nowNs);
            if (!handshake.prepareTls(target, wake)) {
                return;
            }
        }
        try {
            streams.request(place.address());
        } catch (final AeronException | IOException | IllegalArgumentException ex) {
            fail("member " + target + " cannot be reached: " + ex.getMessage());
        }
    }

    private MemberAddresses.Choice choosePlace() {
        resolvedNs = nowNs;
        return settings.isSharedMemory() ? new MemberAddresses.Choice(target, false) : view.addresses().choose(target);
    }

    /** Returns true if a lookup or a member's report has brought a better address since this attempt began. */
    private boolean hasMoved() {
        final MemberAddresses.Choice present = nowNs - resolvedNs > RESOLVE_NS ? choosePlace() : null;
        return present != null && !present.address().equals(place.address());
    }

    /** Polls for messages, advances the handshake and enforces timeouts. Returns the amount of work done. */
    int doWork(final long timeNs) {
        nowNs = timeNs;
        int work = 0;
        if (streams.subscription() != null) {
            final int fragments = streams.subscription().controlledPoll(assembler, FRAGMENTS_LIMIT);
            if (fragments > 0) {
                lastReceivedNs = nowNs;
                work += fragments;
                if (state == State.OPEN) {
                    view.onContact(clusterId, leaderId == memberId);
                }
            }
        }
        if (isTlsBegun && state != State.CLOSED) {
            work += runTls();
        }
        switch (state) {
            case FINDING -> work += awaitStreams();
            case GREETING -> work += sendConnect();
            case ANSWERING -> work += sendAnswer();
            case OPEN -> work += keepAlive();
            default -> {
                // The connection is waiting for the member, or is closed.
            }
        }
        if (state != State.CLOSED) {
            checkMember();
        }
        return work;
    }

    private void checkMember() {
        if (streams.isForgotten() || state == State.OPEN && streams.subscription().imageCount() == 0) {
            fail("member " + target + " has gone");
            return;
        }
        final Verdict verdict = state == State.OPEN ? timeouts.checkOpen(lastReceivedNs, nowNs) : timeouts.checkAttempt(state, nowNs);
        if (verdict != Verdict.WAIT && state == State.OPEN) {
            explanation = verdict == Verdict.TIMED_OUT ? timeoutText() : "member " + target + " has fallen silent";
        }
        if (verdict == Verdict.GIVE_UP) {
            fail(explanation);
        } else if (verdict == Verdict.TIMED_OUT) {
            view.addresses().onFailed(target, place);
            refusals.onFailed(refusalKey(), new RefusedTargets.Refusal(closeReason, explanation));
        }
    }

    private int runTls() {
        final int work = handshake.pollTls(streams.publication());
        final TlsFailure failure = state == State.CLOSED ? null : handshake.reportTlsFailure();
        if (failure != null) {
            // Treat only a failed handshake as a refusal. If the session was open, the next one may succeed with a renewed certificate.
            if (failure.needsAttention() && state != State.OPEN) {
                refuse(failure.text());
            } else {
                fail(failure.text());
            }
        } else if (state == State.SECURING && handshake.tryEncrypt()) {
            enterState(State.GREETING);
        }
        return work;
    }

    private int awaitStreams() {
        if (!streams.isRequested()) {
            requestStreams();
        }
        if (!streams.isRequested()) {
            return 0;
        }
        try {
            streams.poll();
        } catch (final AeronException ex) {
            fail("member " + target + " cannot be reached: " + ex.getMessage());
            return 1;
        }
        if (!streams.isConnected()) {
            if (hasMoved()) {
                enterState(State.CLOSED);
                return 1;
            }
            if (streams.isMemberBusy()) {
                explanation = busyText;
                timeouts.postpone(nowNs);
            }
            return 0;
        }
        enterState(State.GREETING);
        return 1 + sendConnect();
    }

    private int sendConnect() {
        final boolean beginsTls = settings.tls() != null && !isTlsBegun;
        final byte[] hello = handshake.hello();
        out.reset(ClientMessage.CONNECT, connectionId);
        out.clusterId = beginsTls ? 0 : settings.clusterId();
        out.responseStream = streams.responseStream();
        out.responsePort = streams.responsePort();
        out.flags = flags;
        if (!offer(new UnsafeBuffer(hello), 0, hello.length)) {
            return 0;
        }
        isTlsBegun |= beginsTls;
        enterState(beginsTls ? State.SECURING : State.GREETED);
        return 1;
    }

    private int sendAnswer() {
        final byte[] answer = handshake.answer();
        if (!send(ClientMessage.ANSWER, 0, 0, new UnsafeBuffer(answer), 0, answer.length)) {
            return 0;
        }
        enterState(State.ANSWERED);
        return 1;
    }

    private int keepAlive() {
        final String pathFault = streams.pathFault(startNs);
        if (pathFault != null) {
            isPathFaulty = true;
            fail(pathFault);
            return 1;
        }
        // A heartbeat that is nearly due goes with the acknowledgement of a message, so that the member wakes once for both.
        if (nowNs - lastSentNs <= (lastReceivedNs == nowNs ? heartbeatNs * 3 / 4 : heartbeatNs)) {
            return 0;
        }
        out.reset(ClientMessage.HEARTBEAT, connectionId).clusterId = clusterId;
        out.status = HeartbeatInterval.encode(settings.idleHeartbeatNs());
        return offer(NO_BODY, 0, 0) ? 1 : 0;
    }

    private void enterState(final State newState) {
        state = newState;
        timeouts.onState(nowNs);
    }

    private Action onMessage(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if (state == State.CLOSED) {
            return Action.CONTINUE;
        }
        final AuthenticatedCodec authenticated = handshake.authenticated();
        if (settings.tls() != null) {
            onTlsFrame(buffer, offset, length);
        } else if (authenticated == null) {
            if (codec.decode(buffer, offset, length, in) && in.connectionId == connectionId) {
                onDecoded();
            }
        } else if (authenticated.verify(buffer, offset, length)) {
            authenticated.decode(buffer, offset, length, in);
            onDecoded();
        } else if (state != State.OPEN && codec.decode(buffer, offset, length, in) && in.type == ClientMessage.CLOSED) {
            // A member that rejects the answer has no session key, so its refusal has no MAC.
            onClosed(false);
        } else {
            fail("a message from member " + target + " failed authentication: it was changed on the way");
        }
        return Action.CONTINUE;
    }

    /**
     * Handles a message on a TLS connection. Clear text can only abort the connection attempt; a member sends it if it has no TLS, or no capacity for
     * a handshake.
     */
    private void onTlsFrame(final DirectBuffer buffer, final int offset, final int length) {
        if (isTlsBegun && TlsFrame.isFrame(buffer, offset, length)) {
            handshake.onTlsFrame(buffer, offset, length);
        } else if (state != State.OPEN && codec.decode(buffer, offset, length, in) && in.connectionId == connectionId) {
            if (in.type == ClientMessage.CLOSED && in.status != CloseReason.NOT_LEADER) {
                onClosed(false);
            } else {
                refuse("member " + target + " runs a version without TLS, and a client with a certificate never sends clear text: upgrade it");
            }
        }
    }

    private boolean onDecrypted(final DirectBuffer buffer, final int length) {
        if (state != State.CLOSED && codec.decode(buffer, 0, length, in)) {
            onDecoded();
        }
        return true;
    }

    private void onDecoded() {
        if (state == State.OPEN && in.subchannel() != 0) {
            listener.onSubchannelMessage(in);
        } else if (in.type != ClientMessage.PART) {
            onCompleteMessage();
        } else if (state != State.OPEN || !parts.isValidPart(in)) {
            fail("member " + target + " sent fragments that cannot be reassembled");
        } else if (parts.add(in)) {
            onCompleteMessage();
        }
    }

    /** Handles a complete message, and ignores one that is not expected in the current state. */
    private void onCompleteMessage() {
        if (in.type == ClientMessage.CLOSED) {
            onClosed(!handshake.usesSecret() || state == State.ANSWERED || state == State.OPEN);
        } else if (state == State.OPEN && in.type == ClientMessage.REPLIES) {
            listener.onReplies(in.body);
        } else if (state == State.OPEN && in.type == ClientMessage.ADMIN_REPLY) {
            listener.onAdminReply(in.context, in.body);
        } else if (state == State.OPEN && in.type == ClientMessage.HEARTBEAT) {
            onHeartbeat();
        } else if (state == State.GREETED && in.type == ClientMessage.CHALLENGE && in.body.capacity() <= Authenticator.MESSAGE_BYTES_MAX) {
            onChallenge();
        } else if ((state == State.GREETED || state == State.ANSWERED) && in.type == ClientMessage.CONNECTED) {
            onConnected();
        }
    }

    private void onHeartbeat() {
        leaderId = in.leaderId;
        leaderTerm = in.term;
        if (in.body.capacity() > 0 && in.clusterId == clusterId) {
            updateClusterView();
        }
    }

    /** Adopts what the OPENED or CLOSED of a subchannel, which the listener is handling, says about the cluster. */
    void onSubchannelNotice() {
        leaderId = in.leaderId;
        leaderTerm = in.term;
        followNotice();
    }

    /** Adopts the member list of a CONNECTED, OPENED or CLOSED, and its leader unless it is a refusal. */
    private void followNotice() {
        if (!updateClusterView()) {
            return;
        }
        if (in.type != ClientMessage.CLOSED) {
            view.leader(in.leaderId);
        } else if (in.status == CloseReason.NOT_LEADER || in.status == CloseReason.STOPPING) {
            view.leader(in.leaderId == in.memberId ? -1 : in.leaderId);
        }
    }

    /**
     * Checks who has answered the connection attempt, because addresses are reused. Returns false, and ends the attempt, if a reported address does
     * not lead to its member.
     */
    private boolean checkIdentity() {
        final boolean isOtherCluster = view.clusterId() != 0 && in.clusterId != view.clusterId();
        if (isOtherCluster || view.isOtherMember(target, in.clusterId, in.memberId)) {
            view.addresses().onFailed(target, place);
            if (place.isReported()) {
                fail(timeoutText());
            }
        }
        return state != State.CLOSED;
    }

    private void onChallenge() {
        if (!handshake.usesSecret()) {
            refuse("the cluster asks for a secret: give the client the one that its members have");
            return;
        }
        clusterId = in.clusterId;
        handshake.onChallenge(in.body, flags);
        enterState(State.ANSWERING);
    }

    private void onConnected() {
        if (handshake.usesSecret() && (state != State.ANSWERED || !handshake.isMemberAuthentic(ConnectionBody.prefix(in.body)))) {
            refuse("member " + target + " failed to authenticate: it belongs to another cluster, or has no secret");
            return;
        }
        if (!checkIdentity()) {
            return;
        }
        final String tooOld = Compatibility.refusalOfMember(in, target);
        if (tooOld != null) {
            refuse(tooOld);
            return;
        }
        refusals.onNotRefused(refusalKey());
        frameBytesMax = writer.frameBytesMax(streams.publication());
        memberId = in.memberId;
        leaderId = in.leaderId;
        leaderTerm = in.term;
        memberFlags = in.flags;
        heartbeatNs = HeartbeatInterval.decodeNs(in.status);
        inFlightMax = in.inFlightMax;
        requestBytesMax = in.requestBytesMax;
        followNotice();
        enterState(State.OPEN);
    }

    /** Adopts the cluster id and member list in the message. Returns false if the member does not belong to this client's cluster. */
    private boolean updateClusterView() {
        clusterId = in.clusterId;
        members = ConnectionBody.members(in.body);
        if (!view.updateMembers(clusterId, members, in.term, in.leaderId >= 0 && in.leaderId == in.memberId)) {
            return false;
        }
        ConnectionBody.addresses(in.body).forEach((id, address) -> view.addresses().onReported(members.getOrDefault(id, ""), address));
        return true;
    }

    /** @param isTrusted true if the member list and leader in the message may be used. */
    private void onClosed(final boolean isTrusted) {
        if (state != State.OPEN && !checkIdentity()) {
            return;
        }
        closeReason = in.status;
        if (isTrusted) {
            followNotice();
        }
        fail(new String(ConnectionBody.prefix(in.body), StandardCharsets.UTF_8));
    }

    /** Sends a message to the member. Returns false if it was not sent; retry in a later cycle unless the connection has closed. */
    boolean send(final int type, final int subchannel, final long context, final DirectBuffer body, final int offset, final int length) {
        out.reset(type, connectionId);
        out.clusterId = clusterId;
        out.context = context;
        out.subchannel(subchannel);
        return offer(body, offset, length);
    }

    /** Sends {@code length} bytes from {@code partOffset} of the request that starts at {@code offset}. Returns false if they were not sent. */
    boolean sendPart(final int subchannel, final DirectBuffer body, final int offset, final int totalLength, final int partOffset, final int length) {
        out.reset(ClientMessage.PART, connectionId).subchannel(subchannel);
        out.clusterId = clusterId;
        out.partType = ClientMessage.REQUESTS;
        out.totalLength = totalLength;
        out.context = partOffset;
        return offer(body, offset + partOffset, length);
    }

    /** Sends the OPEN or CLOSED of a subchannel. Returns false if it was not sent. */
    boolean sendControl(final int type, final int subchannel, final int openFlags) {
        out.reset(type, connectionId);
        out.subchannel(subchannel);
        out.flags = openFlags;
        return offer(NO_BODY, 0, 0);
    }

    private boolean offer(final DirectBuffer body, final int offset, final int length) {
        final long result = writer.offer(streams.publication(), out, body, offset, length);
        if (result > 0) {
            lastSentNs = nowNs;
            return true;
        }
        if (result == Publication.CLOSED || result == Publication.MAX_POSITION_EXCEEDED) {
            fail("the connection to member " + target + " came to its end");
        }
        return false;
    }

    private RefusedTargets.Target refusalKey() {
        return new RefusedTargets.Target(target, (flags & ClientMessage.FLAG_ANY_MEMBER) != 0);
    }

    private void refuse(final String why) {
        closeReason = CloseReason.NOT_AUTHENTICATED;
        fail(why);
    }

    void fail(final String why) {
        final boolean isNotFound = closeReason == CloseReason.TIMED_OUT || CloseReason.isFinal(closeReason);
        if (isAttemptBegun && state != State.OPEN && isNotFound) {
            view.addresses().onFailed(target, place);
            // A refusal at a reported address may be a stranger's, so it is not final.
            closeReason = place != null && place.isReported() ? CloseReason.TIMED_OUT : closeReason;
        }
        final boolean isFullAfterHandshake = closeReason == CloseReason.FULL && isTlsBegun && state == State.GREETED && !ClientMessage.isBulk(flags);
        if (isAttemptBegun && (closeReason == CloseReason.NOT_AUTHENTICATED || isFullAfterHandshake)) {
            refusals.onRefused(refusalKey(), new RefusedTargets.Refusal(closeReason, why), nowNs);
        } else if (isAttemptBegun && (closeReason == CloseReason.NOT_LEADER)) {
            refusals.onNotRefused(refusalKey());
        } else if (isAttemptBegun && state != State.OPEN) {
            refusals.onFailed(refusalKey(), new RefusedTargets.Refusal(closeReason, why));
        }
        explanation = why;
        enterState(State.CLOSED);
    }

    /** Notifies the member if the connection is open, and releases the streams and the TLS session. */
    void close() {
        if (state == State.OPEN) {
            out.reset(ClientMessage.CLOSED, connectionId);
            out.clusterId = clusterId;
            out.status = CloseReason.GOODBYE;
            offer(NO_BODY, 0, 0);
        }
        state = State.CLOSED;
        streams.close();
        handshake.close();
    }

    boolean isOpen() {
        return state == State.OPEN;
    }

    /** Returns true if the connection is open and its member is heard. */
    boolean isResponsive() {
        return state == State.OPEN && !timeouts.isSilent();
    }

    ConnectionStreams streams() {
        return streams;
    }

    ConnectionTimeouts timeouts() {
        return timeouts;
    }

    /**
     * Returns true while the TLS handshake with the member is under way. Closing the connection now would leave one of its slots occupied for a
     * while.
     */
    boolean isInTlsHandshake() {
        return isTlsBegun && state != State.OPEN && state != State.CLOSED;
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }

    String target() {
        return target;
    }

    int closeReason() {
        return closeReason;
    }

    String explanation() {
        return explanation;
    }

    int inFlightMax() {
        return inFlightMax;
    }

    int requestBytesMax() {
        return requestBytesMax;
    }

    /** Returns how many bytes of entries fit in one datagram. */
    int frameBytesMax() {
        return frameBytesMax;
    }

    /** Returns how many bytes of entries fit in the longest message. */
    int messageBytesMax() {
        final int widest = settings.tls() == null ? 0 : FrameDescriptor.computeMaxMessageLength(settings.termLength());
        return Math.max(widest, streams.publication().maxMessageLength()) - ClientCodec.PREFIX_LENGTH;
    }

    /** Returns the history that the member's log indexes belong to, or 0 if it has not joined a cluster. Valid once the connection is open. */
    long historyId() {
        return clusterId;
    }

    /** Returns the endpoints by member id that the member last sent, or null if it sent none. */
    Map<Integer, String> members() {
        return members;
    }

    long partCount() {
        return parts.partCount();
    }

    long lastReceivedNs() {
        return lastReceivedNs;
    }

    /** Returns the member's id, or -1 until the connection is open. */
    int memberId() {
        return memberId;
    }

    /** Returns the leader that the member last reported, or -1 if there is none. */
    int leaderId() {
        return leaderId;
    }

    long leaderTerm() {
        return leaderTerm;
    }

    void listener(final Listener value) {
        listener = value;
    }

    /**
     * Returns the cause and remedy if the path to this member was recently found to drop long datagrams, even by an earlier connection. Otherwise
     * returns null.
     */
    String recentPathFault() {
        return streams.pathFault(startNs - RECENT_NS);
    }

    /** Returns true if both open connections lead to the same address. */
    boolean hasSameAddress(final MemberConnection other) {
        return place.address().equals(other.place.address());
    }

    /** Returns true if the member has announced this capability in its CONNECTED. */
    boolean offers(final int flag) {
        return (memberFlags & flag) != 0;
    }

    boolean isPathFaulty() {
        return isPathFaulty;
    }
}
