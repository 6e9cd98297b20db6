package io.cairn.engine.net.auth;

import io.cairn.engine.raft.Membership;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Adds MACs to the outgoing messages of one stream between members, and verifies the incoming ones. A little-endian MAC header (the "seal") precedes
 * each message:
 *
 * <pre>
 *   0       8      9    10       11  12       16        24        32       40     56
 *   +-------+------+----+--------+---+--------+---------+---------+--------+------+---------
 *   | SEAL  | from | to | stream | 0 | length | session | counter | begins | code | message ...
 *   +-------+------+----+--------+---+--------+---------+---------+--------+------+---------
 * </pre>
 *
 * <ul>
 * <li><b>code</b>: the first 16 bytes of the HMAC-SHA256 of the other header fields and the message, under the session key. Two members have one
 * session for each direction.
 * <li><b>counter</b>: increases with every message of this stream and session. A message whose counter is not above the last accepted one is a
 * replay, or was reordered by a reconnect. It is dropped like a lost message.
 * <li><b>begins</b>: zero or, if the message may be fragmented, the first 8 bytes of the HMAC of the preceding fields. This authenticates the first
 * fragment, so an unauthenticated peer cannot make the receiver allocate a reassembly buffer.
 * </ul>
 *
 * <p>Owned by the thread that sends and receives on the stream.
 */
public final class AuthenticatedStream {
    /** Length of the MAC header before each message. It is a multiple of eight, so that log records stay aligned. */
    public static final int MAC_HEADER_LENGTH = 56;

    private static final int FROM_OFFSET = 8;
    private static final int TO_OFFSET = 9;
    private static final int STREAM_OFFSET = 10;
    private static final int LENGTH_OFFSET = 12;
    private static final int SESSION_OFFSET = 16;
    private static final int COUNTER_OFFSET = 24;
    private static final int HEADER_MAC_OFFSET = 32;
    private static final int MAC_OFFSET = 40;
    /** Aeron's maximum message length. */
    private static final int MESSAGE_BYTES_MAX = 16 << 20;
    private static final int NONE = -1;

    private final int selfId;
    private final int streamId;
    private final MacKeys keys;
    private final KeyedHash hash = new KeyedHash();
    private final MacKey[] sendKeys = new MacKey[Membership.MEMBERS_MAX];
    private final long[] sendCounters = new long[Membership.MEMBERS_MAX];
    /** The current and previous receive key of each member. {@code acceptedCounters} holds the last counter accepted under each key. */
    private final MacKey[] receiveKeys = new MacKey[2 * Membership.MEMBERS_MAX];
    private final long[] acceptedCounters = new long[2 * Membership.MEMBERS_MAX];
    /** For each member, the image and position of a verified message that Aeron will redeliver because the handler could not accept it. */
    private final Object[] deferredImages = new Object[Membership.MEMBERS_MAX];
    private final long[] deferredPositions = new long[Membership.MEMBERS_MAX];
    private int verifiedFrom;
    private int verifiedSlot;
    private long verifiedCounter;
    private volatile long refusedCount;

    AuthenticatedStream(final int selfId, final int streamId, final MacKeys keys) {
        this.selfId = selfId;
        this.streamId = streamId;
        this.keys = keys;
    }

    /**
     * Loads the current send key for a member, and returns false if none has been agreed yet. Call this before every {@code sign}, because the key
     * may have changed.
     */
    public boolean loadSendKey(final int to) {
        final MacKey key = keys.sendKey(to);
        if (key != sendKeys[to]) {
            sendKeys[to] = key;
            sendCounters[to] = 0;
        }
        return key != null;
    }

    /**
     * Writes the MAC header for a message that fits in one fragment. {@link #loadSendKey} must have returned true for the recipient.
     *
     * @param offset where the header goes; the message starts {@link #MAC_HEADER_LENGTH} bytes later.
     * @param length the length of the message without the header.
     */
    public void sign(final int to, final MutableDirectBuffer buffer, final int offset, final int length) {
        final MacKey key = begin(to, buffer, offset, length);
        buffer.putLong(offset + HEADER_MAC_OFFSET, 0);
        hash.begin(key).add(buffer, offset, MAC_OFFSET).add(buffer, offset + MAC_HEADER_LENGTH, length).end();
        hash.putMac(buffer, offset + MAC_OFFSET);
    }

    /**
     * Writes the MAC header for a message of any length that is given in two parts. {@link #loadSendKey} must have returned true for the recipient.
     *
     * @param offset where the header goes; the first part starts {@link #MAC_HEADER_LENGTH} bytes later.
     * @param length the length of the first part.
     * @param rest the buffer that holds the second part.
     */
    public void sign(
        final int to,
        final MutableDirectBuffer buffer,
        final int offset,
        final int length,
        final DirectBuffer rest,
        final int restOffset,
        final int restLength) {
        final MacKey key = begin(to, buffer, offset, length + restLength);
        buffer.putLong(offset + HEADER_MAC_OFFSET, hash.begin(key).add(buffer, offset, HEADER_MAC_OFFSET).end().word(0));
        hash.begin(key).add(buffer, offset, MAC_OFFSET).add(buffer, offset + MAC_HEADER_LENGTH, length).add(rest, restOffset, restLength).end();
        hash.putMac(buffer, offset + MAC_OFFSET);
    }

    /** Writes the header's plain fields and advances the counter. If the message is then not sent, receivers tolerate the gap in the counters. */
    private MacKey begin(final int to, final MutableDirectBuffer buffer, final int offset, final int length) {
        final MacKey key = sendKeys[to];
        sendCounters[to]++;
        buffer.putLong(offset, AuthHeader.MAC);
        buffer.putByte(offset + FROM_OFFSET, (byte)selfId);
        buffer.putByte(offset + TO_OFFSET, (byte)to);
        buffer.putShort(offset + STREAM_OFFSET, (short)streamId);
        buffer.putInt(offset + LENGTH_OFFSET, length);
        buffer.putLong(offset + SESSION_OFFSET, key.sessionId());
        buffer.putLong(offset + COUNTER_OFFSET, sendCounters[to]);
        return key;
    }

    /** Returns true if a message, or its first fragment, starts with a MAC header. Does not verify the MAC. */
    public static boolean hasMacHeader(final DirectBuffer buffer, final int offset, final int length) {
        return length >= MAC_HEADER_LENGTH && buffer.getLong(offset) == AuthHeader.MAC;
    }

    /** Returns the sender id in the header, which is unverified and may be anything from 0 to 255. */
    static int from(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset + FROM_OFFSET) & 0xFF;
    }

    static long session(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + SESSION_OFFSET);
    }

    /** Returns true if the header names another member as sender, this member as recipient, this stream, and a valid length. */
    boolean isHeaderValid(final DirectBuffer buffer, final int offset) {
        final int from = from(buffer, offset);
        final int length = buffer.getInt(offset + LENGTH_OFFSET);
        final boolean isFromPeer = from < Membership.MEMBERS_MAX && from != selfId;
        final boolean hasValidLength = length >= 0 && length <= MESSAGE_BYTES_MAX;
        return isFromPeer && buffer.getByte(offset + TO_OFFSET) == selfId && buffer.getShort(offset + STREAM_OFFSET) == streamId && hasValidLength;
    }

    /** Returns true if there is a receive key for the message's session. The message must have passed {@link #isHeaderValid}. */
    boolean isSessionKnown(final DirectBuffer buffer, final int offset) {
        return slotOf(from(buffer, offset), session(buffer, offset)) != NONE;
    }

    /**
     * Returns the slot of the session's key, or {@code NONE} if the session is unknown. A new key takes the slot of the retired one. A member has two
     * slots and at most two valid keys, so a slot is always available.
     */
    private int slotOf(final int from, final long session) {
        final MacKeys.ReceiveKeys heard = keys.receiveKeys(from);
        final MacKey key = heard == null ? null : heard.bySessionId(session);
        if (key == null) {
            return NONE;
        }
        final int first = 2 * from;
        if (receiveKeys[first] == key || receiveKeys[first + 1] == key) {
            return receiveKeys[first] == key ? first : first + 1;
        }
        final int slot = heard.contains(receiveKeys[first]) ? first + 1 : first;
        receiveKeys[slot] = key;
        acceptedCounters[slot] = 0;
        return slot;
    }

    /**
     * Verifies the first fragment of a fragmented message, before memory is spent on reassembly.
     *
     * @return true if the header is authentic and is not a replay.
     */
    public boolean verifyFirstFragment(final DirectBuffer buffer, final int offset, final int length) {
        if (hasMacHeader(buffer, offset, length) && isHeaderValid(buffer, offset)) {
            final int slot = slotOf(from(buffer, offset), session(buffer, offset));
            if (slot != NONE && buffer.getLong(offset + COUNTER_OFFSET) > acceptedCounters[slot] && isHeaderMacValid(
                receiveKeys[slot], buffer, offset)) {
                return true;
            }
        }
        return refuse();
    }

    /**
     * Verifies a complete message.
     *
     * @param length the length of the MAC header and the message together.
     * @param image the source image, which with {@code position} identifies a redelivered message; null if messages are never redelivered.
     * @return true if the message is authentic, is addressed to this member and stream, and is not a replay. The caller must then call
     * {@link #accept}     or {@link #defer}.
     */
    public boolean verify(final DirectBuffer buffer, final int offset, final int length, final Object image, final long position) {
        if (!hasMacHeader(buffer, offset, length) || !isHeaderValid(buffer, offset) || buffer.getInt(
            offset + LENGTH_OFFSET) != length - MAC_HEADER_LENGTH) {
            return refuse();
        }
        final int from = from(buffer, offset);
        final int slot = slotOf(from, session(buffer, offset));
        final long counter = buffer.getLong(offset + COUNTER_OFFSET);
        // Reject replays before paying for the hash.
        if (slot == NONE || counter <= acceptedCounters[slot]) {
            return refuse();
        }
        final boolean isDeferred = image != null && deferredImages[from] == image && deferredPositions[from] == position;
        if (!isDeferred && !isMacValid(receiveKeys[slot], buffer, offset, length)) {
            return refuse();
        }
        verifiedFrom = from;
        verifiedSlot = slot;
        verifiedCounter = counter;
        return true;
    }

    boolean refuse() {
        refusedCount++;
        return false;
    }

    /** Verifies the MAC of a complete message. The comparison takes constant time, to prevent timing attacks. */
    boolean isMacValid(final MacKey key, final DirectBuffer buffer, final int offset, final int length) {
        hash.begin(key).add(buffer, offset, MAC_OFFSET).add(buffer, offset + MAC_HEADER_LENGTH, length - MAC_HEADER_LENGTH).end();
        return hash.matchesMac(buffer, offset + MAC_OFFSET);
    }

    boolean isHeaderMacValid(final MacKey key, final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + HEADER_MAC_OFFSET) == hash.begin(key).add(buffer, offset, HEADER_MAC_OFFSET).end().word(0);
    }

    /** Accepts the message that was just verified. From now on, its counter and all lower ones are rejected as replays. */
    public void accept() {
        acceptedCounters[verifiedSlot] = verifiedCounter;
        deferredImages[verifiedFrom] = null;
    }

    /** Records that Aeron will redeliver the message that was just verified. It cannot change in its term buffer, so it is not hashed again. */
    public void defer(final Object image, final long position) {
        deferredImages[verifiedFrom] = image;
        deferredPositions[verifiedFrom] = position;
    }

    /** Returns the number of messages dropped as unauthenticated or replayed. */
    public long refusedCount() {
        return refusedCount;
    }
}
