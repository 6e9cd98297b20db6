package io.cairn.engine.client;

import io.cairn.engine.client.buffer.BufferParts;
import io.cairn.fsm.KeyValueBatch;
import io.cairn.fsm.Limits;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.time.Duration;
import java.util.Objects;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * A set of writes that are applied atomically if all its conditions hold. Add the conditions first, then the operations, which run in the order they
 * were added. All conditions are evaluated against the state before the batch. A batch may be written any number of times, and {@link #clear()}
 * reuses its memory.
 *
 * <pre>{@code
 * WriteBatch transfer = new WriteBatch()
 *     .ifEqual(from, "100".getBytes(UTF_8))
 *     .put(from, "70".getBytes(UTF_8))
 *     .put(to, "30".getBytes(UTF_8));
 * boolean done = store.write(transfer).isApplied();
 * }</pre>
 *
 * <p>Keys and values are copied when they are added. A batch must fit in one log record, which is 64 MiB on a single node. A cluster takes at most
 * {@link Limits#CLUSTER_BATCH_ROWS_MAX} operations and conditions together. The store checks that when the batch is written. The methods that take
 * buffers do not allocate once the batch has grown to its working size. Not thread-safe.
 *
 * <p>Table ids come from {@link KeyValueTable#id()}; methods without one use the default table. A batch with the id of a dropped table, or of
 * another store's table, fails with {@code UNKNOWN_TABLE}. The manual's page on Raft says how that is detected, under "Tables in another history".
 *
 * <p>A cluster rejects a batch with {@code increment}, {@code deleteRange}, {@code ifCount}, {@code putUntil} or a condition on an expiry or a lease
 * until its feature level supports it.
 */
public final class WriteBatch {
    private static final int INITIAL_BYTES = 512;
    private static final byte[] NOTHING = new byte[0];

    private final KeyValueBatch batch = new KeyValueBatch();
    private final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(INITIAL_BYTES);
    private final UnsafeBuffer keyBuffer = new UnsafeBuffer(NOTHING);
    private final UnsafeBuffer valueBuffer = new UnsafeBuffer(NOTHING);
    private int conditions;
    private int operations;
    /** The lease of the last condition {@link #ifLeaseAlive}, or 0 if there is none. */
    private long requiredLeaseId;

    /** Creates an empty batch. */
    public WriteBatch() {
        clear();
    }

    /** Removes all conditions and operations. */
    public WriteBatch clear() {
        batch.begin(buffer, 0);
        conditions = 0;
        operations = 0;
        requiredLeaseId = 0;
        return this;
    }

    /** Adds the condition that a key is absent. */
    public WriteBatch ifAbsent(final byte[] key) {
        return ifAbsent(AsyncKeyValue.DEFAULT_TABLE, key);
    }

    /** Adds the condition that a key is absent from the given table. */
    public WriteBatch ifAbsent(final int tableId, final byte[] key) {
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        batch.ifAbsent(tableId, keyBuffer, 0, key.length);
        return condition();
    }

    /** Adds the condition that a key exists. */
    public WriteBatch ifPresent(final byte[] key) {
        return ifPresent(AsyncKeyValue.DEFAULT_TABLE, key);
    }

    /** Adds the condition that a key exists in the given table. */
    public WriteBatch ifPresent(final int tableId, final byte[] key) {
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        batch.ifPresent(tableId, keyBuffer, 0, key.length);
        return condition();
    }

    /** Adds the condition that a key has the expected value. Null means that the key must be absent. */
    public WriteBatch ifEqual(final byte[] key, final byte[] expected) {
        return ifEqual(AsyncKeyValue.DEFAULT_TABLE, key, expected);
    }

    /** Adds the condition that a key in the given table has the expected value. Null means that the key must be absent. */
    public WriteBatch ifEqual(final int tableId, final byte[] key, final byte[] expected) {
        if (expected == null) {
            return ifAbsent(tableId, key);
        }
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        valueBuffer.wrap(expected);
        batch.ifEqual(tableId, keyBuffer, 0, key.length, valueBuffer, 0, expected.length);
        return condition();
    }

    /**
     * Adds the condition that a key has the expected value and expiry.
     *
     * @param expiryMs the expiry, as returned by {@link KeyValueTable.Row#expiryMs()}.
     */
    public WriteBatch ifEqual(final int tableId, final byte[] key, final byte[] expected, final long expiryMs) {
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        valueBuffer.wrap(Objects.requireNonNull(expected, "expected is null; use ifAbsent for a key that must not exist"));
        batch.ifEqual(tableId, keyBuffer, 0, key.length, valueBuffer, 0, expected.length, checkExpiry(expiryMs));
        return condition();
    }

    /** Adds the condition that a key is absent or has a different value. Null means that the key must exist. */
    public WriteBatch ifNotEqual(final byte[] key, final byte[] value) {
        return ifNotEqual(AsyncKeyValue.DEFAULT_TABLE, key, value);
    }

    /** Adds the condition that a key in the given table is absent or has a different value. Null means that the key must exist. */
    public WriteBatch ifNotEqual(final int tableId, final byte[] key, final byte[] value) {
        if (value == null) {
            return ifPresent(tableId, key);
        }
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        valueBuffer.wrap(value);
        batch.ifNotEqual(tableId, keyBuffer, 0, key.length, valueBuffer, 0, value.length);
        return condition();
    }

    /**
     * Adds the condition that a range holds exactly {@code count} keys, excluding expired ones.
     *
     * @param from the inclusive lower bound; empty for none.
     * @param to the exclusive upper bound; empty for none.
     */
    public WriteBatch ifCount(final byte[] from, final byte[] to, final long count) {
        return ifCount(AsyncKeyValue.DEFAULT_TABLE, from, to, count);
    }

    /** Like {@link #ifCount(byte[], byte[], long)}, for the given table. */
    public WriteBatch ifCount(final int tableId, final byte[] from, final byte[] to, final long count) {
        if (count < 0) {
            throw new IllegalArgumentException("count must not be negative: " + count);
        }
        wrapRange(from, to);
        batch.ifCount(tableId, keyBuffer, 0, from.length, valueBuffer, 0, to.length, count);
        return condition();
    }

    /**
     * Adds the condition that a key has a value of this digest and length. See {@link RowDigest}.
     *
     * @param expiryMs the expected expiry, {@link Long#MAX_VALUE} for none, or {@link RowDigest#ANY_EXPIRY}.
     * @hidden
     */
    public WriteBatch ifDigest(
        final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength,
        final RowDigest digests, final long valueDigest, final int valueLength, final long expiryMs) {
        batch.ifDigest(tableId, key, keyOffset, keyLength, digests, valueDigest, valueLength, expiryMs);
        return condition();
    }

    /**
     * Adds the condition that a range holds exactly the given rows, excluding expired ones. An empty bound is open. See {@link RowDigest}.
     *
     * @hidden
     */
    public WriteBatch ifRange(
        final int tableId, final DirectBuffer from, final int fromOffset, final int fromLength,
        final DirectBuffer to, final int toOffset, final int toLength, final RowDigest digests, final RowDigest.Range rows) {
        batch.ifRange(tableId, from, fromOffset, fromLength, to, toOffset, toLength, digests, rows);
        return condition();
    }

    /**
     * Adds the condition on a digest for a key in an array.
     *
     * @hidden
     */
    public WriteBatch ifDigest(
        final int tableId, final byte[] key, final RowDigest digests, final long valueDigest, final int valueLength, final long expiryMs) {
        keyBuffer.wrap(key);
        return ifDigest(tableId, keyBuffer, 0, key.length, digests, valueDigest, valueLength, expiryMs);
    }

    /**
     * Adds the condition on a range for bounds in arrays.
     *
     * @hidden
     */
    public WriteBatch ifRange(final int tableId, final byte[] from, final byte[] to, final RowDigest digests, final RowDigest.Range rows) {
        wrapRange(from, to);
        return ifRange(tableId, keyBuffer, 0, from.length, valueBuffer, 0, to.length, digests, rows);
    }

    /**
     * Adds the condition that a lease is alive, so that the batch is refused once the lease has ended. It may be added after operations.
     *
     * @param leaseId the lease's {@code id()}.
     */
    public WriteBatch ifLeaseAlive(final long leaseId) {
        if (!LeaseRules.isId(leaseId)) {
            throw new IllegalArgumentException(leaseId + " is no lease id; use Lease.id()");
        }
        batch.ifLeaseAlive(leaseId);
        requiredLeaseId = leaseId;
        return condition();
    }

    /**
     * Sets a key that belongs to a lease, and is removed when the lease ends. A later put without the lease detaches the key. This adds the condition
     * {@link #ifLeaseAlive}, unless the last such condition names the same lease.
     */
    public WriteBatch putLeased(final int tableId, final byte[] key, final byte[] value, final long leaseId) {
        if (leaseId != requiredLeaseId || leaseId == 0) {
            ifLeaseAlive(leaseId);
        }
        return putUntil(tableId, key, value, leaseId);
    }

    /** Sets the value of a key. */
    public WriteBatch put(final byte[] key, final byte[] value) {
        return put(AsyncKeyValue.DEFAULT_TABLE, key, value, TimeToLive.NONE);
    }

    /** Sets the value of a key in the given table. */
    public WriteBatch put(final int tableId, final byte[] key, final byte[] value) {
        return put(tableId, key, value, TimeToLive.NONE);
    }

    /**
     * Sets the value of a key with a time to live.
     *
     * @param timeToLive measured in whole milliseconds of log time; {@link TimeToLive#NONE} for no expiry.
     */
    public WriteBatch put(final int tableId, final byte[] key, final byte[] value, final Duration timeToLive) {
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        valueBuffer.wrap(Objects.requireNonNull(value, "value is null; use delete to remove a key"));
        batch.put(tableId, keyBuffer, 0, key.length, valueBuffer, 0, value.length, TimeToLive.ms(timeToLive));
        return operation();
    }

    /**
     * Sets a key that expires at the given log time. If that time has passed, the key is deleted.
     *
     * @param expiryMs milliseconds since the epoch; {@link Long#MAX_VALUE} for no expiry.
     */
    public WriteBatch putUntil(final int tableId, final byte[] key, final byte[] value, final long expiryMs) {
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        valueBuffer.wrap(Objects.requireNonNull(value, "value is null; use delete to remove a key"));
        batch.putUntil(tableId, keyBuffer, 0, key.length, valueBuffer, 0, value.length, checkExpiry(expiryMs));
        return operation();
    }

    /** Deletes a key, which may be absent. */
    public WriteBatch delete(final byte[] key) {
        return delete(AsyncKeyValue.DEFAULT_TABLE, key);
    }

    /** Deletes a key, which may be absent, from the given table. */
    public WriteBatch delete(final int tableId, final byte[] key) {
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        return delete(tableId, keyBuffer, 0, key.length);
    }

    /**
     * Adds to a 64-bit integer stored as decimal text. An absent key counts as 0. The whole batch fails if the value is not a number or the sum
     * overflows.
     */
    public WriteBatch increment(final byte[] key, final long delta) {
        return increment(AsyncKeyValue.DEFAULT_TABLE, key, delta);
    }

    /** Like {@link #increment(byte[], long)}, for the given table. */
    public WriteBatch increment(final int tableId, final byte[] key, final long delta) {
        keyBuffer.wrap(Objects.requireNonNull(key, "key"));
        batch.increment(tableId, keyBuffer, 0, key.length, delta);
        return operation();
    }

    /**
     * Deletes all keys in a range, including those set by earlier operations of this batch.
     *
     * @param from the inclusive lower bound; empty for none.
     * @param to the exclusive upper bound; empty for none.
     */
    public WriteBatch deleteRange(final byte[] from, final byte[] to) {
        return deleteRange(AsyncKeyValue.DEFAULT_TABLE, from, to);
    }

    /** Like {@link #deleteRange(byte[], byte[])}, for the given table. */
    public WriteBatch deleteRange(final int tableId, final byte[] from, final byte[] to) {
        wrapRange(from, to);
        batch.deleteRange(tableId, keyBuffer, 0, from.length, valueBuffer, 0, to.length);
        return operation();
    }

    /** Sets the value of a key, without allocating. Both parts are copied at once. */
    public WriteBatch put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength) {
        return put(AsyncKeyValue.DEFAULT_TABLE, key, keyOffset, keyLength, value, valueOffset, valueLength, NO_EXPIRY);
    }

    /**
     * Sets the value of a key in the given table, without allocating.
     *
     * @param ttlMs the time to live in milliseconds of log time, or {@link io.cairn.fsm.KeyValueCommands#NO_EXPIRY}.
     * @throws IllegalArgumentException if {@code ttlMs} is 0.
     */
    public WriteBatch put(
        final int tableId,
        final DirectBuffer key,
        final int keyOffset,
        final int keyLength,
        final DirectBuffer value,
        final int valueOffset,
        final int valueLength,
        final long ttlMs) {
        BufferParts.check("key", key, keyOffset, keyLength);
        BufferParts.check("value", value, valueOffset, valueLength);
        batch.put(tableId, key, keyOffset, keyLength, value, valueOffset, valueLength, ttlMs);
        return operation();
    }

    /** Deletes a key, which may be absent, without allocating. */
    public WriteBatch delete(final DirectBuffer key, final int keyOffset, final int keyLength) {
        return delete(AsyncKeyValue.DEFAULT_TABLE, key, keyOffset, keyLength);
    }

    /** Deletes a key, which may be absent, from the given table, without allocating. */
    public WriteBatch delete(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        BufferParts.check("key", key, keyOffset, keyLength);
        batch.delete(tableId, key, keyOffset, keyLength);
        return operation();
    }

    private static long checkExpiry(final long expiryMs) {
        if (expiryMs <= 0) {
            throw new IllegalArgumentException("an expiry is in milliseconds since the epoch, not " + expiryMs + "; Long.MAX_VALUE for never");
        }
        return expiryMs;
    }

    private void wrapRange(final byte[] from, final byte[] to) {
        keyBuffer.wrap(Objects.requireNonNull(from, "from is null; use an empty array for no lower bound"));
        valueBuffer.wrap(Objects.requireNonNull(to, "to is null; use an empty array for no upper bound"));
    }

    private WriteBatch condition() {
        conditions++;
        return this;
    }

    private WriteBatch operation() {
        operations++;
        return this;
    }

    /** Returns the number of conditions in the batch. */
    public int conditions() {
        return conditions;
    }

    /** Returns the number of operations in the batch. */
    public int operations() {
        return operations;
    }

    /** Returns the buffer that holds the encoded batch at offset 0, for use with {@link AsyncKeyValue#command}. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns the length of the encoded batch in bytes. No conditions can be added after this call. */
    public int lengthBytes() {
        return batch.length();
    }
}
