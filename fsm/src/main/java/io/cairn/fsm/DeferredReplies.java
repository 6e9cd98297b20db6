package io.cairn.fsm;

/**
 * The last replies of one session that have no body and are not in their rows yet. A reply's row is overwritten one window later, so of a long run of
 * puts only the last window has to be written at all. Whatever else touches a reply, and every freeze, writes them first: the rows that can be seen
 * are the same as without this. After a crash they are replayed from the log. Owner: the Applier.
 */
final class DeferredReplies {
    private static final int FIELDS = 4;

    private final long[] fields = new long[FIELDS * Limits.SESSION_WINDOW_MAX];
    /** Null while none is deferred. */
    private Session session;
    private long firstSerial;
    private long lastSerial;

    /** Writes the row of a reply without a body. */
    @FunctionalInterface
    interface RowWriter {
        void write(Session session, long serial, long index, long timestampMs, long acknowledged, int status);
    }

    boolean isEmpty() {
        return session == null;
    }

    /** Whether the next reply of a session can be added without a flush. */
    boolean continues(final Session next) {
        return session == null || session == next;
    }

    void add(final Session owner, final long serial, final long index, final long timestampMs, final int status) {
        if (session == null) {
            session = owner;
            firstSerial = serial;
        }
        lastSerial = serial;
        final int at = FIELDS * owner.slot(serial);
        fields[at] = index;
        fields[at + 1] = timestampMs;
        fields[at + 2] = owner.acknowledged();
        fields[at + 3] = status;
    }

    void flush(final RowWriter rows) {
        if (session == null) {
            return;
        }

        for (long serial = Math.max(firstSerial, lastSerial - session.slotCount() + 1); serial <= lastSerial; serial++) {
            final int at = FIELDS * session.slot(serial);
            rows.write(session, serial, fields[at], fields[at + 1], fields[at + 2], (int)fields[at + 3]);
        }
        session = null;
    }
}
