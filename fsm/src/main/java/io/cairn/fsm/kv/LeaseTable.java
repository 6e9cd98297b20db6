package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.Tables;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The leases of the key-value machine, in a reserved table that the first grant creates. Keys are big-endian and values little-endian:
 *
 * <pre>
 *   'c'                         -&gt; i64 leaseTimeMs, i64 timestampMs, i64 term    the last step of lease time; only while there are leases
 *   'd' i64 deadlineMs, i64 id  -&gt; (nothing)
 *   'l' i64 id                  -&gt; i64 ttlMs, i64 deadlineMs
 * </pre>
 *
 * <p>Deadlines are in <i>lease time</i>, which follows log time while one leader logs entries and does not postpone it, and stands still otherwise. A
 * lease is alive while its deadline is later than the stored lease time, which only grows, so a lease never comes back. The rows of an ended lease
 * stay until its keys are removed from the {@link ExpiryIndex}. docs/decisions/leases.md has the argument.
 *
 * <p>Owned by the Applier thread.
 */
public final class LeaseTable {
    static final String NAME = "$leases";
    static final byte CLOCK = 'c';
    static final byte LEASE = 'l';
    static final int LEASE_KEY_LENGTH = 1 + Long.BYTES;
    static final int CLOCK_LENGTH = 3 * Long.BYTES;
    static final int DEADLINE_OFFSET = Long.BYTES;

    private static final byte DEADLINE = 'd';
    private static final int DEADLINE_KEY_LENGTH = 1 + 2 * Long.BYTES;
    private static final int LEASE_LENGTH = 2 * Long.BYTES;
    private static final int TIMESTAMP_OFFSET = Long.BYTES;
    private static final int TERM_OFFSET = 2 * Long.BYTES;
    /** The deadline of a revoked lease. Lease time starts at 0, so it has always passed. */
    private static final long REVOKED = 0;

    private final Tables tables;
    private final UserTables userTables;
    private final ExpiryIndex expiries;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[DEADLINE_KEY_LENGTH]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[CLOCK_LENGTH]);
    /** With its cursor, null until the first grant. */
    private BTree rows;
    private BTreeCursor cursor;
    /** The number of leases, including ended ones that still have keys. The fields below are valid only while it is positive. */
    private long count;
    /** The fields of the row 'c'. */
    private long leaseTimeMs;
    private long stepTimestampMs;
    private long stepTerm;
    /** The key of the first row 'd'. */
    private long firstDeadlineMs;
    private long firstId;

    public LeaseTable(final Tables tables, final UserTables userTables, final ExpiryIndex expiries) {
        this.tables = tables;
        this.userTables = userTables;
        this.expiries = expiries;
        rows = tables.table(NAME);
        cursor = rows == null ? null : rows.cursor();
        if (rows != null && rows.get(clockKey(), 0, 1, value, 0, CLOCK_LENGTH) == CLOCK_LENGTH) {
            count = rows.size() / 2;
            leaseTimeMs = value.getLong(0, LITTLE_ENDIAN);
            stepTimestampMs = value.getLong(TIMESTAMP_OFFSET, LITTLE_ENDIAN);
            stepTerm = value.getLong(TERM_OFFSET, LITTLE_ENDIAN);
            findFirst();
        }
    }

    public long count() {
        return count;
    }

    /** Returns the log time at which an entry is needed, to advance lease time or to remove ended leases. */
    public long nextTimerMs() {
        if (count == 0) {
            return Long.MAX_VALUE;
        }
        return hasEnded() ? 0 : stepTimestampMs + LeaseRules.STEP_MS;
    }

    /** Counts the ended leases and their keys, stopping at {@code limit}. */
    public int countEnded(final int limit) {
        int found = 0;
        boolean isOn = hasEnded() && seekDeadlines();
        while (isOn && found < limit && cursor.key().getByte(0) == DEADLINE && cursor.key().getLong(1, BIG_ENDIAN) <= leaseTimeMs) {
            found += 1 + expiries.countAt(cursor.key().getLong(1 + Long.BYTES, BIG_ENDIAN), limit - found - 1);
            isOn = cursor.next();
        }
        return found;
    }

    /**
     * Advances lease time to an entry, and removes ended leases with their keys. Call it before the entry has any other effect, if there are leases.
     *
     * @return the number of keys and leases removed, which is at most {@link Limits#EXPIRIES_PER_ENTRY_MAX}.
     */
    public int onEntry(final LogEntry entry) {
        if (entry.postponedMs() > 0) {
            stepTimestampMs = Math.min(entry.timestampMs(), stepTimestampMs + entry.postponedMs());
            putClock();
        }
        if (entry.startsHistory()) {
            // The state may be older than what the holders know, so every deadline passes.
            step(LeaseRules.TTL_MAX_MS + LeaseRules.STEP_MS, entry);
        } else if (entry.term() != stepTerm) {
            step(0, entry);
        } else if (entry.timestampMs() - stepTimestampMs >= LeaseRules.STEP_MS) {
            step(Math.min(entry.timestampMs() - stepTimestampMs, LeaseRules.STEP_MAX_MS), entry);
        }
        int removed = 0;
        while (hasEnded() && removed < Limits.EXPIRIES_PER_ENTRY_MAX && ExpiryIndex.mayEvictMore(entry)) {
            removed += remove(firstId, firstDeadlineMs, Limits.EXPIRIES_PER_ENTRY_MAX - removed, entry);
        }
        return removed;
    }

    boolean isAlive(final long id) {
        return count > 0 && find(id) && value.getLong(DEADLINE_OFFSET, LITTLE_ENDIAN) > leaseTimeMs;
    }

    public void grant(final long id, final long ttlMs, final LogEntry entry, final Reply reply) {
        if (rows == null) {
            rows = tables.create(NAME);
            cursor = rows.cursor();
        }
        if (find(id)) {
            reply.only(ApplyStatus.NOT_MATCHED);
            return;
        }
        if (count++ == 0) {
            leaseTimeMs = 0;
            step(0, entry);
        }
        put(id, ttlMs, deadlineMs(ttlMs, entry));
    }

    public void renew(final long id, final LogEntry entry, final Reply reply) {
        if (!isAlive(id)) {
            reply.only(ApplyStatus.NOT_FOUND);
            return;
        }
        final long ttlMs = value.getLong(0, LITTLE_ENDIAN);
        final long oldDeadlineMs = value.getLong(DEADLINE_OFFSET, LITTLE_ENDIAN);
        rows.remove(deadlineKey(oldDeadlineMs, id), 0, DEADLINE_KEY_LENGTH);
        put(id, ttlMs, deadlineMs(ttlMs, entry));
    }

    /** Ends a lease and removes its first keys. Later entries remove the others. */
    public void revoke(final long id, final LogEntry entry, final Reply reply) {
        if (!isAlive(id)) {
            reply.only(ApplyStatus.NOT_FOUND);
            return;
        }
        final long ttlMs = value.getLong(0, LITTLE_ENDIAN);
        final long deadlineMs = value.getLong(DEADLINE_OFFSET, LITTLE_ENDIAN);
        final long countBefore = count;
        remove(id, deadlineMs, Limits.EXPIRIES_PER_ENTRY_MAX, entry);
        if (count == countBefore) {
            rows.remove(deadlineKey(deadlineMs, id), 0, DEADLINE_KEY_LENGTH);
            put(id, ttlMs, REVOKED);
        }
    }

    /** Removes a lease's keys and then the lease, at most {@code limit} of them together. Returns their number. */
    private int remove(final long id, final long deadlineMs, final int limit, final LogEntry entry) {
        final int keys = expiries.evictAt(id, limit, entry, userTables);
        if (keys == limit || expiries.countAt(id, 1) > 0) {
            return keys;
        }
        rows.remove(deadlineKey(deadlineMs, id), 0, DEADLINE_KEY_LENGTH);
        rows.remove(leaseKey(id), 0, LEASE_KEY_LENGTH);
        if (--count == 0) {
            rows.remove(clockKey(), 0, 1);
        } else {
            findFirst();
        }
        return keys + 1;
    }

    private boolean hasEnded() {
        return count > 0 && firstDeadlineMs <= leaseTimeMs;
    }

    /** Includes the time since the last step, which the next step adds to lease time although it passed before this entry. */
    private long deadlineMs(final long ttlMs, final LogEntry entry) {
        return leaseTimeMs + entry.timestampMs() - stepTimestampMs + ttlMs;
    }

    private void step(final long passedMs, final LogEntry entry) {
        leaseTimeMs += passedMs;
        stepTimestampMs = entry.timestampMs();
        stepTerm = entry.term();
        putClock();
    }

    private void putClock() {
        value.putLong(0, leaseTimeMs, LITTLE_ENDIAN);
        value.putLong(TIMESTAMP_OFFSET, stepTimestampMs, LITTLE_ENDIAN);
        value.putLong(TERM_OFFSET, stepTerm, LITTLE_ENDIAN);
        rows.put(clockKey(), 0, 1, value, 0, CLOCK_LENGTH);
    }

    private void put(final long id, final long ttlMs, final long deadlineMs) {
        value.putLong(0, ttlMs, LITTLE_ENDIAN);
        value.putLong(DEADLINE_OFFSET, deadlineMs, LITTLE_ENDIAN);
        rows.put(leaseKey(id), 0, LEASE_KEY_LENGTH, value, 0, LEASE_LENGTH);
        rows.put(deadlineKey(deadlineMs, id), 0, DEADLINE_KEY_LENGTH, value, 0, 0);
        findFirst();
    }

    /** Reads a lease's row into {@link #value}. Returns false if there is none. */
    private boolean find(final long id) {
        return rows.get(leaseKey(id), 0, LEASE_KEY_LENGTH, value, 0, LEASE_LENGTH) >= 0;
    }

    private void findFirst() {
        if (!seekDeadlines() || cursor.key().getByte(0) != DEADLINE) {
            throw new IllegalStateException(NAME + " has " + count + " leases, but no deadline");
        }
        firstDeadlineMs = cursor.key().getLong(1, BIG_ENDIAN);
        firstId = cursor.key().getLong(1 + Long.BYTES, BIG_ENDIAN);
    }

    private boolean seekDeadlines() {
        return cursor.seek(deadlineKey(0, 0), 0, DEADLINE_KEY_LENGTH);
    }

    private UnsafeBuffer clockKey() {
        key.putByte(0, CLOCK);
        return key;
    }

    private UnsafeBuffer leaseKey(final long id) {
        key.putByte(0, LEASE);
        key.putLong(1, id, BIG_ENDIAN);
        return key;
    }

    private UnsafeBuffer deadlineKey(final long deadlineMs, final long id) {
        key.putByte(0, DEADLINE);
        key.putLong(1, deadlineMs, BIG_ENDIAN);
        key.putLong(1 + Long.BYTES, id, BIG_ENDIAN);
        return key;
    }

    /** Returns true if a row has one of this table's forms. A salvage relies on it, so it must accept every row that is ever written. */
    static boolean mayHold(final byte[] key, final byte[] value) {
        return switch (key[0]) {
            case CLOCK -> key.length == 1;
            case DEADLINE -> value.length == 0;
            case LEASE -> key.length == LEASE_KEY_LENGTH;
            default -> false;
        };
    }
}
