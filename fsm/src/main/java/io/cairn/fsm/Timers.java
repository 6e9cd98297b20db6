package io.cairn.fsm;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.trace.ChangeGate;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;

/**
 * The timers of a {@link TimedStateMachine}. Each has an id, which the machine chooses, and a deadline in log time. Unless it is cancelled or
 * replaced, it fires exactly once and never early. Timers fire in the order of their deadlines, and then of their ids.
 *
 * <p>Timers are rows of the state, so they survive restarts and failovers. Change them only in {@code apply}, {@code onTimer}, {@code tick} or
 * {@code upgrade}; a node refuses to start if {@code open} or {@code restore} does. Start a periodic job in {@code upgrade}. The first timer creates
 * their table; nothing else allocates. Owned by the Applier.
 */
public final class Timers {
    /** What {@link #deadlineMs} returns for an id without a timer. */
    public static final long NONE = Long.MAX_VALUE;

    /** Has two rows per timer; see docs/formats/timers.md. */
    private static final String TABLE_NAME = ChangeGate.TIMERS_TABLE;
    private static final byte BY_DEADLINE = 0;
    private static final byte BY_ID = 1;
    private static final int FIRST_OFFSET = 1;
    private static final int SECOND_OFFSET = FIRST_OFFSET + Long.BYTES;

    /** These two limits decide in which entry a timer fires. Changing one would change the meaning of existing logs. */
    private static final int TIMERS_PER_TICK_MAX = 32;
    private static final int EVENT_BYTES_PER_TIMER = Limits.EVENT_BYTES_PER_ENTRY / 2;
    private static final int PAGES_PER_TIMER = 8;

    private final Tables tables;
    private final UnsafeBuffer deadlineKey = new UnsafeBuffer(new byte[SECOND_OFFSET + Long.BYTES]);
    private final UnsafeBuffer idKey = new UnsafeBuffer(new byte[SECOND_OFFSET]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[Long.BYTES]);
    /** With {@link #cursor}, null until the table exists. */
    private BTree rows;
    private BTreeCursor cursor;
    private long count;
    /** The deadline and id of the timer that fires next; the deadline is {@link #NONE} if there is none. */
    private long firstMs = NONE;
    private long firstId;
    private boolean isFiring;
    /** The time of the last tick. A restart forgets it, so between ticks it may only affect when the leader logs the next one. */
    private long tickMs = Long.MIN_VALUE;
    /** How many timers the last tick fired if it left others due, and otherwise 0. It too only affects when ticks are logged. */
    private int backlogPerTick;
    /** The gate's count of changes to timers that this object knows of. If it differs, the fields above are stale. */
    private long changeCount;

    /** Opens the timers of a state, without changing it. Call this once, in {@link StateMachine#open}: a node refuses a second. */
    public Timers(final StateMachineContext context) {
        tables = context.tables();
        changeCount = tables.gate().onTimersCreated();
        deadlineKey.putByte(0, BY_DEADLINE);
        idKey.putByte(0, BY_ID);
        final BTree restored = tables.table(TABLE_NAME);
        if (restored != null) {
            use(restored);
        }
    }

    private void use(final BTree table) {
        rows = table;
        cursor = table.cursor();
        count = table.size() / 2;
        findFirst();
    }

    /**
     * Sets the timer with this id, replacing any that it has. Count three changed rows in {@link StateMachine#pagesBound}.
     *
     * @param deadlineMs a log time, such as {@code entry.timestampMs() + 500}; {@link #NONE} cancels the timer. A time in the past is due at once. In
     *     {@code onTimer} it is raised to the millisecond after the entry, so that a timer that repeats leaves time for commands.
     */
    public void schedule(final long timerId, final long deadlineMs) {
        if (deadlineMs == NONE) {
            cancel(timerId);
            return;
        }
        beforeChange();
        if (rows == null) {
            use(tables.create(TABLE_NAME));
        }
        final long dueMs = isFiring ? Math.max(deadlineMs, tickMs + 1) : deadlineMs;
        final long replacedMs = deadlineMs(timerId);
        if (replacedMs == NONE) {
            count++;
        } else {
            rows.remove(deadlineKey(replacedMs, timerId), 0, deadlineKey.capacity());
        }
        putOrdered(value, 0, dueMs);
        rows.put(idKey(timerId), 0, idKey.capacity(), value, 0, Long.BYTES);
        rows.put(deadlineKey(dueMs, timerId), 0, deadlineKey.capacity(), value, 0, 0);
        if (dueMs <= firstMs || timerId == firstId) {
            findFirst();
        }
    }

    /** Removes the timer with this id, or returns false if there is none. Count two changed rows in {@link StateMachine#pagesBound}. */
    public boolean cancel(final long timerId) {
        final long deadlineMs = deadlineMs(timerId);
        if (deadlineMs != NONE) {
            remove(timerId, deadlineMs);
        }
        return deadlineMs != NONE;
    }

    /** Returns the deadline of the timer with this id, or {@link #NONE}. A query may call this. */
    public long deadlineMs(final long timerId) {
        checkCurrent();
        final boolean exists = count > 0 && rows.get(idKey(timerId), 0, idKey.capacity(), value, 0, Long.BYTES) >= 0;
        return exists ? getOrdered(value, 0) : NONE;
    }

    /** Returns the number of timers that have yet to fire. A query may call this. */
    public long count() {
        return count;
    }

    /** Crash argument: one entry removes a timer and runs its callback. A snapshot thus has both effects or neither, and a replay repeats both. */
    void fire(final LogEntry entry, final TimedStateMachine machine) {
        if (entry.holdsTimers()) {
            return;
        }
        checkCurrent();
        tickMs = entry.timestampMs();
        int fired = 0;
        isFiring = true;
        try {
            while (isDue() && fired < TIMERS_PER_TICK_MAX && entry.eventBytesLeft() >= EVENT_BYTES_PER_TIMER) {
                final long timerId = firstId;
                final long deadlineMs = firstMs;
                remove(timerId, deadlineMs);
                machine.onTimer(entry, timerId, deadlineMs);
                fired++;
            }
        } finally {
            isFiring = false;
        }
        backlogPerTick = isDue() ? fired : 0;
    }

    private boolean isDue() {
        return count > 0 && firstMs <= tickMs;
    }

    /** Returns a time after the last tick, by which the leader can tell that its ticks have an effect. */
    long nextTickMs() {
        return Math.max(firstMs, tickMs + 1);
    }

    /** Reports a backlog only after a tick has fired some timers, so a machine that withholds its ticks cannot fill the log with them. */
    int ticksDue(final long logTimeMs, final int limit) {
        if (backlogPerTick == 0) {
            return 0;
        }
        final long dueMax = Math.min(count, (long)limit * backlogPerTick);
        long due = 0;
        for (cursor.seekFirst(); due < dueMax && getOrdered(cursor.key(), FIRST_OFFSET) <= logTimeMs; cursor.next()) {
            due++;
        }
        return (int)((due + backlogPerTick - 1) / backlogPerTick);
    }

    /** Covers one tick. A page is copied at most once per epoch, so the live pages limit the bound. */
    long pagesBound() {
        return Math.min(PAGES_PER_TIMER * Math.min(count, TIMERS_PER_TICK_MAX), tables.arena().livePages());
    }

    private void beforeChange() {
        checkCurrent();
        changeCount = tables.gate().beforeTimerChange();
    }

    /** Finds a second object that the launch could not refuse, because it was created later. One that only replaces the first is harmless. */
    private void checkCurrent() {
        if (changeCount != tables.gate().timerChangeCount()) {
            throw new IllegalStateException(ChangeGate.TWO_TIMERS);
        }
    }

    private void remove(final long timerId, final long deadlineMs) {
        beforeChange();
        rows.remove(idKey(timerId), 0, idKey.capacity());
        rows.remove(deadlineKey(deadlineMs, timerId), 0, deadlineKey.capacity());
        count--;
        if (timerId == firstId) {
            findFirst();
        }
    }

    private void findFirst() {
        firstMs = NONE;
        if (cursor.seekFirst()) {
            firstMs = getOrdered(cursor.key(), FIRST_OFFSET);
            firstId = getOrdered(cursor.key(), SECOND_OFFSET);
        }
    }

    private DirectBuffer deadlineKey(final long deadlineMs, final long timerId) {
        putOrdered(deadlineKey, FIRST_OFFSET, deadlineMs);
        putOrdered(deadlineKey, SECOND_OFFSET, timerId);
        return deadlineKey;
    }

    private DirectBuffer idKey(final long timerId) {
        putOrdered(idKey, FIRST_OFFSET, timerId);
        return idKey;
    }

    private static void putOrdered(final UnsafeBuffer buffer, final int offset, final long number) {
        buffer.putLong(offset, number ^ Long.MIN_VALUE, BIG_ENDIAN);
    }

    private static long getOrdered(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset, BIG_ENDIAN) ^ Long.MIN_VALUE;
    }
}
