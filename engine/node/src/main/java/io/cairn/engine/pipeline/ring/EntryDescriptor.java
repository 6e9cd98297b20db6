package io.cairn.engine.pipeline.ring;

import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The payload layouts of log records. They are little-endian and part of the log format, so any change needs a new flag.
 *
 * <p>A {@code COMMAND} without flags holds only the state machine's command. With {@link IngressDescriptor#FLAG_SESSION}, a header precedes it:
 *
 * <pre>
 *   0           8        16                   24
 *   +-----------+--------+--------------------+-----------
 *   | sessionId | serial | acknowledgedSerial | command...
 *   +-----------+--------+--------------------+-----------
 * </pre>
 *
 * <p>{@code serial} is the command's sequence number. The client has received all results up to {@code acknowledgedSerial}, so they can be discarded.
 *
 * <p>A {@code SESSION} with {@link #FLAG_OPEN} holds {@code i64 timeoutMs | i32 window | i32 nameLength | name}. With {@link #FLAG_CLOSE} or
 * {@link #FLAG_KEEP_ALIVE} it holds {@code i64 sessionId}. From feature level 9, one with {@link #FLAG_FORGET} holds {@code i64 retentionMs}.
 *
 * <p>{@code NO_OP} and {@code TICK} without flags are empty. At a {@code TICK} with {@link #FLAG_DIGEST}, members compute a digest of their state.
 * From feature level 2, either type may have {@link #FLAG_RULES} and hold {@code i32 featureLevel | i32 machineVersion}. A {@code TICK} may then also
 * have {@link #FLAG_MARK}, or have {@link #FLAG_MAJORITY} and hold a {@code RangeHash}. From feature level 8, one with {@link #FLAG_POSTPONE} holds
 * {@code i64 durationMs}.
 */
public final class EntryDescriptor {
    public static final int SESSION_HEADER_LENGTH = 24;
    public static final int FLAG_OPEN = 1;
    public static final int FLAG_CLOSE = 2;
    /** Renews a session, so that it does not expire. */
    public static final int FLAG_KEEP_ALIVE = 4;
    /** Forgets some of the names whose sessions ended a retention ago. The leader logs it for no client. */
    public static final int FLAG_FORGET = 8;
    public static final int FORGET_LENGTH = 8;
    /** Marks a tick at which every member computes a digest of its state. */
    public static final int FLAG_DIGEST = 1;
    /** Marks a tick or no-op that raises the feature level and the state machine version. */
    public static final int FLAG_RULES = 2;
    /** Marks a tick that ends a range of entries whose effects the members compare. */
    public static final int FLAG_MARK = 4;
    /** Marks a tick that carries the hash that a majority computed for a range of entries. */
    public static final int FLAG_MAJORITY = 8;
    /** Marks a tick that only advances log time, from feature level 7. Like every tick with a flag, it then fires no timers. */
    public static final int FLAG_TIME_ONLY = 16;
    /** Marks a tick that postpones the deadlines of all leases and sessions, before any of them expires in it. */
    public static final int FLAG_POSTPONE = 32;
    public static final int POSTPONE_LENGTH = 8;
    /** The payload length of an entry with {@link #FLAG_RULES}. */
    public static final int RULES_LENGTH = 8;
    /** The length of the fields before the name in an entry that opens a session. */
    public static final int OPEN_HEADER_LENGTH = 16;
    /** The payload length of an entry that closes or renews a session. */
    public static final int CLOSE_LENGTH = 8;

    private EntryDescriptor() {
    }

    /**
     * Writes the session header of a command.
     *
     * @param serial the command's sequence number, starting at 1.
     * @param acknowledgedSerial results up to this sequence number may be discarded.
     */
    public static void encodeSessionHeader(
        final MutableDirectBuffer buffer, final int offset, final long sessionId, final long serial, final long acknowledgedSerial) {
        buffer.putLong(offset, sessionId);
        buffer.putLong(offset + 8, serial);
        buffer.putLong(offset + 16, acknowledgedSerial);
    }

    /**
     * Writes the payload that opens a session, and returns its length.
     *
     * @param timeoutMs the session expires after this much log time without activity.
     * @param window the most results that the client may leave unacknowledged.
     * @param name empty for an anonymous session.
     */
    public static int encodeOpen(
        final MutableDirectBuffer buffer, final int offset, final long timeoutMs, final int window, final byte[] name) {
        buffer.putLong(offset, timeoutMs);
        buffer.putInt(offset + 8, window);
        buffer.putInt(offset + 12, name.length);
        buffer.putBytes(offset + OPEN_HEADER_LENGTH, name);
        return OPEN_HEADER_LENGTH + name.length;
    }

    /** Writes a {@link #FLAG_RULES} payload at offset 0, and returns its length. */
    public static int encodeRules(final MutableDirectBuffer buffer, final int featureLevel, final int machineVersion) {
        buffer.putInt(0, featureLevel);
        buffer.putInt(4, machineVersion);
        return RULES_LENGTH;
    }

    public static int featureLevel(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset);
    }

    public static int machineVersion(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 4);
    }

    /** Returns the offset of the state machine's command within the payload. */
    public static int commandOffset(final int flags) {
        return (flags & IngressDescriptor.FLAG_SESSION) == 0 ? 0 : SESSION_HEADER_LENGTH;
    }

    public static boolean isForgetting(final int type, final int flags) {
        return type == RecordDescriptor.SESSION && flags == FLAG_FORGET;
    }

    public static boolean isValidSessionChange(final int flags, final int length) {
        return flags == FLAG_OPEN ? length >= OPEN_HEADER_LENGTH : length == (flags == FLAG_FORGET ? FORGET_LENGTH : CLOSE_LENGTH);
    }

    public static long sessionId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset);
    }

    public static long sequenceNumber(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + 8);
    }

    public static long acknowledgedSequenceNumber(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + 16);
    }
}
