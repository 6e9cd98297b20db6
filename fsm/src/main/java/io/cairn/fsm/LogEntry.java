package io.cairn.fsm;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;

/**
 * A flyweight over one committed log entry: its index, term, timestamp and command bytes, which are not copied. Owned by the thread that wraps it,
 * and valid until the next {@link #wrap}.
 */
public final class LogEntry {
    private final ChangeDetails details = new ChangeDetails();
    private final UnsafeBuffer eventKey = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer eventValue = new UnsafeBuffer(0, 0);
    private DirectBuffer buffer;
    private int offset;
    private int length;
    private long index;
    private long term;
    private long timestampMs;
    private int featureLevel;
    private int machineVersion;
    private boolean startsHistory;
    private boolean holdsTimers;
    private long postponedMs;

    /**
     * Points this flyweight at an entry.
     *
     * @param index the entry's log index, starting at 1.
     * @param timestampMs the log time in milliseconds since the Unix epoch; never less than that of the previous entry.
     * @param buffer holds the command; may be null if {@code length} is 0.
     */
    public LogEntry wrap(
        final long index, final long term, final long timestampMs, final DirectBuffer buffer, final int offset, final int length) {
        this.index = index;
        this.term = term;
        this.timestampMs = timestampMs;
        this.buffer = buffer;
        this.offset = offset;
        this.length = length;
        startsHistory = false;
        holdsTimers = false;
        postponedMs = 0;
        details.clear();
        return this;
    }

    /**
     * Marks this entry as the first after a cluster was restored or recovered. Called by the engine.
     *
     * @hidden
     */
    public LogEntry startHistory() {
        startsHistory = true;
        return this;
    }

    /**
     * @hidden
     */
    public boolean startsHistory() {
        return startsHistory;
    }

    /**
     * Sets how much of the log time before this entry does not count against leases. Called by the engine.
     *
     * @hidden
     */
    public LogEntry postpone(final long durationMs) {
        postponedMs = durationMs;
        return this;
    }

    /**
     * @hidden
     */
    public long postponedMs() {
        return postponedMs;
    }

    /**
     * Sets whether {@link Timers} must not fire in this entry, because no room was reserved for them. Called by the engine.
     *
     * @hidden
     */
    public LogEntry holdsTimers(final boolean value) {
        holdsTimers = value;
        return this;
    }

    /**
     * Returns true if {@link Timers} do not fire in this entry.
     *
     * @hidden
     */
    public boolean holdsTimers() {
        return holdsTimers;
    }

    /**
     * Sets the feature level and the {@linkplain #machineVersion() machine version} for this entry and for entries wrapped later. Called by the
     * engine, or by a state machine's unit tests.
     *
     * @param featureLevel the Cairn feature level, which selects the behaviour of the key-value machine.
     */
    public LogEntry rules(final int featureLevel, final int machineVersion) {
        this.featureLevel = featureLevel;
        this.machineVersion = machineVersion;
        return this;
    }

    /**
     * Returns the {@linkplain StateMachine#version() machine version} under which this entry must be applied. It is the same on every member and in
     * every replay.
     */
    public int machineVersion() {
        return machineVersion;
    }

    /**
     * Returns the feature level under which this entry is applied, which is the same on every member and in every replay. Levels below 2 are reported
     * as 0.
     *
     * @hidden
     */
    public int featureLevel() {
        return featureLevel;
    }

    /** Returns the entry's index in the log. */
    public long index() {
        return index;
    }

    /** Returns the entry's Raft term. */
    public long term() {
        return term;
    }

    /** Returns the entry's log time, in milliseconds since the Unix epoch. */
    public long timestampMs() {
        return timestampMs;
    }

    /** Returns the buffer that holds the command. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns the offset of the command in {@link #buffer()}. */
    public int offset() {
        return offset;
    }

    /** Returns the length of the command in bytes. */
    public int length() {
        return length;
    }

    /**
     * Emits an event, which subscribers receive once this entry is applied, whatever the status of its reply. Copies the bytes, and does not
     * allocate. Like a write to a table, an event must be the same on every member and in every replay.
     *
     * @param key holds the bytes by whose prefix subscribers select events. Keys may be empty, and may repeat.
     * @return false if the event exceeds {@link #eventBytesLeft()}. All subscribers then get an error instead of this entry's events.
     */
    public boolean emit(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength) {
        return details.addEvent(key, keyOffset, keyLength, value, valueOffset, valueLength);
    }

    /** Like {@link #emit(DirectBuffer, int, int, DirectBuffer, int, int)}, for whole arrays. */
    public boolean emit(final byte[] key, final byte[] value) {
        eventKey.wrap(key);
        eventValue.wrap(value);
        return emit(eventKey, 0, key.length, eventValue, 0, value.length);
    }

    /** Returns what this entry has left of {@link Limits#EVENT_BYTES_PER_ENTRY}, which is the same on every member. */
    public int eventBytesLeft() {
        return details.eventBytesLeft();
    }

    /**
     * Returns copies of the events emitted since {@link #wrap}, for a state machine's tests.
     *
     * @throws IllegalStateException if they have exceeded the limit.
     */
    public List<Event> events() {
        final Bytes items = new Bytes().wrap(details.buffer(), 0, details.length());
        if (ChangeDetails.hasLostEvents(items)) {
            throw new IllegalStateException(
                "entry " + index + " emitted more than " + Limits.EVENT_BYTES_PER_ENTRY + " bytes of events: check eventBytesLeft() first");
        }
        final List<Event> events = new ArrayList<>();
        ChangeDetails.forEachEvent(items, new Bytes(), index, timestampMs, events::add);
        return events;
    }

    /** Returns the side effects of this entry, such as expired keys, that the key-value machine has recorded for the change stream. */
    public ChangeDetails details() {
        return details;
    }
}
