package io.cairn.engine.pipeline.ring;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * What the engine itself puts into the payload of a log record. Little-endian; part of the log's format, so a change is a new flag.
 *
 * <p>{@code COMMAND} without flags: the state machine's command and nothing else. With {@link IngressDescriptor#FLAG_SESSION} a header first:
 * <pre>
 *   0           8        16                   24
 *   +-----------+--------+--------------------+-----------
 *   | sessionId | serial | acknowledgedSerial | command...
 *   +-----------+--------+--------------------+-----------
 * </pre>
 * {@code acknowledgedSerial}: the client has seen the results of all serials up to it, they need not be kept.
 *
 * <p>{@code SESSION} with {@link #FLAG_OPEN}: {@code i64 timeoutMs | i32 window | i32 nameLength | name}; with {@link #FLAG_CLOSE}
 * or {@link #FLAG_KEEP_ALIVE}: {@code i64 sessionId}.
 *
 * <p>{@code NO_OP} and {@code TICK} without flags carry nothing. A {@code TICK} with {@link #FLAG_DIGEST} is where members take their digests. From
 * feature level 2, either may have {@link #FLAG_RULES} and {@code i32 featureLevel | i32 machineVersion}, and a {@code TICK} may have
 * {@link #FLAG_MARK}, or {@link #FLAG_MAJORITY} and a {@code RangeHash}.
 */
public final class EntryDescriptor {
    /** Length of the header of a command within a session. */
    public static final int SESSION_HEADER_LENGTH = 24;
    /** Opens a session. */
    public static final int FLAG_OPEN = 1;
    /** Closes a session. */
    public static final int FLAG_CLOSE = 2;
    /** Says that the client of a session lives. */
    public static final int FLAG_KEEP_ALIVE = 4;
    /** Of a tick: every member takes the digest of its state there. */
    public static final int FLAG_DIGEST = 1;
    /** Of a tick or no-op: raises the feature level and the machine's version of the state. */
    public static final int FLAG_RULES = 2;
    /** Of a tick: ends a range of entries whose effects the members compare. */
    public static final int FLAG_MARK = 4;
    /** Of a tick: has the hash that a majority computed for such a range. */
    public static final int FLAG_MAJORITY = 8;
    /** Length of the payload with {@link #FLAG_RULES}. */
    public static final int RULES_LENGTH = 8;
    /** Length of an opening before its name. */
    public static final int OPEN_HEADER_LENGTH = 16;
    /** Length of a closing, and of a sign of life. */
    public static final int CLOSE_LENGTH = 8;

    private EntryDescriptor() {
    }

    /**
     * @param sessionId          index of the entry that opened it.
     * @param serial             of the command, from 1.
     * @param acknowledgedSerial results up to this serial need not be kept.
     */
    public static void encodeSessionHeader(
        final MutableDirectBuffer buffer, final int offset, final long sessionId, final long serial, final long acknowledgedSerial) {
        buffer.putLong(offset, sessionId);
        buffer.putLong(offset + 8, serial);
        buffer.putLong(offset + 16, acknowledgedSerial);
    }

    /**
     * @param timeoutMs log time without a command after which it expires.
     * @param window    results it may leave unacknowledged.
     * @param name      bytes of its name; empty for a session without one.
     */
    public static int encodeOpen(
        final MutableDirectBuffer buffer, final int offset, final long timeoutMs, final int window, final byte[] name) {
        buffer.putLong(offset, timeoutMs);
        buffer.putInt(offset + 8, window);
        buffer.putInt(offset + 12, name.length);
        buffer.putBytes(offset + OPEN_HEADER_LENGTH, name);
        return OPEN_HEADER_LENGTH + name.length;
    }

    /** @return the length of the payload that was written at offset 0. */
    public static int encodeRules(final MutableDirectBuffer buffer, final int featureLevel, final int machineVersion) {
        buffer.putInt(0, featureLevel);
        buffer.putInt(4, machineVersion);
        return RULES_LENGTH;
    }

    /** @param buffer of a payload with {@link #FLAG_RULES}. */
    public static int featureLevel(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset);
    }

    /** @param buffer of a payload with {@link #FLAG_RULES}. */
    public static int machineVersion(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 4);
    }

    /** @return where the state machine's command begins in the payload. */
    public static int commandOffset(final int flags) {
        return (flags & IngressDescriptor.FLAG_SESSION) == 0 ? 0 : SESSION_HEADER_LENGTH;
    }

    public static boolean isValidSessionChange(final int flags, final int length) {
        return flags == FLAG_OPEN ? length >= OPEN_HEADER_LENGTH : length == CLOSE_LENGTH;
    }

    /** @param buffer of the payload of a command within a session. */
    public static long sessionId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset);
    }

    /** @param buffer of the payload of a command within a session. */
    public static long serial(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + 8);
    }

    public static long acknowledgedSerial(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + 16);
    }
}
