package io.cairn.fsm.session;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.Reply;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * Provides exactly-once execution of commands. A reserved table, which is snapshotted with the rest of the state, stores the open sessions, each
 * session's last applied sequence number ("serial"), and the replies that its client has not acknowledged yet. The behaviour depends on neither a
 * clock nor an iteration order. Owned by the Applier thread.
 *
 * <p>For every entry, the Applier first calls {@link #expire}. For a command in a session it then calls {@link #check}. Only if the result is
 * {@link #NEW} does it apply the command and call {@link #record}. Commands without a session (id 0) bypass this class. A rejected command changes
 * neither the acknowledgement nor the deadline, so that a replica restored from a snapshot reaches the same state as the others.
 *
 * <p>An application chooses the sequence numbers of a named session itself, and may get them wrong. So from feature level 8, a name never executes a
 * number twice: it keeps its last number after its session has ended. And a retry gets a cached reply only if it repeats the original command.
 * From level 9, that number is kept only until an entry has the name {@linkplain #forgetNames forgotten}.
 *
 * <p>See Ongaro's dissertation, section 6.3.
 */
public final class SessionTable {
    /** The name of the reserved table that stores sessions. */
    public static final String TABLE_NAME = "$sessions";
    /** Result of {@link #check}: the command is the next in its session. Apply it, then {@link #record} its reply. */
    public static final int NEW = 0;
    /** Result of {@link #check}: the command has already been applied, and its cached reply has been copied to the caller's reply. */
    public static final int DUPLICATE = 1;
    /** Result of {@link #check}: the command must not be applied, and the reply's status gives the reason. */
    public static final int REFUSED = 2;
    /**
     * The page bound for opening a session: three rows (session, name, deadline), plus the paths to the rows of a session that it may evict. The
     * bound is negative, like that of a delete, so that it may use the admission headroom. A client needs a session in order to delete data from a
     * full state.
     */
    public static final int OPENING_PAGES_BOUND = -24;
    /** The most names that one entry forgets. It affects the replicated state. */
    public static final int NAMES_FORGOTTEN_PER_ENTRY_MAX = 64;
    /** The page bound of such an entry, which only deletes: a leaf for each name, and the paths to them and to its progress. */
    public static final int FORGETTING_PAGES_BOUND = -NAMES_FORGOTTEN_PER_ENTRY_MAX + OPENING_PAGES_BOUND;
    /** Returned instead of an id or a sequence number if the session is not open. */
    public static final long UNKNOWN = -1;
    /**
     * A reserved session id for requesting an fsync. A keep-alive with this id succeeds without changing the state, and the engine commits its entry
     * only after an fsync.
     */
    public static final long SYNC_ID = -2;

    /** Passed instead of a command's checksum if {@link #comparesCommands} is false. */
    public static final long NO_CHECKSUM = Long.MIN_VALUE;

    /** Acknowledged replies longer than this many bytes are deleted immediately. Shorter ones stay in their slot until they are overwritten. */
    private static final int SLOT_BYTES_KEPT_MAX = 256;

    private final Tables tables;
    private final Long2ObjectHashMap<Session> open = new Long2ObjectHashMap<>();
    private SessionRows rows;
    private EndedNames endedNames;
    private SessionIds ids = SessionIds.PLAIN;
    private int featureLevel;
    private int machineVersion;
    private Session lastUsedSession;
    private long duplicateIndex;
    /** Sessions keep their times in <i>session time</i>, which is log time less this. */
    private long postponedMs;
    /** A lower bound on the earliest session deadline, in session time. */
    private long nextDeadlineMs;

    /** Opens the session table in an empty or restored state, creating it if necessary, and loads the open sessions into memory. */
    public SessionTable(final Tables tables) {
        this.tables = tables;
        restore();
    }

    /**
     * Derives session ids from the given history id, starting at a log entry. Does nothing if that history id is already in use.
     *
     * @param isNew true if a new history starts at this entry, as after a restore from backup. This invalidates all earlier session ids and skips the
     *     table ids that the old history may have issued. False if an existing history is only being assigned an id.
     */
    public void enterHistory(final long historyId, final long index, final boolean isNew) {
        if (historyId != ids.historyId()) {
            ids = new SessionIds(historyId, ReplayRules.keepsPlainSessionIds(isNew, ids.historyId()) ? index : 0);
            rows.putIds(ids);
            if (isNew) {
                tables.nextTableId(ids.firstTableId(tables.nextTableId()));
            }
        }
    }

    /** Records the Cairn feature level and the state machine version that apply from the entry with this log time on. Neither ever decreases. */
    public void raiseRules(final int level, final int version, final long timestampMs) {
        if (ReplayRules.forgetsSessionNames(level) && !ReplayRules.forgetsSessionNames(featureLevel)) {
            endedNames.adoptEarlierNames(timestampMs);
        }
        if (level > featureLevel || version > machineVersion) {
            featureLevel = Math.max(featureLevel, level);
            machineVersion = Math.max(machineVersion, version);
            rows.putVersions(featureLevel, machineVersion);
        }
    }

    /** Returns the feature level that {@link #raiseRules} recorded, or 0 if it has recorded none. */
    public int featureLevel() {
        return featureLevel;
    }

    /** Returns the state machine version that {@link #raiseRules} recorded, or 0 if it has recorded none. */
    public int machineVersion() {
        return machineVersion;
    }

    /** Returns an unused storage key, to pass to {@link #open}, for the session that the entry with this index and term opens. */
    public long newKey(final long index, final long term) {
        long key = ids.newKey(index, term);
        while (open.containsKey(key)) {
            key++;
        }
        return key;
    }

    /**
     * Opens a session, or resumes an existing session with the same name. If {@link Limits#SESSIONS_MAX} sessions are already open, a new one evicts
     * the least recently active. If an ended session of this name has left a sequence number, the new one continues after it, and counts as resumed.
     *
     * <p>The reply is {@code i64 session id, i64 last sequence number, i64 acknowledged sequence number}, with status {@link ApplyStatus#OK} or
     * {@link ApplyStatus#SESSION_RESUMED}. Invalid arguments yield {@link ApplyStatus#SESSION_INVALID}. The caller must reset the reply first.
     *
     * @param key the result of {@link #newKey}; until {@link #enterHistory} is called, it is also the session's id.
     * @param timestampMs the log time of the entry that opens the session.
     * @param name the name by which the session can be resumed, or empty for an anonymous session.
     * @param timeoutMs how long, in log time, the session survives without a command or keep-alive. A resumed session keeps its original timeout.
     * @param window the maximum number of unacknowledged replies, from 1 to {@link Limits#SESSION_WINDOW_MAX}.
     * @return the session's id, or {@link #UNKNOWN} if the arguments are invalid.
     */
    public long open(final long key, final long timestampMs, final Bytes name, final long timeoutMs, final int window, final Reply reply) {
        if (name.length() > Limits.SESSION_NAME_BYTES_MAX || timeoutMs <= 0 || window < 1 || window > Limits.SESSION_WINDOW_MAX) {
            reply.only(ApplyStatus.SESSION_INVALID);
            return UNKNOWN;
        }
        final long existing = byName(name);
        final Session session;
        if (existing == UNKNOWN) {
            if (open.size() >= Limits.SESSIONS_MAX) {
                remove(leastRecentlyActive(), timestampMs);
            }
            final long ended = name.isEmpty() ? 0 : rows.endedSequenceNumber(name);
            session = new Session(key, timeoutMs, window, !name.isEmpty());
            session.restore(ended, ended, timestampMs - postponedMs);
            reply.status(ended > 0 ? ApplyStatus.SESSION_RESUMED : ApplyStatus.OK);
            open.put(key, session);
            rows.putSession(session, name);
            if (!name.isEmpty()) {
                rows.putName(name, key, ReplayRules.forgetsSessionNames(featureLevel));
            }
            putDeadline(session);
        } else {
            session = find(existing);
            session.touch(timestampMs - postponedMs);
            rows.updateSession(session);
            reply.status(ApplyStatus.SESSION_RESUMED);
        }
        lastUsedSession = session;
        reply.appendLong(ids.idOf(session.id()));
        reply.appendLong(session.lastSequenceNumber());
        reply.appendLong(session.acknowledged());
        return ids.idOf(session.id());
    }

    /** Returns true if {@link #check} and {@link #record} need the checksum of this session's commands. */
    public boolean comparesCommands(final long sessionId) {
        final Session session = find(sessionId);
        return session != null && isChecked(session);
    }

    private boolean isChecked(final Session session) {
        return session.isNamed() && ReplayRules.checksNamedSessions(featureLevel);
    }

    /**
     * Classifies a session's command as {@link #NEW}, {@link #DUPLICATE} or {@link #REFUSED}, without modifying the session.
     *
     * @param sequenceNumber the command's sequence number, starting at 1.
     * @param acknowledged the sequence number up to which the client has received all replies.
     * @param checksum the command's 32-bit checksum, or {@link #NO_CHECKSUM}.
     * @param reply receives the cached reply of a duplicate, or the error status of a rejected command.
     */
    public int check(final long sessionId, final long sequenceNumber, final long acknowledged, final long checksum, final Reply reply) {
        final Session session = find(sessionId);
        if (session == null) {
            return refuse(ApplyStatus.SESSION_EXPIRED, reply);
        }
        if (sequenceNumber != session.lastSequenceNumber() + 1) {
            return sequenceNumber > session.lastSequenceNumber() || sequenceNumber < 1 ? refuse(ApplyStatus.SESSION_GAP, reply) : replyToDuplicate(
                session, sequenceNumber, checksum, reply);
        }
        final long effective = session.clampAcknowledged(acknowledged);
        if (sequenceNumber - effective > session.window() || session.unacknowledgedBytesAfter(effective) >= Limits.SESSION_REPLY_BYTES_MAX) {
            return refuse(ApplyStatus.SESSION_WINDOW_EXCEEDED, reply);
        }
        return NEW;
    }

    /** Returns the log index of the original command, after {@link #check} has returned {@link #DUPLICATE}. */
    public long duplicateIndex() {
        return duplicateIndex;
    }

    /**
     * Caches the reply of the command for which {@link #check} has just returned {@link #NEW}. Pass the same session id, sequence number,
     * acknowledgement and checksum, with the index and log time of the command's entry.
     */
    public void record(
        final long sessionId, final long sequenceNumber, final long acknowledged, final long checksum, final long index,
        final long timestampMs, final Reply reply) {
        final Session session = find(sessionId);
        if (session == null) {
            throw new IllegalStateException("session " + sessionId + " is not open: its reply cannot be recorded");
        }
        acknowledge(session, acknowledged);
        session.add(sequenceNumber, reply.length());
        session.touch(timestampMs - postponedMs);
        rows.putReply(session, sequenceNumber, checksum, index, session.lastActiveMs(), reply);
    }

    /**
     * Extends a session's deadline without a command, and releases acknowledged replies.
     *
     * @param acknowledged the sequence number up to which the client has received all replies.
     * @return {@link ApplyStatus#OK}, or {@link ApplyStatus#SESSION_EXPIRED} if the session is not open.
     */
    public int keepAlive(final long sessionId, final long acknowledged, final long timestampMs) {
        final Session session = find(sessionId);
        if (session == null) {
            return sessionId == SYNC_ID ? ApplyStatus.OK : ApplyStatus.SESSION_EXPIRED;
        }
        acknowledge(session, acknowledged);
        session.touch(timestampMs - postponedMs);
        rows.updateSession(session);
        return ApplyStatus.OK;
    }

    /**
     * Closes a session at a log time, and discards its cached replies.
     *
     * @return {@link ApplyStatus#OK}, or {@link ApplyStatus#SESSION_EXPIRED} if the session is not open.
     */
    public int close(final long sessionId, final long timestampMs) {
        final Session session = find(sessionId);
        if (session == null) {
            return ApplyStatus.SESSION_EXPIRED;
        }
        remove(session, timestampMs);
        return ApplyStatus.OK;
    }

    /**
     * Forgets some of the names whose sessions ended at least {@code retentionMs} before this log time. A session of such a name starts at sequence
     * number 1 again. Does nothing unless {@link #namesEndedSinceMs} is that long ago.
     */
    public void forgetNames(final long timestampMs, final long retentionMs) {
        endedNames.forget(timestampMs, retentionMs);
    }

    /** Returns the log time from which one retention must pass before {@link #forgetNames} has work, or {@link Long#MAX_VALUE} if it has none. */
    public long namesEndedSinceMs() {
        return endedNames.sinceMs();
    }

    /**
     * Closes sessions that have timed out at the given log time, and returns how many it closed. Checks at most
     * {@link Limits#SESSION_EXPIRIES_PER_ENTRY_MAX} deadlines per call.
     */
    public int expire(final long timestampMs) {
        return timestampMs - postponedMs < nextDeadlineMs ? 0 : expireDue(timestampMs - postponedMs);
    }

    /** Moves the deadlines of all open sessions back by a duration, if that is positive. */
    public void postpone(final long durationMs) {
        if (durationMs > 0 && !open.isEmpty()) {
            postponedMs += durationMs;
            rows.putPostponed(postponedMs);
        }
    }

    /** Returns true if any session is open. An idle leader must then log ticks, so that sessions can expire. */
    public boolean hasTimers() {
        return !open.isEmpty();
    }

    /** Returns a lower bound on the log time at which the next session expires. */
    public long nextDeadlineMs() {
        return Math.min(nextDeadlineMs, Long.MAX_VALUE - postponedMs) + postponedMs;
    }

    /** Returns the number of open sessions. */
    public int count() {
        return open.size();
    }

    /** Returns the id of the named session, or {@link #UNKNOWN} if there is none. */
    public long byName(final Bytes name) {
        return name.isEmpty() || name.length() > Limits.SESSION_NAME_BYTES_MAX ? UNKNOWN : ids.idOf(rows.idOf(name));
    }

    /** Returns the sequence number of a session's last applied command, 0 if it has none yet, or {@link #UNKNOWN} if the session is not open. */
    public long lastSerial(final long sessionId) {
        final Session session = find(sessionId);
        return session == null ? UNKNOWN : session.lastSequenceNumber();
    }

    /** Reloads the open sessions into memory. Call this after the tables have been restored from a snapshot. */
    public void restore() {
        rows = new SessionRows(tables);
        endedNames = rows.endedNames();
        lastUsedSession = null;
        open.clear();
        ids = rows.ids();
        postponedMs = rows.postponedMs();
        featureLevel = rows.featureLevel();
        machineVersion = rows.machineVersion();
        for (boolean isOn = rows.firstSession(); isOn; isOn = rows.nextSession()) {
            final Session session = rows.session();
            open.put(session.id(), session);
        }
        // Scan the replies twice. The first pass takes each session's acknowledgement from its newest reply. The second sums the lengths of the
        // unacknowledged replies.
        for (boolean isOn = rows.firstReply(); isOn; isOn = rows.nextReply()) {
            final Session session = open.get(rows.replySession());
            if (session == null) {
                throw new PageStateException(TABLE_NAME + ": a reply is kept for session " + rows.replySession() + ", which is not open");
            }
            final long sequenceNumber = rows.replySequenceNumber();
            if (sequenceNumber > session.lastSequenceNumber()) {
                session.restore(
                    sequenceNumber,
                    Math.max(session.acknowledged(), rows.replyAcknowledged()),
                    Math.max(session.lastActiveMs(), rows.replyTimestampMs()));
            }
        }
        for (boolean isOn = rows.firstReply(); isOn; isOn = rows.nextReply()) {
            final Session session = open.get(rows.replySession());
            final long sequenceNumber = rows.replySequenceNumber();
            if (sequenceNumber > session.acknowledged() && sequenceNumber <= session.lastSequenceNumber()) {
                session.restoreReply(sequenceNumber, rows.replyLength());
            }
        }
        nextDeadlineMs = rows.firstDeadline() ? rows.deadlineMs() : Long.MAX_VALUE;
    }

    private Session find(final long sessionId) {
        final long key = ids.keyOf(sessionId);
        if (lastUsedSession != null && lastUsedSession.id() == key) {
            return lastUsedSession;
        }
        final Session session = open.get(key);
        if (session != null) {
            lastUsedSession = session;
        }
        return session;
    }

    private static int refuse(final int status, final Reply reply) {
        reply.only(status);
        return REFUSED;
    }

    private int replyToDuplicate(final Session session, final long sequenceNumber, final long checksum, final Reply reply) {
        duplicateIndex = rows.readReply(session, sequenceNumber, checksum, reply);
        return duplicateIndex == UNKNOWN ? REFUSED : DUPLICATE;
    }

    private void acknowledge(final Session session, final long claimed) {
        final long effective = session.clampAcknowledged(claimed);
        while (session.acknowledged() < effective) {
            session.acknowledgeNext();
            if (session.slotBytes(session.acknowledged()) > SLOT_BYTES_KEPT_MAX) {
                rows.removeReply(session, session.acknowledged());
            }
        }
    }

    private int expireDue(final long timestampMs) {
        int expired = 0;
        for (int i = 0; i < Limits.SESSION_EXPIRIES_PER_ENTRY_MAX; i++) {
            nextDeadlineMs = rows.firstDeadline() ? rows.deadlineMs() : Long.MAX_VALUE;
            if (nextDeadlineMs > timestampMs) {
                return expired;
            }
            final Session session = open.get(rows.deadlineId());
            rows.removeDeadline(nextDeadlineMs, rows.deadlineId());
            // The session is null if it was closed earlier, because closing a session does not remove its deadline row.
            if (session != null && session.deadlineMs() <= timestampMs) {
                remove(session, timestampMs + postponedMs);
                expired++;
            } else if (session != null) {
                putDeadline(session);
            }
        }
        return expired;
    }

    private void putDeadline(final Session session) {
        rows.putDeadline(session.deadlineMs(), session.id());
        nextDeadlineMs = Math.min(nextDeadlineMs, session.deadlineMs());
    }

    private void remove(final Session session, final long logTimeMs) {
        final long keptSequenceNumber = isChecked(session) ? session.lastSequenceNumber() : 0;
        final boolean startsRetention = keptSequenceNumber > 0 && ReplayRules.forgetsSessionNames(featureLevel);
        rows.removeSession(session.id(), keptSequenceNumber, startsRetention ? logTimeMs : SessionRows.NO_TIME);
        if (startsRetention) {
            endedNames.onEnded(logTimeMs);
        }
        open.remove(session.id());
        if (lastUsedSession == session) {
            lastUsedSession = null;
        }
    }

    /** Returns the least recently active session. Ties are broken by id, so the result does not depend on the map's iteration order. */
    private Session leastRecentlyActive() {
        Session least = null;
        for (final Session session : open.values()) {
            if (least == null || isLessRecentlyActive(session, least)) {
                least = session;
            }
        }
        return least;
    }

    private static boolean isLessRecentlyActive(final Session session, final Session other) {
        return session.lastActiveMs() == other.lastActiveMs() ? session.id() < other.id() : session.lastActiveMs() < other.lastActiveMs();
    }
}
