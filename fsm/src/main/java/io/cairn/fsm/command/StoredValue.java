package io.cairn.fsm.command;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The encoding of a value in a key-value table and in a get reply:
 *
 * <pre>
 *   never expires   +------+-----------------
 *                   | u8 0 | value bytes ...
 *                   +------+-----------------
 *   expires         +------+--------------+--------------+-----------------
 *                   | u8 1 | i64 expiryMs | i64 expiryId | value bytes ...
 *                   +------+--------------+--------------+-----------------
 * </pre>
 *
 * <p>Integers are little-endian. {@code expiryMs} is the log time at which the key expires, and {@code expiryId} identifies its row in the expiry
 * index.
 *
 * <p>For a value below 16 MiB without expiry, the leading zero is taken from the command itself: it is the high byte of the 32-bit length before the
 * value. The header and value can therefore be copied from the log to the page in one operation.
 */
public final class StoredValue {
    /** The first byte of a stored value that never expires. */
    public static final byte PLAIN = 0;
    /** The first byte of a stored value that has an expiry time. */
    public static final byte EXPIRING = 1;
    /** The header length in bytes of a value that never expires. */
    public static final int PLAIN_HEADER = 1;
    /** The header length in bytes of a value that has an expiry time. */
    public static final int EXPIRING_HEADER = 1 + Long.BYTES + Long.BYTES;

    private static final int EXPIRY_OFFSET = 1;
    private static final int EXPIRY_ID_OFFSET = 1 + Long.BYTES;

    private StoredValue() {
    }

    /** Returns the header length of the stored value at {@code offset}: 1 byte, or 17 if it has an expiry time. */
    public static int headerLength(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset) == PLAIN ? PLAIN_HEADER : EXPIRING_HEADER;
    }

    /** Returns the log time at which a stored value expires, in milliseconds since the Unix epoch, or {@link Long#MAX_VALUE} if it never expires. */
    public static long expiryMs(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset) == PLAIN ? Long.MAX_VALUE : buffer.getLong(offset + EXPIRY_OFFSET, LITTLE_ENDIAN);
    }

    /** Returns true if a stored value expires at or before {@code logTimeMs}. */
    public static boolean isExpired(final DirectBuffer buffer, final int offset, final long logTimeMs) {
        return buffer.getByte(offset) != PLAIN && buffer.getLong(offset + EXPIRY_OFFSET, LITTLE_ENDIAN) <= logTimeMs;
    }

    public static long expiryId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + EXPIRY_ID_OFFSET, LITTLE_ENDIAN);
    }

    public static void putExpiringHeader(final MutableDirectBuffer buffer, final int offset, final long expiryMs, final long expiryId) {
        buffer.putByte(offset, EXPIRING);
        buffer.putLong(offset + EXPIRY_OFFSET, expiryMs, LITTLE_ENDIAN);
        buffer.putLong(offset + EXPIRY_ID_OFFSET, expiryId, LITTLE_ENDIAN);
    }
}
