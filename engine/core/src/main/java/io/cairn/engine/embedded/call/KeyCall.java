package io.cairn.engine.embedded.call;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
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

    /** Where {@link KeyCalls} keeps this object. */
    final int position;

    private final KeyCalls pool;
    private final AtomicBoolean isInUse = new AtomicBoolean(true);
    private final Call<Void> command = new Call<>(Call.Kind.COMMAND, this, this, null);
    private final UnsafeBuffer keyArray = new UnsafeBuffer(EMPTY);
    private final UnsafeBuffer valueArray = new UnsafeBuffer(EMPTY);
    private final Bytes key = new Bytes();
    private final Bytes value = new Bytes();
    /** The call that was last given to a connection, until it is reset; otherwise null. */
    private Call<Void> submitted;
    private int tableId;
    private long ttlMs;
    private int status;
    private long index;

    KeyCall(final KeyCalls pool, final int position) {
        this.pool = pool;
        this.position = position;
    }

    public KeyCall put(final int table, final byte[] keyBytes, final byte[] valueBytes, final long timeToLiveMs) {
        keyArray.wrap(keyBytes);
        valueArray.wrap(valueBytes);
        key.wrap(keyArray, 0, keyBytes.length);
        value.wrap(valueArray, 0, valueBytes.length);
        tableId = table;
        ttlMs = timeToLiveMs;
        return this;
    }

    @Override
    public void encode(final CommandEncoder to) {
        to.put(tableId, key, value, ttlMs);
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
        return command;
    }

    /** Runs the write through a connection, and throws unless it has succeeded. The deadline may be null. */
    void runThrough(final StoreConnection connection, final CallDeadline deadline) {
        final Call<Void> call = beginCommand();
        call.deadline = deadline;
        if (!connection.submit(call)) {
            throw call.unfinishedError();
        }
        if (!call.hasSucceeded()) {
            connection.await(call.toFuture());
        }
    }

    int status() {
        return status;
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

    /** Lets go of the caller's memory. */
    @Override
    public void close() {
        keyArray.wrap(EMPTY);
        valueArray.wrap(EMPTY);
        final boolean isReusable = submitted == null || submitted.hasSucceeded() && submitted.request != null;
        if (isReusable) {
            isInUse.setRelease(false);
        } else {
            pool.remove(this);
        }
    }
}
