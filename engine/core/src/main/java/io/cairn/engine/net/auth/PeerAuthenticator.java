package io.cairn.engine.net.auth;

import io.cairn.engine.net.Endpoints;
import io.cairn.engine.raft.Membership;
import org.agrona.DirectBuffer;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Agrees with every other member on a key for each direction, and knows the streams that are sealed with them. Whoever is to seal asks, and whoever
 * is to check answers:
 *
 * <pre>
 *   sender                                                  receiver
 *      │ ─── ASK(number) ─────────────────────────────────────►│   again and again, until it is answered
 *      │ ◄── ANSWER(number, drawn bytes) ───────────────────────│
 *   has the key                                                │
 *      │ ─── message sealed in session number ─────────────────►│   finds the key in it, and draws other bytes for the next session
 * </pre>
 *
 * <p><b>Nothing repeated is taken.</b> A key is made of bytes that both drew for it. The receiver takes a new session only with the bytes that it
 * drew last, which it forgets with the first message of that session; so no session begins a second time, in this run or after it. Within a session
 * the counters of {@link AuthenticatedStream} grow. An answer counts only for the number that is being asked with.
 *
 * <p><b>A stranger ends nothing.</b> A key stays until a better one was agreed on, and both messages carry a code made with the secret. An old
 * question that is said again gets at most another answer, which goes to where the member is and not to whoever asked. For one member a few questions
 * are answered in {@link #ANSWER_NS}, each number once, so that repeating old ones does not keep the new one from its answer. A message of an unknown
 * session costs a hash only while an answer is out that nobody has made use of.
 *
 * <p><b>Who starts again is understood again.</b> A member that cannot verify what another seals says so with its question, and the other asks for a
 * new key: at the start, and whenever nothing good was heard for {@link #SILENCE_NS} while something was that is not. Introductions go to every
 * member four times a second, so there is always something to hear.
 *
 * <p>Owner: the Sequencer's thread. {@link #sendsPlain} and {@link #takesPlain} may be asked by any, and each stream has an owner of its own.
 */
public final class PeerAuthenticator {
    private static final int CONTROL = 1;
    private static final int LOG = 2;
    private static final int SNAPSHOTS = 3;
    private static final long ASK_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long ASK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long ANSWER_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int ANSWERS = 8;
    private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long NOTICE_NS = TimeUnit.SECONDS.toNanos(3);
    private static final long NEVER_NS = TimeUnit.DAYS.toNanos(1);

    /** What is known of another member. Times that never were lie long ago. */
    private static final class Peer {
        private final long[] answeredNumbers = new long[ANSWERS];
        private final long[] answeredNs = new long[ANSWERS];
        private final byte[] nonce = new byte[HandshakeCodec.NONCE_LENGTH];
        /** An answer with the nonce is out, and no session began with it. */
        private boolean isExpected;
        /** Number of the question that waits for its answer, or 0. */
        private long asking;
        private long askingSinceNs;
        private long askedNs;
        private long notBeforeNs;
        private long pauseNs = ASK_MIN_NS;
        /** There is a key, and it wants a new one. */
        private boolean isDue;
        private long urgedBy;
        private boolean isGarbled;
        private long heardNs;
        private long plainNs;
        private long strangeNs;

        private Peer(final long nowNs) {
            notBeforeNs = nowNs;
            heardNs = nowNs - NEVER_NS;
            plainNs = heardNs;
            strangeNs = heardNs;
            for (int i = 0; i < ANSWERS; i++) {
                answeredNs[i] = heardNs;
            }
        }
    }

    private final int selfId;
    private final byte[] endpoint;
    private final boolean isRequired;
    private final MacKeys keys = new MacKeys();
    private final AuthenticatedStream control;
    private final AuthenticatedStream log;
    private final AuthenticatedStream snapshots;
    private final HandshakeCodec codec;
    private final SecureRandom random = new SecureRandom();
    private final Peer[] peers = new Peer[Membership.MEMBERS_MAX];

    /**
     * @param selfId     this member.
     * @param endpoint   where it is to be found; null in shared memory.
     * @param secrets    keys that come of the cluster's secret: the own one, then those that are taken of others as well.
     * @param isRequired whether members that prove nothing are not heard; otherwise they are, and are spoken to as they speak.
     * @param nowNs      monotonic time.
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

    /** @return whether members that prove nothing are not heard. */
    public boolean isRequired() {
        return isRequired;
    }

    /** @return the stream of short messages; owned by the Sequencer's thread. */
    public AuthenticatedStream control() {
        return control;
    }

    /** @return the stream of entries; owned by the Sequencer's thread. */
    public AuthenticatedStream log() {
        return log;
    }

    /** @return the stream of snapshots; owned by the Snapshotter's thread. */
    public AuthenticatedStream snapshots() {
        return snapshots;
    }

    /**
     * @param member that is sent something.
     * @return true when it gets messages without a seal: it may be one that knows none.
     */
    public boolean sendsPlain(final int member) {
        return !isRequired && keys.own(member) == null;
    }

    /**
     * @param stream that a message without a seal came by.
     * @return whether it is taken.
     */
    public boolean takesPlain(final AuthenticatedStream stream) {
        return !isRequired || stream.refuse();
    }

    /** @return messages of all streams that were dropped because no member of this cluster sealed them, or because they were not new. */
    public long refusedCount() {
        return control.refusedCount() + log.refusedCount() + snapshots.refusedCount();
    }

    /**
     * Ask a member for what a key is made of, where one is wanted.
     *
     * @param member that can be reached.
     * @param nowNs  monotonic time.
     * @return length of the question in {@link #encoded()}; 0 where nothing is to be asked now.
     */
    public int ask(final int member, final long nowNs) {
        final Peer peer = peers[member];
        if (nowNs - peer.notBeforeNs < 0) {
            return 0;
        }
        final boolean isDeaf = keys.heard(member) == null || peer.isGarbled && nowNs - peer.heardNs > SILENCE_NS;
        // A member on an empty disk may not know this one. It learns where to answer only from a question.
        final boolean isSilent = nowNs - peer.heardNs > SILENCE_NS;
        if (keys.own(member) != null && !peer.isDue && !isDeaf && !isSilent) {
            return 0;
        }
        if (peer.asking == 0) {
            peer.asking = newNumber();
            peer.askingSinceNs = nowNs;
        } else if (!isRequired && nowNs - peer.askingSinceNs > SILENCE_NS && nowNs - peer.plainNs < SILENCE_NS) {
            // It speaks, and not as it did: its program is an older one now.
            keys.own(member, null);
        }
        peer.askedNs = nowNs;
        peer.notBeforeNs = nowNs + peer.pauseNs;
        peer.pauseNs = Math.min(ASK_MAX_NS, 2 * peer.pauseNs);
        return codec.encode(AuthHeader.ASK, selfId, member, isDeaf ? HandshakeCodec.FLAG_DEAF : 0, peer.asking, endpoint);
    }

    private long newNumber() {
        long number = 0;
        while (number == 0) {
            number = random.nextLong();
        }
        return number;
    }

    /** @return what is to be sent, until the next is asked for. */
    public DirectBuffer encoded() {
        return codec.encoded();
    }

    /**
     * @param buffer that holds a message.
     * @param offset of it.
     * @param length of it.
     * @return whether it is one for {@link #hear}.
     */
    public static boolean isHandshake(final DirectBuffer buffer, final int offset, final int length) {
        return HandshakeCodec.isHandshake(buffer, offset, length);
    }

    /** @return the member that a message which {@link #isHandshake} claims to be from, 0 to 255. */
    public static int senderOf(final DirectBuffer buffer, final int offset) {
        return HandshakeCodec.from(buffer, offset);
    }

    /**
     * Take a question or an answer.
     *
     * @param buffer that holds it.
     * @param offset of it.
     * @param length of it.
     * @param nowNs  monotonic time.
     * @return the member that wants an answer; −1 for none.
     */
    public int hear(final DirectBuffer buffer, final int offset, final int length, final long nowNs) {
        final int from = HandshakeCodec.from(buffer, offset);
        if (from >= Membership.MEMBERS_MAX || from == selfId || HandshakeCodec.to(buffer, offset) != selfId) {
            control.refuse();
            return -1;
        }
        final Peer peer = peers[from];
        if (!codec.isGenuine(buffer, offset, length)) {
            peer.strangeNs = nowNs;
            control.refuse();
            return -1;
        }
        final long number = HandshakeCodec.number(buffer, offset);
        if (HandshakeCodec.isAsk(buffer, offset)) {
            if (HandshakeCodec.isDeaf(buffer, offset) && number != peer.urgedBy) {
                peer.urgedBy = number;
                peer.isDue = true;
                if (peer.asking != 0) {
                    // It was not there to answer before, and is now.
                    peer.pauseNs = ASK_MIN_NS;
                    peer.notBeforeNs = peer.askedNs + ASK_MIN_NS;
                }
            }
            return from;
        }
        final byte[] nonce = HandshakeCodec.body(buffer, offset);
        if (peer.asking != 0 && number == peer.asking && nonce.length == HandshakeCodec.NONCE_LENGTH) {
            keys.own(from, codec.sessionKey(0, selfId, from, number, nonce));
            peer.asking = 0;
            peer.isDue = false;
            peer.pauseNs = ASK_MIN_NS;
            peer.notBeforeNs = nowNs + ASK_MAX_NS;
        }
        return -1;
    }

    /**
     * @param buffer that holds a question which was {@link #hear heard}.
     * @param offset of it.
     * @return where the member says that it is; null where that makes no sense or is not known.
     */
    public static String endpointOf(final DirectBuffer buffer, final int offset) {
        return Endpoints.decode(HandshakeCodec.body(buffer, offset));
    }

    /**
     * Answer a question that was just heard.
     *
     * @param buffer that holds it.
     * @param offset of it.
     * @param nowNs  monotonic time.
     * @return length of the answer in {@link #encoded()}; 0 where that member was answered enough for now.
     */
    public int answer(final DirectBuffer buffer, final int offset, final long nowNs) {
        final int member = HandshakeCodec.from(buffer, offset);
        final long number = HandshakeCodec.number(buffer, offset);
        final Peer peer = peers[member];
        int oldest = 0;
        for (int i = 0; i < ANSWERS; i++) {
            if (peer.answeredNumbers[i] == number && nowNs - peer.answeredNs[i] < ANSWER_NS) {
                return 0;
            }
            oldest = peer.answeredNs[i] - peer.answeredNs[oldest] < 0 ? i : oldest;
        }
        if (nowNs - peer.answeredNs[oldest] < ANSWER_NS) {
            return 0;
        }
        peer.answeredNumbers[oldest] = number;
        peer.answeredNs[oldest] = nowNs;
        peer.isExpected = true;
        return codec.encode(AuthHeader.ANSWER, selfId, member, 0, number, peer.nonce);
    }

    /**
     * @param member of the cluster.
     * @param nowNs  monotonic time.
     * @return whether something that it sealed was taken a moment ago.
     */
    public boolean isHeard(final int member, final long nowNs) {
        return keys.heard(member) != null && nowNs - peers[member].heardNs < SILENCE_NS;
    }

    /**
     * Judge the first of several fragments, as {@link AuthenticatedStream#begins} does, of a session that may be new.
     *
     * @param stream it came by.
     * @param buffer that holds it.
     * @param offset of it.
     * @param length of it.
     * @return whether the others are worth being kept.
     */
    public boolean begins(final AuthenticatedStream stream, final DirectBuffer buffer, final int offset, final int length) {
        if (!AuthenticatedStream.isSealed(buffer, offset, length)) {
            return takesPlain(stream);
        }
        meet(stream, buffer, offset, length, true);
        return stream.begins(buffer, offset, length);
    }

    /**
     * Judge a sealed message, as {@link AuthenticatedStream#isGood} does, of a session that may be new.
     *
     * @param stream   it came by.
     * @param buffer   that holds it.
     * @param offset   of the seal.
     * @param length   of seal and message.
     * @param image    it came by.
     * @param position its place there.
     * @param nowNs    monotonic time.
     * @return true when it is to be taken or held.
     */
    public boolean isGood(
        final AuthenticatedStream stream,
        final DirectBuffer buffer,
        final int offset,
        final int length,
        final Object image,
        final long position,
        final long nowNs) {
        meet(stream, buffer, offset, length, false);
        if (!stream.isGood(buffer, offset, length, image, position)) {
            return false;
        }
        final Peer peer = peers[AuthenticatedStream.from(buffer, offset)];
        peer.heardNs = nowNs;
        peer.isGarbled = false;
        return true;
    }

    /** A session that is not known: where an answer is out, it may be the one that was asked for. */
    private void meet(final AuthenticatedStream stream, final DirectBuffer buffer, final int offset, final int length, final boolean isBegin) {
        if (!stream.isAddressed(buffer, offset) || stream.isSessionKnown(buffer, offset)) {
            return;
        }
        final int from = AuthenticatedStream.from(buffer, offset);
        final Peer peer = peers[from];
        peer.isGarbled = true;
        for (int secret = 0; peer.isExpected && secret < codec.secretCount(); secret++) {
            final MacKey candidate = codec.sessionKey(secret, from, selfId, AuthenticatedStream.session(buffer, offset), peer.nonce);
            if (isBegin ? stream.isBeginOf(candidate, buffer, offset) : stream.isCodeOf(candidate, buffer, offset, length)) {
                keys.hear(from, candidate);
                random.nextBytes(peer.nonce);
                peer.isExpected = false;
            }
        }
    }

    /**
     * A member introduced itself without a seal.
     *
     * @param member that says so, or somebody in its name.
     * @param nowNs  monotonic time.
     */
    public void onPlain(final int member, final long nowNs) {
        peers[member].plainNs = nowNs;
        peers[member].isDue |= !isRequired;
    }

    /**
     * @param nowNs monotonic time.
     * @return why members that are there are not heard, and what to do; empty where nothing is the matter.
     */
    public String notice(final long nowNs) {
        final StringBuilder plain = new StringBuilder();
        final StringBuilder strange = new StringBuilder();
        for (int id = 0; id < peers.length; id++) {
            if (isHeard(id, nowNs)) {
                continue;
            }
            if (nowNs - peers[id].strangeNs < NOTICE_NS) {
                strange.append(strange.isEmpty() ? "" : ", ").append(id);
            } else if (isRequired && nowNs - peers[id].plainNs < NOTICE_NS) {
                plain.append(plain.isEmpty() ? "" : ", ").append(id);
            }
        }
        if (!strange.isEmpty()) {
            return "members " + strange + " have another secret than this one: give all of them the same, or name both while you exchange it" +
                " (cluster.secrets.accepted)";
        }
        return plain.isEmpty() ? "" : "members " + plain + " do not authenticate and are ignored: they have no secret, or run an older version; "
            + "while you upgrade, start this member with cluster.members.proof=accept";
    }
}
