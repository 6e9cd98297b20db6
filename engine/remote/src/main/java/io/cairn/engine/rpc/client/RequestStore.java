package io.cairn.engine.rpc.client;

import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.rpc.protocol.RequestEntry;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Keeps one client's requests, in order and in wire format, until they are answered, so that they can be resent unchanged after a lost connection. It
 * consists of a ring of bytes and a ring of per-request state, and does not allocate after construction. Owned by the client's network thread.
 *
 * <p>A request is WAITING before it is sent and while it awaits a retry, SENT once it is on the current connection, and DONE once it is answered.
 */
final class RequestStore {
    static final byte DONE = 0;
    static final byte WAITING = 1;
    static final byte SENT = 2;

    private final UnsafeBuffer bytes;
    private final int capacity;
    private final int mask;
    private final long[] correlationIds;
    private final int[] offsets;
    private final byte[] states;
    private final boolean[] attempted;
    private final boolean[] mustFail;
    private final long[] sequenceOfSlot;
    private long head;
    private long tail;
    private int writeOffset;
    private long sentBytes;

    /**
     * @param lengthBytes the length of the byte ring, a power of two.
     * @param inFlightMax the maximum number of unanswered requests.
     */
    RequestStore(final int lengthBytes, final int inFlightMax) {
        capacity = lengthBytes;
        bytes = RingMemory.allocate(lengthBytes, "bufferLength");
        final int entries = BitUtil.findNextPositivePowerOfTwo(2 * inFlightMax);
        mask = entries - 1;
        correlationIds = new long[entries];
        offsets = new int[entries];
        states = new byte[entries];
        attempted = new boolean[entries];
        mustFail = new boolean[entries];
        sequenceOfSlot = new long[inFlightMax];
    }

    /** Copies a request from the client's ring. Returns false if the store is full. */
    boolean add(final int type, final int slot, final DirectBuffer ring, final int offset, final int length) {
        final int payloadLength = length - IngressDescriptor.HEADER_LENGTH;
        final int entryLength = RequestEntry.alignedLength(payloadLength);
        final int at = allocate(entryLength);
        if (at < 0) {
            return false;
        }
        final long correlationId = IngressDescriptor.correlationId(ring, offset);
        RequestEntry.encodeHeader(
            bytes,
            at,
            correlationId,
            IngressDescriptor.payloadCrc(ring, offset),
            payloadLength,
            IngressDescriptor.flags(ring, offset),
            type);
        bytes.putBytes(at + RequestEntry.HEADER_LENGTH, ring, offset + IngressDescriptor.HEADER_LENGTH, payloadLength);
        final int entry = (int)tail & mask;
        correlationIds[entry] = correlationId;
        offsets[entry] = at;
        states[entry] = WAITING;
        attempted[entry] = false;
        mustFail[entry] = false;
        sequenceOfSlot[slot] = tail;
        tail++;
        writeOffset = at + entryLength;
        return true;
    }

    /** Frees the byte ring. The store must not be used afterwards. */
    void release() {
        RingMemory.release(bytes);
    }

    /**
     * Returns the offset for a new entry, or -1 if there is no room. Space is reclaimed as the oldest requests are answered. An entry is never split:
     * if it does not fit at the end of the ring, it goes at the start.
     */
    private int allocate(final int entryLength) {
        if (tail - head > mask) {
            return -1;
        }
        if (head == tail) {
            return entryLength <= capacity ? 0 : -1;
        }
        final int readOffset = offsets[(int)head & mask];
        if (writeOffset > readOffset) {
            if (entryLength <= capacity - writeOffset) {
                return writeOffset;
            }
            return entryLength < readOffset ? 0 : -1;
        }
        return entryLength < readOffset - writeOffset ? writeOffset : -1;
    }

    /** Returns the sequence of the unanswered request with this correlation id, or -1 if there is none. */
    long find(final long correlationId, final int slot) {
        if (slot >= sequenceOfSlot.length) {
            return -1;
        }
        final long sequence = sequenceOfSlot[slot];
        return sequence >= head && sequence < tail && correlationIds[(int)sequence & mask] == correlationId &&
            state(sequence) != DONE ? sequence : -1;
    }

    void markDone(final long sequence) {
        enterState(sequence, DONE);
        while (head < tail && states[(int)head & mask] == DONE) {
            head++;
        }
    }

    void markWaiting(final long sequence) {
        enterState(sequence, WAITING);
    }

    void markSent(final long sequence) {
        enterState(sequence, SENT);
    }

    private void enterState(final long sequence, final byte state) {
        sentBytes -= state(sequence) == SENT ? entryLength(sequence) : 0;
        sentBytes += state == SENT ? entryLength(sequence) : 0;
        states[(int)sequence & mask] = state;
    }

    /** Returns the total length of the requests that are SENT. */
    long sentBytes() {
        return sentBytes;
    }

    byte state(final long sequence) {
        return states[(int)sequence & mask];
    }

    /** Marks a request whose earlier attempt may have taken effect. */
    void markAttempted(final long sequence) {
        attempted[(int)sequence & mask] = true;
    }

    boolean isAttempted(final long sequence) {
        return attempted[(int)sequence & mask];
    }

    /** Marks a command that must not be sent again. An earlier command of its session was refused, so the member cannot have executed this one. */
    void markToFail(final long sequence) {
        mustFail[(int)sequence & mask] = true;
    }

    boolean mustFail(final long sequence) {
        return mustFail[(int)sequence & mask];
    }

    long head() {
        return head;
    }

    long tail() {
        return tail;
    }

    DirectBuffer bytes() {
        return bytes;
    }

    int offset(final long sequence) {
        return offsets[(int)sequence & mask];
    }

    int payloadLength(final long sequence) {
        return RequestEntry.length(bytes, offset(sequence));
    }

    int entryLength(final long sequence) {
        return RequestEntry.alignedLength(payloadLength(sequence));
    }

    int type(final long sequence) {
        return RequestEntry.type(bytes, offset(sequence));
    }

    long correlationId(final long sequence) {
        return correlationIds[(int)sequence & mask];
    }

    /** Returns true if a member may have received the request and not refused it. */
    boolean isInDoubt(final long sequence) {
        return state(sequence) == SENT || isAttempted(sequence);
    }

    boolean isSessionCommand(final long sequence) {
        return type(sequence) == IngressDescriptor.COMMAND && (RequestEntry.flags(bytes, offset(sequence)) & IngressDescriptor.FLAG_SESSION) != 0;
    }

    /** Returns true for a command or query, which has a message to the state machine. */
    boolean isForMachine(final long sequence) {
        return type(sequence) == IngressDescriptor.COMMAND || type(sequence) == IngressDescriptor.QUERY;
    }

    /** Returns where in {@link #bytes} the message to the state machine starts. */
    int messageOffset(final long sequence) {
        return offset(sequence) + RequestEntry.HEADER_LENGTH + sessionHeaderLength(sequence);
    }

    int messageLength(final long sequence) {
        return payloadLength(sequence) - sessionHeaderLength(sequence);
    }

    private int sessionHeaderLength(final long sequence) {
        return isSessionCommand(sequence) ? EntryDescriptor.SESSION_HEADER_LENGTH : 0;
    }

    /** Returns true if a command without a session is in flight, whose outcome would be unknown if the connection were dropped. */
    boolean hasUnrepeatable() {
        for (long sequence = head; sequence < tail; sequence++) {
            if (isUnrepeatable(sequence)) {
                return true;
            }
        }
        return false;
    }

    boolean isUnrepeatable(final long sequence) {
        return state(sequence) == SENT && type(sequence) == IngressDescriptor.COMMAND && !isSessionCommand(sequence);
    }

    long sessionId(final long sequence) {
        return EntryDescriptor.sessionId(bytes, offset(sequence) + RequestEntry.HEADER_LENGTH);
    }

    long payloadLong(final long sequence) {
        return bytes.getLong(offset(sequence) + RequestEntry.HEADER_LENGTH);
    }
}
