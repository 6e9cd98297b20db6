package io.cairn.fsm;

import org.agrona.DirectBuffer;

/**
 * A deterministic state machine driven by the replicated log: {@link #apply}, {@link #snapshot} and {@link #restore}, plus {@link #query}.
 * <p>
 * The same entries in the same order must give the same state and the same replies on every replica: an implementation reads no clock, draws no
 * random number and depends on no iteration order of a hash table. {@link #validate}, {@link #pagesBound}, {@link #ticksBound} and
 * {@link #featureLevel} are called by the thread that admits commands to the log, concurrently with the Applier, and therefore touch no mutable state
 * of the machine. All other methods are called by one thread, the Applier (by one at a time with {@code threading.mode=callers}).
 * <p>
 * An exception thrown by {@code apply}, {@code tick}, {@code upgrade} or {@code restore} stops the node: the state may have diverged.
 */
public interface StateMachine extends AutoCloseable {

    /**
     * Called once, before anything else, with the (empty or restored) tables that the engine freezes and snapshots.
     *
     * @param context limits and tables of this node.
     */
    void open(StateMachineContext context);

    /**
     * Applies one committed command. A command that cannot be decoded answers {@link ApplyStatus#BAD_COMMAND} and changes nothing.
     *
     * @param entry valid during the call only.
     * @param reply reset by the caller; takes the status and at most {@link Reply#capacity()} bytes.
     */
    void apply(LogEntry entry, Reply reply);

    /**
     * The newest version of the rules that this code implements. Raise it whenever a command or tick would get another effect or reply than before,
     * and keep the earlier rules: {@link LogEntry#machineVersion()} says which ones apply to an entry. A state starts at version 0, and a log entry
     * raises its version once the code of every member supports a higher one. Code below the version of its state refuses to start.
     *
     * @return a constant, not negative.
     */
    default int version() {
        return 0;
    }

    /**
     * Called for the entry that raises the version, before any command is applied under it. This is the place to create tables and to convert rows;
     * it must be deterministic, like {@link #apply}. One entry may skip several versions.
     *
     * @param entry       without a payload; its {@link LogEntry#machineVersion()} is the new version.
     * @param fromVersion the version until now.
     */
    default void upgrade(final LogEntry entry, final int fromVersion) {
    }

    /**
     * Whether {@link #expect} and {@link #prepare} are worth their time now. Asked before every few commands.
     *
     * @return false while prefetching would gain nothing.
     */
    default boolean isLookingAhead() {
        return true;
    }

    /**
     * Announces a command that will soon be applied, so that {@link #prepare} can prefetch what several of them need at once. A hint: it changes
     * nothing, neither in the state nor in any reply, and it may come for commands that are never applied, or not come at all.
     *
     * @param command of which {@code length} bytes at {@code offset} may be the command: nothing of them has been verified.
     * @param offset  of the command.
     * @param length  of the command in bytes.
     */
    default void expect(final DirectBuffer command, final int offset, final int length) {
    }

    /**
     * The commands that {@link #expect} announced since the last call come next, in that order.
     */
    default void prepare() {
    }

    /**
     * Log time moved without a command (an idle leader's tick, an entry of the protocol): expire what is due, a bounded number at a time.
     *
     * @param entry without a payload for the machine; only index, term and timestamp count.
     */
    default void tick(final LogEntry entry) {
    }

    /**
     * Answers a read-only request between two entries.
     *
     * @param request   of which {@code length} bytes at {@code offset} are the query.
     * @param offset    of the query.
     * @param length    of the query in bytes.
     * @param logTimeMs the log time of the read: what expires at or before it is absent.
     * @param reply     reset by the caller.
     */
    void query(DirectBuffer request, int offset, int length, long logTimeMs, Reply reply);

    /**
     * Whether state waits for log time to move, so that an idle leader has to log ticks.
     *
     * @return true while something will expire.
     */
    default boolean hasTimers() {
        return false;
    }

    /**
     * When something expires next, so that an idle leader logs a tick just then. Asked while {@link #hasTimers()}.
     *
     * @return log time, or an earlier one; {@link Long#MAX_VALUE} where it is not known, and ticks come every {@code log.tick.interval}.
     */
    default long nextTimerMs() {
        return Long.MAX_VALUE;
    }

    /**
     * How many more calls of {@link #tick} it takes to expire what is already due. The leader logs that many ticks without delay. Applier.
     *
     * @param logTimeMs of the last applied entry.
     * @param limit     at which counting may stop.
     * @return number of ticks; 0 if there is no backlog.
     */
    default int ticksDue(final long logTimeMs, final int limit) {
        return 0;
    }

    /**
     * How many ticks it takes to expire the timers that a command sets, beyond what one entry expires. While timers are due, the leader logs that
     * many after the command, so that writers cannot outrun expiry. Pure, and called on the admitting thread after {@link #validate}.
     *
     * @param command of which {@code length} bytes at {@code offset} are the command.
     * @param offset  of the command.
     * @param length  of the command in bytes.
     * @return number of ticks.
     */
    default int ticksBound(final DirectBuffer command, final int offset, final int length) {
        return 0;
    }

    /**
     * The feature level of Cairn that every member needs to apply a command; a cluster below it refuses the command. Override it only to delegate to
     * a {@link KeyValueStateMachine}. Pure, and called on the admitting thread after {@link #validate}.
     *
     * @param command of which {@code length} bytes at {@code offset} are the command.
     * @param offset  of the command.
     * @param length  of the command in bytes.
     * @return the level; 0 for a command that every release applies.
     */
    default int featureLevel(final DirectBuffer command, final int offset, final int length) {
        return 0;
    }

    /**
     * Upper bound on the pages that the passing of time alone may take from the arena while everything touched has to be copied. Expiry cannot be
     * rejected, so admission reserves these pages. Applier.
     *
     * @return pages; 0 for a machine without timers or without pages.
     */
    default long timerPagesBound() {
        return 0;
    }

    /**
     * Captures the current state, to be persisted later on another thread. O(1); called between two entries.
     *
     * @return {@link MachineSnapshot#IN_TABLES} where the whole state lives in the context's tables.
     */
    MachineSnapshot snapshot();

    /**
     * Restores the state from a snapshot. The context's tables have been restored already. The default suits a machine that keeps
     * everything in them, and fails if the snapshot has files that would otherwise be ignored.
     *
     * @param source what {@link MachineSnapshot#writeTo} wrote; empty where the state is in the tables.
     */
    default void restore(final SnapshotSource source) {
        if (!source.names().isEmpty()) {
            throw new IllegalStateException(getClass().getName() + " must override restore() to read its snapshot files " + source.names());
        }
    }

    /**
     * Checks a command before it is logged. Pure, and called on the admitting thread.
     *
     * @param command of which {@code length} bytes at {@code offset} are the command.
     * @param offset  of the command.
     * @param length  of the command in bytes.
     * @return 0, or the negative {@link ApplyStatus} with which the command is refused.
     */
    int validate(DirectBuffer command, int offset, int length);

    /**
     * Upper bound on the pages that applying a command may take from the arena, so that admission can refuse it while there is room to apply
     * everything admitted before. Pure, and called on the admitting thread after {@link #validate} accepted the command.
     * <p>
     * The default covers a few rows plus three times the command's bytes. Override it if one command writes more. A machine whose commands can free
     * pages must identify those here; otherwise a full state also rejects the commands that would make room.
     *
     * @param command of which {@code length} bytes at {@code offset} are the command.
     * @param offset  of the command.
     * @param length  of the command in bytes.
     * @return pages; negative: that many, for a command that only frees; 0 for a machine that keeps nothing in the arena.
     */
    default int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return 32 + length / 1_024;
    }

    /**
     * About how many pages the state is larger after a command, where that is much less than its {@link #pagesBound}, which includes copies. This
     * is what must fit under {@code state.memory.max}. Pure, and called on the admitting thread, only when the bound does not fit.
     *
     * @param command of which {@code length} bytes at {@code offset} are the command.
     * @param offset  of the command.
     * @param length  of the command in bytes.
     * @return pages; 0 for a command that adds nothing.
     */
    default int pagesGrowth(final DirectBuffer command, final int offset, final int length) {
        return pagesBound(command, offset, length);
    }

    /**
     * Releases what {@link #open} took. The tables belong to the engine and stay open.
     */
    @Override
    default void close() {
    }
}
