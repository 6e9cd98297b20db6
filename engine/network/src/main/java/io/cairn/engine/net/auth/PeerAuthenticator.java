package io.cairn.engine.net.auth;

import io.cairn.engine.net.Endpoints;
import io.cairn.engine.raft.Membership;
import org.agrona.DirectBuffer;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Agrees on a MAC key for each direction with every other member, and holds the streams that use those keys. The future sender starts the handshake:
 *
 * <pre>
 *   sender                                                  receiver
 *      │ ─── ASK(session id) ───────────────────────────────►│   repeated until it is answered
 *      │ ◄── ANSWER(session id, nonce) ──────────────────────│
 *   derives the key                                          │
 *      │ ─── message with the session id and a MAC ─────────►│   derives the key, and draws a new nonce for the next session
 * </pre>
 *
 * <p><b>Replay.</b> Both sides contribute random bytes to a key. The receiver accepts a new session only under its latest nonce, and replaces that
 * nonce at the session's first message. So no session can start twice, even across restarts. Within a session, the counters of
 * {@link AuthenticatedStream} reject replays. An ANSWER counts only if it matches the outstanding ASK.
 *
 * <p><b>Denial of service.</b> A key stays valid until a new one is agreed, and both handshake messages carry a MAC under the secret. A replayed ASK
 * causes at most one more ANSWER, which goes to the member's endpoint and not to the datagram's source. Each member gets a few answers per
 * {@link #RESPONSE_WINDOW_NS}, at most one for each session id, so replays of an old ASK cannot starve a new one. A message of an unknown session is
 * hashed only while an ANSWER is outstanding.
 *
 * <p><b>Restarts.</b> A member that cannot verify a peer's messages sets a flag in its ASK, and the peer then requests a new key. This happens at
 * startup, and if only unverifiable messages have arrived for {@link #SILENCE_NS}. Members send each other hello messages four times a second, so a
 * stale key is always noticed.
 *
 * <p>Owned by the Sequencer thread. Any thread may call {@link #sendsWithoutMac} and {@link #acceptsWithoutMac}, and each stream has its own owner.
 */
public final class PeerAuthenticator {
    private static final int CONTROL = 1;
    private static final int LOG = 2;
    private static final int SNAPSHOTS = 3;
    private static final long REQUEST_BACKOFF_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long REQUEST_BACKOFF_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long RESPONSE_WINDOW_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int RESPONSES_MAX = 8;
    private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long NOTICE_NS = TimeUnit.SECONDS.toNanos(3);
    private static final long NEVER_NS = TimeUnit.DAYS.toNanos(1);

    /** Handshake state for one other member. The timestamps of events that have not happened start far in the past. */
    private static final class Peer {
        private final long[] respondedSessionIds = new long[RESPONSES_MAX];
        private final long[] respondedNs = new long[RESPONSES_MAX];
        private final byte[] nonce = new byte[HandshakeCodec.NONCE_LENGTH];
        /** True if the nonce was sent in a handshake response and no session has started with it yet. */
        private boolean isNonceUnused;
        /** Session id of the handshake request that awaits a response, or 0. */
        private long pendingSessionId;
        private long pendingSinceNs;
        private long lastRequestNs;
        private long notBeforeNs;
        private long pauseNs = REQUEST_BACKOFF_MIN_NS;
        /** True if the send key must be renewed even though one exists. */
        private boolean isRekeyDue;
        private long rekeyRequestId;
        private boolean hasFailedMac;
        private long lastVerifiedNs;
        private long lastWithoutMacNs;
        private long lastWrongSecretNs;

        private Peer(final long nowNs) {
            notBeforeNs = nowNs;
            lastVerifiedNs = nowNs - NEVER_NS;
            lastWithoutMacNs = lastVerifiedNs;
            lastWrongSecretNs = lastVerifiedNs;
            Arrays.fill(respondedNs, lastVerifiedNs);
        }
    }

    private final int selfId;
    private final byte[] endpoint;
    private final MacKeys keys = new MacKeys();
    private final AuthenticatedStream control;
    private final AuthenticatedStream log;
    private final AuthenticatedStream snapshots;
    private final HandshakeCodec codec;
    private final SecureRandom random = new SecureRandom();
    private final Peer[] peers = new Peer[Membership.MEMBERS_MAX];
    private volatile boolean isRequired;
    /** Null unless authentication is yet to become required. */
    private Runnable onRequired;

    /**
     * @param endpoint this member's HOST:PORT, or null over shared memory.
     * @param secrets keys derived from the cluster's secrets: first this member's own, then the others that it accepts.
     * @param isRequired true to ignore unauthenticated members; false to exchange messages without MACs with them.
     */
    public PeerAuthenticator(final int selfId, final String endpoint, final List<byte[]> secrets, final boolean isRequired, final long nowNs) {
        this.selfId = selfId;
        this.endpoint = endpoint == null ? new byte[0] : endpoint.getBytes(StandardCharsets.UTF_8);
        this.isRequired = isRequired;
        codec = new HandshakeCodec(secrets);
        control = new AuthenticatedStream(selfId, CONTROL, keys);
        log = new AuthenticatedStream(selfId, LOG, keys);
        snapshots = new AuthenticatedStream(selfId, SNAPSHOTS, keys);
        for (int i = 0; i < peers.length; i++) {
            peers[i] = new Peer(nowNs);
            random.nextBytes(peers[i].nonce);
        }
    }

    /** Returns true if messages from unauthenticated members are dropped. */
    public boolean isRequired() {
        return isRequired;
    }

    /** Makes {@link #requireIfAllAuthenticate} take effect, and then tell the listener once. Call it before the Sequencer starts. */
    public void requireLater(final Runnable listener) {
        onRequired = listener;
    }

    /**
     * Begins to drop unauthenticated messages, after {@link #requireLater}, if this member now exchanges MACs with every other. That isolates nobody.
     *
     * @param members the mask of the members in the configuration, or 0 if there is none yet.
     */
    public void requireIfAllAuthenticate(final long members, final long nowNs) {
        if (onRequired == null || members == 0) {
            return;
        }
        for (long rest = members & ~(1L << selfId); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (keys.sendKey(id) == null || !hasRecentMessage(id, nowNs)) {
                return;
            }
        }
        isRequired = true;
        onRequired.run();
        onRequired = null;
    }

    /** Returns the stream of control messages, which the Sequencer thread owns. */
    public AuthenticatedStream control() {
        return control;
    }

    /** Returns the stream of log entries, which the Sequencer thread owns. */
    public AuthenticatedStream log() {
        return log;
    }

    /** Returns the stream of snapshot transfers, which the Snapshotter thread owns. */
    public AuthenticatedStream snapshots() {
        return snapshots;
    }

    /** Returns true if messages to the member go without a MAC, because authentication is optional and no key has been agreed. */
    public boolean sendsWithoutMac(final int member) {
        return !isRequired && keys.sendKey(member) == null;
    }

    /** Returns true if a message without a MAC is acceptable. Otherwise counts it as refused on the stream. */
    public boolean acceptsWithoutMac(final AuthenticatedStream stream) {
        return !isRequired || stream.refuse();
    }

    /** Returns the number of messages, on all streams, that were dropped as unauthenticated or replayed. */
    public long refusedCount() {
        return control.refusedCount() + log.refusedCount() + snapshots.refusedCount();
    }

    /**
     * Encodes a handshake request for the member, if one is needed and the backoff has elapsed.
     *
     * @return the length of the request in {@link #encoded()}, or 0 if there is nothing to send.
     */
    public int encodeRequest(final int member, final long nowNs) {
        final Peer peer = peers[member];
        if (nowNs - peer.notBeforeNs < 0) {
            return 0;
        }
        final boolean needsNewKey = keys.receiveKeys(member) == null || peer.hasFailedMac && nowNs - peer.lastVerifiedNs > SILENCE_NS;
        // A silent member may have restarted on an empty disk. It then learns this member's endpoint only from a handshake request.
        final boolean isSilent = nowNs - peer.lastVerifiedNs > SILENCE_NS;
        if (keys.sendKey(member) != null && !peer.isRekeyDue && !needsNewKey && !isSilent) {
            return 0;
        }
        if (peer.pendingSessionId == 0) {
            peer.pendingSessionId = newSessionId();
            peer.pendingSinceNs = nowNs;
        } else if (!isRequired && nowNs - peer.pendingSinceNs > SILENCE_NS && nowNs - peer.lastWithoutMacNs < SILENCE_NS) {
            // The peer ignores the handshake but sends messages without MACs, so it was restarted without the secret. Stop sending MACs.
            keys.sendKey(member, null);
        }
        peer.lastRequestNs = nowNs;
        peer.notBeforeNs = nowNs + peer.pauseNs;
        peer.pauseNs = Math.min(REQUEST_BACKOFF_MAX_NS, 2 * peer.pauseNs);
        return codec.encode(
            AuthHeader.KEY_REQUEST, selfId, member, needsNewKey ? HandshakeCodec.FLAG_NEEDS_NEW_KEY : 0, peer.pendingSessionId, endpoint);
    }

    private long newSessionId() {
        long sessionId = 0;
        while (sessionId == 0) {
            sessionId = random.nextLong();
        }
        return sessionId;
    }

    /** Returns the buffer with the last encoded handshake message. The next {@link #encodeRequest} or {@link #encodeResponse} overwrites it. */
    public DirectBuffer encoded() {
        return codec.encoded();
    }

    /** Returns true if the message is a handshake request or response, which must be passed to {@link #onHandshake}. */
    public static boolean isHandshake(final DirectBuffer buffer, final int offset, final int length) {
        return HandshakeCodec.isHandshake(buffer, offset, length);
    }

    /** Returns the unverified sender id of a handshake message, from 0 to 255. */
    public static int senderOf(final DirectBuffer buffer, final int offset) {
        return HandshakeCodec.from(buffer, offset);
    }

    /**
     * Verifies and processes a handshake request or response.
     *
     * @return the id of the member that now expects a response, or -1 if none does.
     */
    public int onHandshake(final DirectBuffer buffer, final int offset, final int length, final long nowNs) {
        final int from = HandshakeCodec.from(buffer, offset);
        if (from >= Membership.MEMBERS_MAX || from == selfId || HandshakeCodec.to(buffer, offset) != selfId) {
            control.refuse();
            return -1;
        }
        final Peer peer = peers[from];
        if (!codec.hasValidMac(buffer, offset, length)) {
            peer.lastWrongSecretNs = nowNs;
            control.refuse();
            return -1;
        }
        final long sessionId = HandshakeCodec.sessionId(buffer, offset);
        if (HandshakeCodec.isRequest(buffer, offset)) {
            if (HandshakeCodec.needsNewKey(buffer, offset) && sessionId != peer.rekeyRequestId) {
                peer.rekeyRequestId = sessionId;
                peer.isRekeyDue = true;
                if (peer.pendingSessionId != 0) {
                    // The peer is reachable again, so reset the backoff of the outstanding request.
                    peer.pauseNs = REQUEST_BACKOFF_MIN_NS;
                    peer.notBeforeNs = peer.lastRequestNs + REQUEST_BACKOFF_MIN_NS;
                }
            }
            return from;
        }
        final byte[] nonce = HandshakeCodec.body(buffer, offset);
        if (peer.pendingSessionId != 0 && sessionId == peer.pendingSessionId && nonce.length == HandshakeCodec.NONCE_LENGTH) {
            keys.sendKey(from, codec.sessionKey(0, selfId, from, sessionId, nonce));
            peer.pendingSessionId = 0;
            peer.isRekeyDue = false;
            peer.pauseNs = REQUEST_BACKOFF_MIN_NS;
            peer.notBeforeNs = nowNs + REQUEST_BACKOFF_MAX_NS;
        }
        return -1;
    }

    /** Returns the endpoint in a handshake request that {@link #onHandshake} accepted: null if it is malformed, empty if the sender has none. */
    public static String endpointOf(final DirectBuffer buffer, final int offset) {
        return Endpoints.decode(HandshakeCodec.body(buffer, offset));
    }

    /**
     * Encodes the response to a handshake request that {@link #onHandshake} just accepted.
     *
     * @return the length of the response in {@link #encoded()}, or 0 if the member's rate limit is reached.
     */
    public int encodeResponse(final DirectBuffer buffer, final int offset, final long nowNs) {
        final int member = HandshakeCodec.from(buffer, offset);
        final long sessionId = HandshakeCodec.sessionId(buffer, offset);
        final Peer peer = peers[member];
        int oldest = 0;
        for (int i = 0; i < RESPONSES_MAX; i++) {
            if (peer.respondedSessionIds[i] == sessionId && nowNs - peer.respondedNs[i] < RESPONSE_WINDOW_NS) {
                return 0;
            }
            oldest = peer.respondedNs[i] - peer.respondedNs[oldest] < 0 ? i : oldest;
        }
        if (nowNs - peer.respondedNs[oldest] < RESPONSE_WINDOW_NS) {
            return 0;
        }
        peer.respondedSessionIds[oldest] = sessionId;
        peer.respondedNs[oldest] = nowNs;
        peer.isNonceUnused = true;
        return codec.encode(AuthHeader.KEY_RESPONSE, selfId, member, 0, sessionId, peer.nonce);
    }

    /** Returns true if an authenticated message from the member arrived within the last {@link #SILENCE_NS}. */
    public boolean hasRecentMessage(final int member, final long nowNs) {
        return keys.receiveKeys(member) != null && nowNs - peers[member].lastVerifiedNs < SILENCE_NS;
    }

    /**
     * Verifies a first fragment like {@link AuthenticatedStream#verifyFirstFragment}, but also accepts the start of a new session.
     *
     * @return true if the message should be reassembled.
     */
    public boolean verifyFirstFragment(final AuthenticatedStream stream, final DirectBuffer buffer, final int offset, final int length) {
        if (!AuthenticatedStream.hasMacHeader(buffer, offset, length)) {
            return acceptsWithoutMac(stream);
        }
        tryInstallReceiveKey(stream, buffer, offset, length, true);
        return stream.verifyFirstFragment(buffer, offset, length);
    }

    /** Verifies a complete message like {@link AuthenticatedStream#verify}, but also accepts the start of a new session. */
    public boolean verify(
        final AuthenticatedStream stream,
        final DirectBuffer buffer,
        final int offset,
        final int length,
        final Object image,
        final long position,
        final long nowNs) {
        tryInstallReceiveKey(stream, buffer, offset, length, false);
        if (!stream.verify(buffer, offset, length, image, position)) {
            return false;
        }
        final Peer peer = peers[AuthenticatedStream.from(buffer, offset)];
        peer.lastVerifiedNs = nowNs;
        peer.hasFailedMac = false;
        return true;
    }

    /** Installs the receive key of an unknown session, if a handshake response is outstanding and the message verifies under its nonce. */
    private void tryInstallReceiveKey(
        final AuthenticatedStream stream, final DirectBuffer buffer, final int offset, final int length, final boolean isBegin) {
        if (!stream.isHeaderValid(buffer, offset) || stream.isSessionKnown(buffer, offset)) {
            return;
        }
        final int from = AuthenticatedStream.from(buffer, offset);
        final Peer peer = peers[from];
        peer.hasFailedMac = true;
        for (int secret = 0; peer.isNonceUnused && secret < codec.secretCount(); secret++) {
            final MacKey candidate = codec.sessionKey(secret, from, selfId, AuthenticatedStream.session(buffer, offset), peer.nonce);
            if (isBegin ? stream.isHeaderMacValid(candidate, buffer, offset) : stream.isMacValid(candidate, buffer, offset, length)) {
                keys.addReceiveKey(from, candidate);
                random.nextBytes(peer.nonce);
                peer.isNonceUnused = false;
            }
        }
    }

    /** Records that a hello message without a MAC arrived in the member's name. */
    public void onHelloWithoutMac(final int member, final long nowNs) {
        peers[member].lastWithoutMacNs = nowNs;
        peers[member].isRekeyDue |= !isRequired;
    }

    /** Returns a warning that lists the members that fail to authenticate and gives the remedy, or an empty string if there are none. */
    public String notice(final long nowNs) {
        final StringBuilder plain = new StringBuilder();
        final StringBuilder wrongSecret = new StringBuilder();
        for (int id = 0; id < peers.length; id++) {
            if (hasRecentMessage(id, nowNs)) {
                continue;
            }
            if (nowNs - peers[id].lastWrongSecretNs < NOTICE_NS) {
                wrongSecret.append(wrongSecret.isEmpty() ? "" : ", ").append(id);
            } else if (isRequired && nowNs - peers[id].lastWithoutMacNs < NOTICE_NS) {
                plain.append(plain.isEmpty() ? "" : ", ").append(id);
            }
        }
        if (!wrongSecret.isEmpty()) {
            return "members " + wrongSecret + " have another secret than this one: give all of them the same, or name both while you exchange it" +
                " (cluster.secrets.accepted)";
        }
        return plain.isEmpty() ? "" : "members " + plain + " do not authenticate and are ignored: they have no secret; "
            + "until they have it, start this member with cluster.members.proof=accept";
    }
}
