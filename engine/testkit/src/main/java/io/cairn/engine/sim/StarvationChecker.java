package io.cairn.engine.sim;

import io.cairn.engine.replay.StateSum;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.DirectBuffer;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds timers that starve, by following the reference machine through the log. Faults can delay a timer for any time, so lateness proves nothing.
 * Instead it fails if the leader serves commands but logs no tick, or if the machine gets ticks but does nothing. Single-threaded.
 */
final class StarvationChecker implements WriteListener {
    /** More than the spacing of ticks, and than the simulator's {@code log.tick.interval}. */
    private static final long TICK_DUE_MS = 120;
    /** A client sends a command only after its last reply, so these prove that the leader could apply and append. */
    private static final int COMMANDS_IN_A_ROW_MAX = 8;
    private static final int IDLE_TICKS_MAX = 10;
    private static final long OVERDUE_MAX_MS = 1_000;
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final StateMachine machine;
    private final Map<Long, Integer> clientByIndex = new HashMap<>();
    /** For each client, the distinct times of its commands since a tick became due. */
    private final Map<Integer, Set<Long>> commandTimes = new HashMap<>();
    private boolean hasTimers;
    private long timerMs = UNKNOWN;
    /** False if {@link #timerMs} was in the past when the machine first named it, which is a valid way to ask for regular ticks. */
    private boolean isDeadline;
    /** The time of the last tick, or of the last entry before which no timer was due. */
    private long servedMs;
    private int idleTicks;
    private long stateBeforeTick;
    private long writeCount;

    StarvationChecker(final StateMachine machine, final List<Exchange> exchanges) {
        this.machine = machine;
        exchanges.stream().filter(exchange -> !exchange.isQuery()).forEach(exchange -> clientByIndex.put(exchange.index(), exchange.client()));
    }

    /** @param lacksRoom true if the leader had no room for a tick at this entry. */
    void beforeEntry(final LogEntry entry, final boolean isTick, final boolean lacksRoom) {
        final boolean isDue = timerMs == UNKNOWN ? hasTimers : timerMs <= entry.timestampMs();
        final Integer client = clientByIndex.get(entry.index());
        if (isTick || !isDue || lacksRoom) {
            servedMs = entry.timestampMs();
            commandTimes.clear();
        } else if (client != null && entry.timestampMs() - servedMs > TICK_DUE_MS) {
            final Set<Long> times = commandTimes.computeIfAbsent(client, id -> new HashSet<>());
            times.add(entry.timestampMs());
            if (times.size() > COMMANDS_IN_A_ROW_MAX) {
                throw new AssertionError("a timer starves: it is due at entry " + entry.index() + ", and for " + (entry.timestampMs() - servedMs) +
                    " ms the leader has logged commands but no tick");
            }
        }
        if (isTick && isOverdue(entry)) {
            stateBeforeTick = state();
        }
    }

    void afterEntry(final LogEntry entry, final boolean isTick) {
        hasTimers = machine.hasTimers();
        final long nextMs = hasTimers ? machine.nextTimerMs() : UNKNOWN;
        if (nextMs != timerMs) {
            timerMs = nextMs;
            isDeadline = nextMs >= entry.timestampMs() || machine instanceof TimedStateMachine;
            idleTicks = 0;
        } else if (isTick && !entry.holdsTimers() && isOverdue(entry)) {
            idleTicks = state() == stateBeforeTick ? idleTicks + 1 : 0;
            if (idleTicks >= IDLE_TICKS_MAX && entry.timestampMs() - OVERDUE_MAX_MS >= timerMs) {
                throw new AssertionError("a timer starves: at entry " + entry.index() + " it is " + (entry.timestampMs() - timerMs) +
                    " ms overdue, and " + idleTicks + " ticks changed nothing; fire it in tick(), and advance nextTimerMs()");
            }
        }
    }

    private boolean isOverdue(final LogEntry entry) {
        return isDeadline && timerMs <= entry.timestampMs();
    }

    private long state() {
        return writeCount + StateSum.ofFiles(machine);
    }

    @Override
    public void onPut(
        final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset,
        final int valueLength) {
        writeCount++;
    }

    @Override
    public void onRemove(final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final long rows) {
        writeCount++;
    }
}
