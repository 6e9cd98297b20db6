package io.cairn.fsm;

import org.agrona.DirectBuffer;

/**
 * A deterministic state machine driven by the replicated log. The main methods are {@link #apply}, {@link #query}, {@link #snapshot} and
 * {@link #restore}.
 *
 * <p>The same entries in the same order must produce the same state and the same replies on every replica. An implementation must therefore not read
 * a clock, draw random numbers or depend on the iteration order of a hash table.
 *
 * <p>The Sequencer, the thread that admits commands to the log, calls {@link #validate}, {@link #pagesBound}, {@link #pagesGrowth},
 * {@link #ticksBound} and {@link #featureLevel}. These methods run concurrently with the others and must not access the machine's mutable state. The
 * Applier thread calls all other methods. With {@code threading.mode=callers}, application threads take turns as the Applier, one at a time.
 *
 * <p>What an exception does depends on the method that throws it:
 * <ul>
 * <li>{@code apply}, {@code tick}, {@code upgrade} and {@code restore}: the node stops, because its state may have diverged.</li>
 * <li>{@code query} and the methods that the Sequencer calls: that request fails with {@code MACHINE_FAILED}.</li>
 * <li>{@code isLookingAhead}, {@code expect} and {@code prepare}: the commands are applied without prefetching.</li>
 * <li>{@code hasTimers}, {@code nextTimerMs}, {@code ticksDue} and {@code timerPagesBound}: the machine gets a tick every
 *     {@code log.tick.interval}.</li>
 * <li>{@code snapshot}, and its result's {@code writeTo} and {@code close}: that snapshot fails.</li>
 * </ul>
 *
 * <p>The same holds for an {@link AssertionError}, {@link LinkageError}, {@link StackOverflowError} or {@link OutOfMemoryError}. Any other
 * {@link Error} stops the node.
 */
public interface StateMachine extends AutoCloseable {

    /**
     * Initializes the machine. Called once, before any other method.
     *
     * @param context provides this node's limits and the tables, which are empty or already restored from a snapshot.
     */
    void open(StateMachineContext context);

    /**
     * Applies one committed command. If the command cannot be decoded, reply with {@link ApplyStatus#BAD_COMMAND} and leave the state unchanged.
     * Reply to a command that changed the state with {@link ApplyStatus#OK} or a status from {@link ApplyStatus#USER_FIRST} upwards, and to a refused
     * one with any other, because change streams deliver only the former.
     *
     * @param entry the log entry that holds the command; valid only during the call.
     * @param reply receives the status and at most {@link Reply#capacity()} bytes; the caller has already reset it.
     */
    void apply(LogEntry entry, Reply reply);

    /**
     * Returns the newest version of the machine's behaviour that this code implements, as a non-negative constant. Raise it whenever the effect or
     * the reply of a command or tick changes, and keep the old behaviour: {@link LogEntry#machineVersion()} selects the version for each entry.
     *
     * <p>A state starts at version 0. The leader logs an entry that raises the version once every member supports a higher one. A node refuses to
     * start if its code has a lower version than its state.
     */
    default int version() {
        return 0;
    }

    /**
     * Migrates the state to a new version. Called for the entry that raises the version, before any command is applied under that version. Create
     * tables and convert rows here. Like {@link #apply}, this method must be deterministic. One entry may skip several versions.
     *
     * @param entry an entry without a payload, whose {@link LogEntry#machineVersion()} is the new version.
     * @param fromVersion the previous version.
     */
    default void upgrade(final LogEntry entry, final int fromVersion) {
    }

    /**
     * Returns whether the machine currently benefits from prefetching through {@link #expect} and {@link #prepare}. The Applier checks this once
     * every few commands.
     */
    default boolean isLookingAhead() {
        return true;
    }

    /**
     * Announces an upcoming command, so that {@link #prepare} can prefetch the data for several commands at once. This is only a hint and must not
     * affect the state or any reply. An announced command may never be applied, and a command may be applied without being announced.
     *
     * @param command holds the command's bytes, which have not been verified and may be malformed.
     */
    default void expect(final DirectBuffer command, final int offset, final int length) {
    }

    /**
     * Prefetches data for the commands that {@link #expect} announced since the previous call. Those commands are applied next, in the order
     * announced.
     */
    default void prepare() {
    }

    /**
     * Advances log time for an entry that has no command, such as a leader's tick or a protocol entry. Expire items that are due here, a
     * bounded number per call. {@link TimedStateMachine} implements this method and the other hooks for timers.
     *
     * @param entry supplies the index, term and timestamp; it has no payload for the machine.
     */
    default void tick(final LogEntry entry) {
    }

    /**
     * Answers a read-only request. Called between two log entries.
     *
     * @param logTimeMs the log time of the read; treat items that expire at or before this time as absent.
     * @param reply receives the status and the result; the caller has already reset it.
     */
    void query(DirectBuffer request, int offset, int length, long logTimeMs, Reply reply);

    /** Returns true while the state contains items that will expire. The leader then logs ticks to advance log time. */
    default boolean hasTimers() {
        return false;
    }

    /**
     * Returns the log time of the next expiry, so that the leader can log a tick at that time. An earlier time is also allowed. Called only while
     * {@link #hasTimers()} is true. While the time stays in the past, the leader logs a tick every 50 ms, even if commands arrive.
     *
     * @return {@link Long#MAX_VALUE} if the time is unknown; the leader then logs a tick every {@code log.tick.interval}.
     */
    default long nextTimerMs() {
        return Long.MAX_VALUE;
    }

    /**
     * Returns how many more {@link #tick} calls are needed to expire everything that is already due, or 0 if there is no backlog. The leader logs
     * that many ticks without delay. Called on the Applier.
     *
     * @param logTimeMs the log time of the last applied entry.
     * @param limit the implementation may stop counting at this many ticks.
     */
    default int ticksDue(final long logTimeMs, final int limit) {
        return 0;
    }

    /**
     * Returns how many extra ticks are needed to expire the timers that a command sets, beyond those that one entry expires. While timers are due,
     * the leader logs that many ticks after the command, so that expiry keeps up with writers. Called on the Sequencer after {@link #validate}; must
     * depend only on the command.
     */
    default int ticksBound(final DirectBuffer command, final int offset, final int length) {
        return 0;
    }

    /**
     * Returns the Cairn feature level that every member needs in order to apply a command, or 0 if every level allows it. A cluster below that
     * level rejects the command. Override this method only to delegate to a {@link KeyValueStateMachine}. Called on the Sequencer after
     * {@link #validate}; must depend only on the command.
     */
    default int featureLevel(final DirectBuffer command, final int offset, final int length) {
        return 0;
    }

    /**
     * Returns an upper bound on the pages that expiry may allocate, assuming that every page it modifies has to be copied. Admission control reserves
     * these pages for a tick. A machine without timers or without tables returns 0. Called on the Applier.
     */
    default long timerPagesBound() {
        return 0;
    }

    /**
     * Captures the current state, which another thread persists later. Called between two log entries; should take O(1) time.
     *
     * @return {@link MachineSnapshot#IN_TABLES} if the entire state is stored in the context's tables.
     */
    MachineSnapshot snapshot();

    /**
     * Restores the state from a snapshot, after the engine has restored the context's tables. The default implementation suits a machine that keeps
     * all its state in tables. It throws if the snapshot contains machine files, so that they are not silently ignored.
     *
     * @param source the files that {@link MachineSnapshot#writeTo} wrote; empty if all state is in the tables.
     */
    default void restore(final SnapshotSource source) {
        if (!source.names().isEmpty()) {
            throw new IllegalStateException(getClass().getName() + " must override restore() to read its snapshot files " + source.names());
        }
    }

    /**
     * Checks a command before it is logged. Called on the Sequencer; must depend only on the command.
     *
     * @return 0 to accept the command, or a negative {@link ApplyStatus} to reject it.
     */
    int validate(DirectBuffer command, int offset, int length);

    /**
     * Returns an upper bound on the pages that applying a command may allocate. Admission control uses the bound to reject a command before it is
     * logged, so that every logged command has room to be applied. Called on the Sequencer after {@link #validate} has accepted the command; must
     * depend only on the command.
     *
     * <p>The default covers a few rows plus three times the command's length. Override it if a command writes more. If some commands free pages,
     * identify them with a negative bound; otherwise a full state also rejects the commands that would make room.
     *
     * @return the number of pages, negated for a command that only deletes data; 0 for a machine that stores nothing in the tables.
     */
    default int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return 32 + length / 1_024;
    }

    /**
     * Estimates how many pages a command adds to the state, or 0 if it adds none. Only this growth must fit under {@code state.memory.max}. Override
     * this method if the growth is much less than {@link #pagesBound}, which also counts temporary copy-on-write pages. Called on the Sequencer, only
     * if the bound does not fit; must depend only on the command.
     */
    default int pagesGrowth(final DirectBuffer command, final int offset, final int length) {
        return pagesBound(command, offset, length);
    }

    /** Releases the resources that {@link #open} acquired. The tables belong to the engine and stay open. */
    @Override
    default void close() {
    }
}
