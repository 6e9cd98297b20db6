package io.cairn.engine.lease.queue;

import io.cairn.engine.client.WriteBatch;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * One place in the queue of a lock. Its key belongs to the contender's lease, and is {@code name, 0, ticket, nonce}, with 16 hexadecimal digits for
 * each number. The first key of a name holds the lock.
 *
 * <p>A key is added only if no key has the same or a higher ticket. So the order of keys is the order of the log, and a key that has been first stays
 * first until it is deleted. The nonce keeps a deleted key from ever coming back.
 */
public final class QueueEntry {
    /** The position of the condition that fails in {@link #enqueue} if the lease has ended. The other one fails if the ticket is too low. */
    public static final int LEASE_CONDITION = 0;

    private static final int NAME_BYTES_MAX = 512;
    private static final int DIGITS = 16;

    private final int tableId;
    private final long leaseId;
    private final byte[] prefix;
    private final byte[] key;

    public QueueEntry(final int tableId, final byte[] prefix, final long ticket, final long nonce, final long leaseId) {
        this.tableId = tableId;
        this.prefix = prefix;
        this.leaseId = leaseId;
        final byte[] digits = (HexFormat.of().toHexDigits(ticket) + HexFormat.of().toHexDigits(nonce)).getBytes(US_ASCII);
        key = Arrays.copyOf(prefix, prefix.length + digits.length);
        System.arraycopy(digits, 0, key, prefix.length, digits.length);
    }

    /** Returns the prefix of all keys in the queue of a name. */
    public static byte[] prefix(final String name) {
        final byte[] prefix = (name + '\0').getBytes(UTF_8);
        if (name.isEmpty() || prefix.length > NAME_BYTES_MAX + 1 || name.indexOf(0) >= 0 || !UTF_8.newEncoder().canEncode(name)) {
            throw new IllegalArgumentException("the name of a lock or election is 1 to " + NAME_BYTES_MAX + " bytes of UTF-8, without NUL");
        }
        return prefix;
    }

    /** Returns the ticket of a key in the queue with this prefix. */
    public static long ticketOf(final byte[] prefix, final byte[] key) {
        final String digits = new String(key, prefix.length, key.length - prefix.length, US_ASCII);
        if (!digits.matches("[0-6][0-9a-f]{31}")) {
            throw new IllegalStateException("the queue of a lock has the foreign key '" + digits + "'; delete it from the table of locks");
        }
        return HexFormat.fromHexDigitsToLong(digits, 0, DIGITS);
    }

    public int tableId() {
        return tableId;
    }

    public byte[] key() {
        return key;
    }

    /** Returns the batch that adds this entry at the end of the queue. Its reply is the fencing token. */
    public WriteBatch enqueue(final byte[] value) {
        return new WriteBatch().ifLeaseAlive(leaseId).ifCount(tableId, Arrays.copyOf(key, prefix.length + DIGITS), end(), 0)
            .putLeased(tableId, key, value, leaseId);
    }

    /** Returns the command that removes this entry. */
    public byte[] delete() {
        return QueueRequests.delete(tableId, key);
    }

    /** Returns the query whose keys are this entry's, if it still exists, and then its predecessor's, if it has one. */
    public byte[] selfAndPredecessor() {
        return QueueRequests.lastTwoKeys(tableId, prefix, Arrays.copyOf(key, key.length + 1));
    }

    /** Returns true if the keys that {@link #selfAndPredecessor} found show that this entry exists. */
    public boolean isFirstOf(final List<byte[]> keys) {
        return !keys.isEmpty() && Arrays.equals(keys.get(0), key);
    }

    /** Returns the query whose first key is the last one in the queue. */
    public byte[] endOfQueue() {
        return QueueRequests.lastTwoKeys(tableId, prefix, end());
    }

    private byte[] end() {
        final byte[] end = prefix.clone();
        end[end.length - 1] = 1;
        return end;
    }

    /** Adds the conditions that this entry, which has been first, still holds the lock. */
    public WriteBatch fence(final WriteBatch batch) {
        return batch.ifPresent(tableId, key).ifLeaseAlive(leaseId);
    }
}
