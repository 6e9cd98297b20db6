package io.cairn.engine.client;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.ScanRange;
import org.agrona.DirectBuffer;

/**
 * An allocation-free, asynchronous key-value client. Each request returns a correlation id immediately, and its reply is passed to a
 * {@link ReplyHandler} when the caller polls. A client's requests take effect in the order they were made, and a query sees all of the client's
 * earlier commands.
 *
 * <p>Every request method returns a correlation id ≥ 0, or a negative {@link ReplyStatus} if the request was not sent:
 * {@link ReplyStatus#BACK_PRESSURED} if the ring buffer or this client's window is full (poll, then retry), {@link ReplyStatus#CLOSED}, or a status
 * that describes an invalid request.
 *
 * <p>Use a client from one thread at a time. Keys and values may be on or off the heap, and are copied before the call returns. Keys have 1 to 32,768
 * bytes.
 */
public interface AsyncKeyValue extends AutoCloseable {
    /** The id of the default table. */
    int DEFAULT_TABLE = 0;

    /** Sets the value of a key. */
    long put(int tableId, DirectBuffer key, int keyOffset, int keyLength, DirectBuffer value, int valueOffset, int valueLength);

    /** Reads a key linearizably. The reply holds the value ({@code KeyValueReplies.value}), or has the status {@code NOT_FOUND}. */
    long get(int tableId, DirectBuffer key, int keyOffset, int keyLength);

    /** Deletes a key. */
    long delete(int tableId, DirectBuffer key, int keyOffset, int keyLength);

    /**
     * Sets the value of a key, with an optional time to live.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link io.cairn.fsm.KeyValueCommands#NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    long put(int tableId, Bytes key, Bytes value, long ttlMs);

    /**
     * Sets a key if it is absent. The reply has the status {@code NOT_MATCHED} if the key exists.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link io.cairn.fsm.KeyValueCommands#NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    long putIfAbsent(int tableId, Bytes key, Bytes value, long ttlMs);

    /**
     * Sets a key if it has the expected value. The reply has the status {@code NOT_MATCHED} if the key is absent or has another value.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link io.cairn.fsm.KeyValueCommands#NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    long compareAndSet(int tableId, Bytes key, Bytes expected, Bytes value, long ttlMs);

    /** Adds to a 64-bit integer stored as decimal text. The reply holds the new value ({@code KeyValueReplies.number}). */
    long increment(int tableId, DirectBuffer key, int keyOffset, int keyLength, long delta);

    /**
     * Deletes keys in a range. The reply holds the number deleted ({@code KeyValueReplies.removed}) and whether any remain.
     *
     * @param from the inclusive lower bound; empty for none.
     * @param to the exclusive upper bound; empty for none.
     * @param keysMax the maximum number of keys to delete, in ascending order; {@link Integer#MAX_VALUE} for no limit.
     * @throws IllegalArgumentException if {@code keysMax} is less than 1.
     */
    long deleteRange(int tableId, Bytes from, Bytes to, int keysMax);

    /**
     * Reads keys and values in key order. The reply holds as many rows as fit ({@code KeyValueReplies.nextRow}).
     *
     * @param range the bounds, direction and limits; may be reused once the call returns.
     */
    long scan(int tableId, ScanRange range);

    /**
     * Writes a batch atomically. If a condition fails, the reply has the status {@code NOT_MATCHED} ({@code KeyValueReplies.failedCondition}). The
     * batch is copied before the call returns.
     */
    default long write(final WriteBatch batch) {
        return command(batch.buffer(), 0, batch.lengthBytes());
    }

    /**
     * Creates a named table unless it exists. The reply holds its id ({@code KeyValueReplies.tableId}).
     *
     * @param name 1 to 64 printable ASCII characters without spaces, not beginning with {@code $}.
     */
    long createTable(Bytes name);

    /** Drops a named table and all its keys. The reply has the status {@code NOT_FOUND} if there is no such table. */
    long dropTable(Bytes name);

    /** Looks up a table by name. The reply holds its id ({@code KeyValueReplies.tableId}), or has the status {@code NOT_FOUND}. */
    long tableByName(Bytes name);

    /** Lists the tables. The reply holds one row per table, with its name and id ({@code KeyValueReplies.rowTableId}). */
    long listTables();

    /** Sends a command that the caller has encoded. For the key-value machine, encode it with {@code io.cairn.fsm.KeyValueCommands}. */
    long command(DirectBuffer command, int offset, int length);

    /** Sends a query that the caller has encoded. */
    long query(DirectBuffer query, int offset, int length);

    /**
     * Passes the available replies to the handler, without waiting. In invoker mode this also drives the engine. Every request gets exactly one
     * reply: if the engine closes or fails, outstanding requests complete with {@link ReplyStatus#UNKNOWN}.
     *
     * @param limit the maximum number of replies to deliver.
     * @return the number of replies delivered.
     */
    int poll(ReplyHandler handler, int limit);

    /**
     * Like {@link #poll(ReplyHandler, int)}, but waits for the first reply.
     *
     * <p>Depending on {@code threading.mode}, the caller runs the engine while it waits, which on few cores is faster than waking another thread.
     * With {@code durability=group} that work includes an fsync, which may overrun the timeout. The client assumes that the caller will call this
     * method again, and so does not wake the engine for the next requests. If the caller does not, the engine picks them up within about two
     * milliseconds.
     *
     * @param timeoutNs the maximum time to wait; 0 runs one duty cycle and does not wait.
     * @return the number of replies delivered; 0 on timeout, if nothing is in flight, or if the caller of a remote client is interrupted.
     */
    default int poll(final ReplyHandler handler, final int limit, final long timeoutNs) {
        final long startNs = System.nanoTime();
        int count = poll(handler, limit);
        while (count == 0 && inFlight() > 0 && System.nanoTime() - startNs < timeoutNs) {
            Thread.onSpinWait();
            count = poll(handler, limit);
        }
        return count;
    }

    /** Returns the number of requests that await a reply. */
    int inFlight();

    /** Closes the client. Requests in flight may or may not take effect, and their replies are discarded. */
    @Override
    void close();

    /**
     * Like {@link ReplyStatus#explain}, but adds the cause if this client knows why the cluster did not serve the request.
     *
     * @param status the status of the reply that was just received.
     */
    default String explain(final int status) {
        return ReplyStatus.explain(status);
    }
}
