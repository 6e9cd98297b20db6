package io.cairn.fsm;

import org.agrona.DirectBuffer;

/**
 * A flyweight over one committed log entry: its index, term, timestamp and command bytes, which are not copied. Owned by the thread that wraps it,
 * and valid until the next {@link #wrap}.
 */
public final class LogEntry {
    private final ChangeDetails details = new ChangeDetails();
    private DirectBuffer buffer;
    private int offset;
    private int length;
    private long index;
    private long term;
    private long timestampMs;
    private int featureLevel;
    private int machineVersion;
    private boolean startsHistory;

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

    boolean startsHistory() {
        return startsHistory;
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
     */
    int featureLevel() {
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

    /** Returns the side effects of this entry, such as expired keys, that the key-value machine has recorded for the change stream. */
    public ChangeDetails details() {
        return details;
    }
}
