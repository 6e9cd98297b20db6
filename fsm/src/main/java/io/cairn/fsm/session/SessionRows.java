package io.cairn.fsm.session;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.Reply;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Reads and writes the rows of the reserved table {@code $sessions}. Integers are big-endian in keys and little-endian in values. A "serial" is a
 * command's sequence number in its session.
 *
 * <pre>
 *   'd' i64 deadlineMs, i64 id  -> (nothing)
 *   'f'                         -> i64 sinceMs, i64 keptSinceMs, key (the progress of EndedNames; absent while no name has ended)
 *   'h'                         -> i64 historyId, i64 firstKey (every id in this table is a storage key, see SessionIds)
 *   'n' name                    -> i64 id; or, after the session has ended, i64 -lastSerial (from feature level 8)
 *                                  From level 9, i64 endedMs follows. It is log time, and 0 while the session is open.
 *   'p'                         -> i64 postponedMs (log time less this is session time, which 'd', 'r' and 's' use; absent while 0)
 *   'r' i64 id, i32 slot        -> i64 serial, i64 index, i64 timestampMs, i64 acknowledged, i32 status, reply bytes
 *   's' i64 id                  -> i64 lastSerial, i64 acknowledged, i64 lastActiveMs, i64 timeoutMs, i32 window, name
 *   'v'                         -> i32 featureLevel, i32 machineVersion (currently in effect; absent below feature level 2)
 * </pre>
 *
 * <p>Each command writes only one row, its reply. The slot is the sequence number modulo the window (rounded up to a power of two), so the row
 * overwrites an acknowledged reply. The row also stores the acknowledgement and the activity time. A session's current state is therefore the later
 * of its 's' row and its newest reply.
 *
 * <p>From feature level 8, the reply of a named session is followed by the i32 checksum of its command, and the top bit of its index is set.
 *
 * <p>The 'd' row is updated lazily: when it becomes due, the session either expires or the row moves to the session's actual deadline. Owned by the
 * Applier thread.
 */
public final class SessionRows {
    static final int REPLY_HEADER = 4 * Long.BYTES + Integer.BYTES;
    static final byte FORGETTING = 'f';
    static final byte NAME = 'n';
    /** Passed instead of a name's time at the feature levels whose rows have none. */
    static final long NO_TIME = -1;

    public static final byte VERSIONS = 'v';
    private static final byte DEADLINE = 'd';
    private static final byte HISTORY = 'h';
    private static final byte POSTPONED = 'p';
    private static final byte REPLY = 'r';
    private static final byte SESSION = 's';
    private static final int ID_OFFSET = 1;
    private static final int SLOT_OFFSET = 1 + Long.BYTES;
    private static final int DEADLINE_KEY = 1 + Long.BYTES + Long.BYTES;
    private static final int REPLY_KEY = 1 + Long.BYTES + Integer.BYTES;
    private static final int SESSION_KEY = 1 + Long.BYTES;
    private static final int SESSION_NAME_OFFSET = 4 * Long.BYTES + Integer.BYTES;
    private static final long HAS_CHECKSUM = Long.MIN_VALUE;
    private static final int SCRATCH_BYTES_MIN = 4 * 1024;

    private final BTree rows;
    private final BTreeCursor cursor;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[1 + Limits.BASE_KEY_BYTES_MAX]);
    private final UnsafeBuffer endKey = new UnsafeBuffer(new byte[SESSION_KEY]);
    /** Scratch space for one row. Grows to fit the longest reply seen, which the reply buffer's capacity bounds. */
    private final UnsafeBuffer row = new UnsafeBuffer(new byte[SCRATCH_BYTES_MIN]);

    SessionRows(final Tables tables) {
        final BTree existing = tables.table(SessionTable.TABLE_NAME);
        rows = existing == null ? tables.create(SessionTable.TABLE_NAME) : existing;
        cursor = rows.cursor();
    }

    /** Reads the progress of forgetting. */
    EndedNames endedNames() {
        return new EndedNames(rows);
    }

    void putIds(final SessionIds ids) {
        key.putByte(0, HISTORY);
        row.putLong(0, ids.historyId(), LITTLE_ENDIAN);
        row.putLong(Long.BYTES, ids.firstKey(), LITTLE_ENDIAN);
        rows.put(key, 0, 1, row, 0, 2 * Long.BYTES);
    }

    SessionIds ids() {
        key.putByte(0, HISTORY);
        if (!rows.find(key, 0, 1, view)) {
            return SessionIds.PLAIN;
        }
        check(view.length() == 2 * Long.BYTES, "the history has a row of the wrong length");
        return new SessionIds(view.head().getLong(0, LITTLE_ENDIAN), view.head().getLong(Long.BYTES, LITTLE_ENDIAN));
    }

    void putVersions(final int featureLevel, final int machineVersion) {
        key.putByte(0, VERSIONS);
        row.putInt(0, featureLevel, LITTLE_ENDIAN);
        row.putInt(Integer.BYTES, machineVersion, LITTLE_ENDIAN);
        rows.put(key, 0, 1, row, 0, 2 * Integer.BYTES);
    }

    int featureLevel() {
        return readVersion(0);
    }

    int machineVersion() {
        return readVersion(Integer.BYTES);
    }

    private int readVersion(final int offset) {
        key.putByte(0, VERSIONS);
        if (!rows.find(key, 0, 1, view)) {
            return 0;
        }
        check(view.length() == 2 * Integer.BYTES, "the rules have a row of the wrong length");
        return view.head().getInt(offset, LITTLE_ENDIAN);
    }

    void putPostponed(final long postponedMs) {
        key.putByte(0, POSTPONED);
        row.putLong(0, postponedMs, LITTLE_ENDIAN);
        rows.put(key, 0, 1, row, 0, Long.BYTES);
    }

    long postponedMs() {
        key.putByte(0, POSTPONED);
        if (!rows.find(key, 0, 1, view)) {
            return 0;
        }
        check(view.length() == Long.BYTES, "the postponement has a row of the wrong length");
        return view.head().getLong(0, LITTLE_ENDIAN);
    }

    void putDeadline(final long deadlineMs, final long id) {
        wrapDeadline(deadlineMs, id);
        rows.put(key, 0, DEADLINE_KEY, row, 0, 0);
    }

    void removeDeadline(final long deadlineMs, final long id) {
        wrapDeadline(deadlineMs, id);
        rows.remove(key, 0, DEADLINE_KEY);
    }

    /** Moves the cursor to the earliest deadline row, for {@link #deadlineMs()} and {@link #deadlineId()}. Returns false if there is none. */
    boolean firstDeadline() {
        key.putByte(0, DEADLINE);
        return cursor.seek(key, 0, 1) && cursor.key().getByte(0) == DEADLINE;
    }

    long deadlineMs() {
        return cursor.key().getLong(ID_OFFSET, BIG_ENDIAN);
    }

    long deadlineId() {
        return cursor.key().getLong(ID_OFFSET + Long.BYTES, BIG_ENDIAN);
    }

    /** @param hasTime true to leave room for the time of the session's end, which then needs no further space. */
    void putName(final Bytes name, final long id, final boolean hasTime) {
        putName(wrapName(name), id, hasTime ? 0 : NO_TIME);
    }

    private void putName(final int keyLength, final long number, final long endedMs) {
        row.putLong(0, number, LITTLE_ENDIAN);
        row.putLong(Long.BYTES, endedMs, LITTLE_ENDIAN);
        rows.put(key, 0, keyLength, row, 0, endedMs == NO_TIME ? Long.BYTES : 2 * Long.BYTES);
    }

    static boolean isNameLength(final int valueLength) {
        return valueLength == Long.BYTES || valueLength == 2 * Long.BYTES;
    }

    /** Returns the stored id of the named session, or {@link SessionTable#UNKNOWN} if there is none. */
    long idOf(final Bytes name) {
        final int length = wrapName(name);
        return rows.find(key, 0, length, view) ? Math.max(SessionTable.UNKNOWN, view.head().getLong(0, LITTLE_ENDIAN)) : SessionTable.UNKNOWN;
    }

    /** Returns the last sequence number that an ended session of this name has used, or 0 if none is stored. */
    long endedSequenceNumber(final Bytes name) {
        final int length = wrapName(name);
        return rows.find(key, 0, length, view) ? Math.max(0, -view.head().getLong(0, LITTLE_ENDIAN)) : 0;
    }

    void putSession(final Session session, final Bytes name) {
        wrapSession(session.id());
        row.putLong(0, session.lastSequenceNumber(), LITTLE_ENDIAN);
        row.putLong(Long.BYTES, session.acknowledged(), LITTLE_ENDIAN);
        row.putLong(2 * Long.BYTES, session.lastActiveMs(), LITTLE_ENDIAN);
        row.putLong(3 * Long.BYTES, session.timeoutMs(), LITTLE_ENDIAN);
        row.putInt(4 * Long.BYTES, session.window(), LITTLE_ENDIAN);
        row.putBytes(SESSION_NAME_OFFSET, name.buffer(), name.offset(), name.length());
        rows.put(key, 0, SESSION_KEY, row, 0, SESSION_NAME_OFFSET + name.length());
    }

    /** Rewrites a session's row with its current sequence numbers and activity time, keeping the other fields. */
    void updateSession(final Session session) {
        final int nameLength = readSession(session.id()) - SESSION_NAME_OFFSET;
        row.putLong(0, session.lastSequenceNumber(), LITTLE_ENDIAN);
        row.putLong(Long.BYTES, session.acknowledged(), LITTLE_ENDIAN);
        row.putLong(2 * Long.BYTES, session.lastActiveMs(), LITTLE_ENDIAN);
        rows.put(key, 0, SESSION_KEY, row, 0, SESSION_NAME_OFFSET + nameLength);
    }

    /**
     * Removes the rows of a session, except its deadline row.
     *
     * @param keptSequenceNumber what the row of the session's name holds from now on, or 0 to remove that row too.
     * @param endedMs the time in that row, or {@link #NO_TIME}.
     */
    void removeSession(final long id, final long keptSequenceNumber, final long endedMs) {
        final int length = readSession(id);
        rows.remove(key, 0, SESSION_KEY);
        if (length > SESSION_NAME_OFFSET) {
            key.putByte(0, NAME);
            key.putBytes(1, row, SESSION_NAME_OFFSET, length - SESSION_NAME_OFFSET);
            if (keptSequenceNumber == 0) {
                rows.remove(key, 0, 1 + length - SESSION_NAME_OFFSET);
            } else {
                putName(1 + length - SESSION_NAME_OFFSET, -keptSequenceNumber, endedMs);
            }
        }
        key.putByte(0, REPLY);
        key.putLong(ID_OFFSET, id, BIG_ENDIAN);
        endKey.putByte(0, REPLY);
        endKey.putLong(ID_OFFSET, id + 1, BIG_ENDIAN);
        rows.removeRange(key, 0, SESSION_KEY, endKey, 0, SESSION_KEY, Long.MAX_VALUE);
    }

    void putReply(
        final Session session, final long sequenceNumber, final long checksum, final long index, final long timestampMs, final Reply reply) {
        final boolean hasChecksum = checksum != SessionTable.NO_CHECKSUM;
        final int length = REPLY_HEADER + reply.length() + (hasChecksum ? Integer.BYTES : 0);
        if (length > row.capacity()) {
            row.wrap(new byte[Integer.highestOneBit(length) << 1]);
        }
        row.putLong(0, sequenceNumber, LITTLE_ENDIAN);
        row.putLong(Long.BYTES, hasChecksum ? index | HAS_CHECKSUM : index, LITTLE_ENDIAN);
        row.putLong(2 * Long.BYTES, timestampMs, LITTLE_ENDIAN);
        row.putLong(3 * Long.BYTES, session.acknowledged(), LITTLE_ENDIAN);
        row.putInt(4 * Long.BYTES, reply.status(), LITTLE_ENDIAN);
        row.putBytes(REPLY_HEADER, reply.buffer(), reply.offset(), reply.length());
        if (hasChecksum) {
            row.putInt(length - Integer.BYTES, (int)checksum, LITTLE_ENDIAN);
        }
        wrapReply(session.id(), session.slot(sequenceNumber));
        rows.put(key, 0, REPLY_KEY, row, 0, length);
    }

    void removeReply(final Session session, final long sequenceNumber) {
        wrapReply(session.id(), session.slot(sequenceNumber));
        rows.remove(key, 0, REPLY_KEY);
    }

    /**
     * Copies a cached reply into {@code reply}, unless it is no longer cached or belongs to a command with another checksum.
     *
     * @return the log index of the original command, or else {@link SessionTable#UNKNOWN}, with the reason as the reply's status.
     */
    long readReply(final Session session, final long sequenceNumber, final long checksum, final Reply reply) {
        wrapReply(session.id(), session.slot(sequenceNumber));
        if (!rows.find(key, 0, REPLY_KEY, view) || view.head().getLong(0, LITTLE_ENDIAN) != sequenceNumber) {
            reply.only(ApplyStatus.SESSION_REPLY_FORGOTTEN);
            return SessionTable.UNKNOWN;
        }
        final long index = view.head().getLong(Long.BYTES, LITTLE_ENDIAN) & ~HAS_CHECKSUM;
        final int status = view.head().getInt(4 * Long.BYTES, LITTLE_ENDIAN);
        final int length = viewedReplyLength();
        if (REPLY_HEADER + length < view.length() && checksum != SessionTable.NO_CHECKSUM) {
            view.copyTo(REPLY_HEADER + length, row, 0, Integer.BYTES);
            if (row.getInt(0, LITTLE_ENDIAN) != (int)checksum) {
                reply.only(ApplyStatus.SESSION_MISMATCH);
                return SessionTable.UNKNOWN;
            }
        }
        if (length > reply.capacity()) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        } else {
            view.copyTo(REPLY_HEADER, reply.buffer(), reply.offset(), length);
            reply.length(length);
            reply.status(status);
        }
        return index;
    }

    private int viewedReplyLength() {
        final boolean hasChecksum = (view.head().getLong(Long.BYTES, LITTLE_ENDIAN) & HAS_CHECKSUM) != 0;
        final int length = view.length() - REPLY_HEADER - (hasChecksum ? Integer.BYTES : 0);
        check(length >= 0, "a kept reply has a row of the wrong length");
        return length;
    }

    /** Moves the cursor to the first session row, or returns false if there is none. Continue with {@link #nextSession()}. */
    boolean firstSession() {
        key.putByte(0, SESSION);
        return cursor.seek(key, 0, 1) && cursor.key().getByte(0) == SESSION;
    }

    boolean nextSession() {
        return cursor.next() && cursor.key().getByte(0) == SESSION;
    }

    /** Decodes the session row at the cursor. The result does not yet reflect any newer reply rows. */
    Session session() {
        check(cursor.key().capacity() == SESSION_KEY && cursor.valueLength() >= SESSION_NAME_OFFSET, "a session has a row of the wrong length");
        cursor.value(view);
        final long timeoutMs = view.head().getLong(3 * Long.BYTES, LITTLE_ENDIAN);
        final int window = view.head().getInt(4 * Long.BYTES, LITTLE_ENDIAN);
        check(timeoutMs > 0 && window > 0 && window <= Limits.SESSION_WINDOW_MAX, "a session has a window or a timeout that none has");
        final Session session = new Session(cursor.key().getLong(ID_OFFSET, BIG_ENDIAN), timeoutMs, window, view.length() > SESSION_NAME_OFFSET);
        session.restore(
            view.head().getLong(0, LITTLE_ENDIAN),
            view.head().getLong(Long.BYTES, LITTLE_ENDIAN),
            view.head().getLong(2 * Long.BYTES, LITTLE_ENDIAN));
        return session;
    }

    /**
     * Moves the cursor to the first reply row, or returns false if there is none. {@link #nextReply()} then visits the replies of all sessions,
     * ordered by session.
     */
    boolean firstReply() {
        key.putByte(0, REPLY);
        return cursor.seek(key, 0, 1) && cursor.key().getByte(0) == REPLY;
    }

    boolean nextReply() {
        return cursor.next() && cursor.key().getByte(0) == REPLY;
    }

    long replySession() {
        check(cursor.key().capacity() == REPLY_KEY && cursor.valueLength() >= REPLY_HEADER, "a kept reply has a row of the wrong length");
        return cursor.key().getLong(ID_OFFSET, BIG_ENDIAN);
    }

    long replySequenceNumber() {
        cursor.value(view);
        return view.head().getLong(0, LITTLE_ENDIAN);
    }

    long replyTimestampMs() {
        cursor.value(view);
        return view.head().getLong(2 * Long.BYTES, LITTLE_ENDIAN);
    }

    long replyAcknowledged() {
        cursor.value(view);
        return view.head().getLong(3 * Long.BYTES, LITTLE_ENDIAN);
    }

    int replyLength() {
        cursor.value(view);
        return viewedReplyLength();
    }

    /** Rejects an invalid row. Restored pages can have valid checksums and still contain malformed session data. */
    static void check(final boolean isSound, final String problem) {
        if (!isSound) {
            throw new PageStateException(SessionTable.TABLE_NAME + ": " + problem);
        }
    }

    private int readSession(final long id) {
        wrapSession(id);
        final int length = rows.get(key, 0, SESSION_KEY, row, 0, row.capacity());
        if (length < SESSION_NAME_OFFSET) {
            throw new IllegalStateException("session " + id + " is open and has no row");
        }
        return length;
    }

    private void wrapDeadline(final long deadlineMs, final long id) {
        key.putByte(0, DEADLINE);
        key.putLong(ID_OFFSET, deadlineMs, BIG_ENDIAN);
        key.putLong(ID_OFFSET + Long.BYTES, id, BIG_ENDIAN);
    }

    private int wrapName(final Bytes name) {
        key.putByte(0, NAME);
        key.putBytes(1, name.buffer(), name.offset(), name.length());
        return 1 + name.length();
    }

    private void wrapSession(final long id) {
        key.putByte(0, SESSION);
        key.putLong(ID_OFFSET, id, BIG_ENDIAN);
    }

    private void wrapReply(final long id, final int slot) {
        key.putByte(0, REPLY);
        key.putLong(ID_OFFSET, id, BIG_ENDIAN);
        key.putInt(SLOT_OFFSET, slot, BIG_ENDIAN);
    }

    /** Returns true if a row has one of this table's forms. A salvage relies on it, so it must accept every row that is ever written. */
    public static boolean mayHold(final byte[] key, final byte[] value) {
        return switch (key[0]) {
            case HISTORY, POSTPONED, VERSIONS -> key.length == 1;
            case DEADLINE -> value.length == 0;
            case FORGETTING -> key.length == 1 && value.length > EndedNames.PROGRESS_BYTES;
            case NAME -> isNameLength(value.length);
            case REPLY -> key.length == REPLY_KEY;
            case SESSION -> key.length == SESSION_KEY;
            default -> false;
        };
    }
}
