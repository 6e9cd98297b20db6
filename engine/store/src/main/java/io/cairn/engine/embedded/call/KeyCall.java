package io.cairn.engine.embedded.call;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The arguments and the result of a blocking call on one key. It comes from {@link KeyCalls}, so that a warm call allocates nothing. It belongs to
 * the thread that took it, until it is closed. Submitting and completing its {@link Call} publish the fields.
 *
 * <p>It is reused only when nobody else can reach that call. A reply has completed it, so it has left the window and its retry queues. It is in no
 * {@link CallQueue}. And the thread that completed it has released it, which may be after its caller has returned; until then the pool passes it
 * over. If the call failed or was abandoned, this object leaves the pool.
 */
public final class KeyCall implements Call.Command, Call.Decoder<Void>, AutoCloseable {
    private static final byte[] EMPTY = new byte[0];
    private static final int KEY_COPY_BYTES_MIN = 64;

    /** Where {@link KeyCalls} keeps this object. */
    final int position;

    private final KeyCalls pool;
    private final AtomicBoolean isInUse = new AtomicBoolean(true);
    private final Call<Void> command = new Call<>(Call.Kind.COMMAND, this, this, null);
    private final Call<Void> orderedQuery = new Call<>(Call.Kind.QUERY, this::sendGet, this::decodeGet, null);
    private final Call<Void> unorderedQuery = new Call<>(Call.Kind.UNORDERED_QUERY, this::sendGet, this::decodeGet, null);
    private final UnsafeBuffer keyArray = new UnsafeBuffer(EMPTY);
    private final UnsafeBuffer valueArray = new UnsafeBuffer(EMPTY);
    private final Bytes key = new Bytes();
    private final Bytes value = new Bytes();
    /** The call that was last given to a connection, until it is reset; otherwise null. */
    private Call<Void> submitted;
    /** The calls among which this one is counted as open, or null. */
    private StoreCalls owner;
    private Call.Kind kind;
    /** Null if the call has no timeout. */
    private CallDeadline deadline;
    private byte[] keyCopy = EMPTY;
    private boolean isDelete;
    /** Receives the value of a get; null if nobody wants it. The thread that decodes the reply uses it only while it holds this object's monitor. */
    private MutableDirectBuffer target;
    private int targetOffset;
    private int targetCapacity;
    private int valueLength;
    private int tableId;
    private long ttlMs;
    private int status;
    private long index;

    KeyCall(final KeyCalls pool, final int position) {
        this.pool = pool;
        this.position = position;
    }

    /** Makes {@link #close} end a call that its store counts as open. */
    void openIn(final StoreCalls calls, final Call.Kind callKind, final CallDeadline callDeadline) {
        owner = calls;
        kind = callKind;
        deadline = callDeadline;
    }

    public KeyCall put(final int table, final byte[] keyBytes, final byte[] valueBytes, final long timeToLiveMs) {
        keyArray.wrap(keyBytes);
        valueArray.wrap(valueBytes);
        return put(table, keyArray, 0, keyBytes.length, valueArray, 0, valueBytes.length, timeToLiveMs);
    }

    public KeyCall put(
        final int table, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength, final DirectBuffer valueBuffer,
        final int valueOffset, final int length, final long timeToLiveMs) {
        key.wrap(keyBuffer, keyOffset, keyLength);
        value.wrap(valueBuffer, valueOffset, length);
        isDelete = false;
        tableId = table;
        ttlMs = timeToLiveMs;
        return this;
    }

    public KeyCall delete(final int table, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        key.wrap(keyBuffer, keyOffset, keyLength);
        isDelete = true;
        tableId = table;
        return this;
    }

    /** Prepares a get of the key at the start of an array. */
    public KeyCall get(final int table, final byte[] keyBytes, final int keyLength) {
        keyArray.wrap(keyBytes);
        key.wrap(keyArray, 0, keyLength);
        tableId = table;
        return this;
    }

    /** Makes a get copy its value into a part of a buffer, if it fits. */
    public KeyCall into(final MutableDirectBuffer buffer, final int offset, final int capacity) {
        target = buffer;
        targetOffset = offset;
        targetCapacity = capacity;
        return this;
    }

    /** Copies a valid key to the start of an array that belongs to this object, because the readers of the live state search for arrays. */
    public byte[] copyKey(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        if (keyLength > keyCopy.length) {
            keyCopy = new byte[Math.max(KEY_COPY_BYTES_MIN, BitUtil.findNextPositivePowerOfTwo(keyLength))];
        }
        keyBuffer.getBytes(keyOffset, keyCopy, 0, keyLength);
        return keyCopy;
    }

    @Override
    public void encode(final CommandEncoder to) {
        if (isDelete) {
            to.delete(tableId, key);
        } else {
            to.put(tableId, key, value, ttlMs);
        }
    }

    private long sendGet(final CallWindow to) {
        return to.requests().get(tableId, key.buffer(), key.offset(), key.length());
    }

    private synchronized Void decodeGet(final int replyStatus, final long logIndex, final KeyValueReplies replies) {
        if (target != null && replyStatus != ApplyStatus.NOT_FOUND) {
            valueLength = replies.value(value).length();
            if (valueLength <= targetCapacity) {
                target.putBytes(targetOffset, value.buffer(), value.offset(), valueLength);
            }
        }
        return decode(replyStatus, logIndex, replies);
    }

    /** The reply to an abandoned get may still come, and must not reach a buffer that its caller has taken back. */
    private synchronized void withdrawTarget() {
        target = null;
    }

    @Override
    public Void decode(final int replyStatus, final long logIndex, final KeyValueReplies replies) {
        status = replyStatus;
        index = logIndex;
        return null;
    }

    /** Returns the call for a connection, and notes that it is in use. */
    Call<Void> beginCommand() {
        submitted = command;
        command.deadline = deadline;
        return command;
    }

    /** Returns the prepared get for a connection, and notes that it is in use. */
    Call<Void> beginGet(final boolean isOrdered) {
        submitted = isOrdered ? orderedQuery : unorderedQuery;
        submitted.deadline = deadline;
        return submitted;
    }

    CallDeadline deadline() {
        return deadline;
    }

    public int status() {
        return status;
    }

    public int valueLength() {
        return valueLength;
    }

    public long index() {
        return index;
    }

    boolean tryReuse() {
        if (isInUse.get() || !isInUse.compareAndSet(false, true)) {
            return false;
        }
        if (submitted != null) {
            if (!submitted.isReleased || submitted.isQueued) {
                isInUse.set(false);
                return false;
            }
            submitted.reset();
            submitted = null;
        }
        return true;
    }

    /** Lets go of the caller's memory, and ends the open call. */
    @Override
    public void close() {
        if (owner != null) {
            owner.endCall(kind);
            owner = null;
        }
        final boolean isReusable = submitted == null || submitted.hasSucceeded() && submitted.request != null;
        if (!isReusable) {
            withdrawTarget();
        }
        target = null;
        keyArray.wrap(EMPTY);
        valueArray.wrap(EMPTY);
        key.clear();
        value.clear();
        if (isReusable) {
            isInUse.setRelease(false);
        } else {
            pool.remove(this);
        }
    }
}
