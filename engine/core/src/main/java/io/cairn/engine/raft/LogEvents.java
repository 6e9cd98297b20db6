package io.cairn.engine.raft;

/**
 * How the owner of a {@link RaftCore} reports changes of its log: appends, truncations, installed snapshots and completed fsyncs.
 *
 * <p>The owner reports its own disk through {@link #onDurable} exactly as a peer's acknowledgement would be; a completion from before a truncation
 * carries an older generation and is ignored.
 *
 * <p>Owner thread: that of the core.
 */
public final class LogEvents {
    private final RaftState state;
    private final Follower follower;
    private final Leader leader;
    private final Roles roles;
    private final Repair repair;
    private final FullDisk fullDisk;
    private int generation;

    LogEvents(
        final RaftState state, final Follower follower, final Leader leader, final Roles roles, final Repair repair, final FullDisk fullDisk) {
        this.state = state;
        this.follower = follower;
        this.leader = leader;
        this.roles = roles;
        this.repair = repair;
        this.fullDisk = fullDisk;
    }

    void start(final int logGeneration) {
        generation = logGeneration;
    }

    /**
     * The owner appended an entry of the current term as leader. The first one of a term is the empty entry of {@link RaftCore#isNoOpDue()}.
     *
     * @param index its index, one after the last.
     */
    public void onAppended(final long index) {
        RaftState.check(state.isLeader(), "only a leader appends");
        RaftState.check(index == state.lastIndex + 1, "an append skipped an index");
        state.appended(index, state.term);
        leader.onAppended(index);
    }

    /**
     * As {@link #onAppended(long)} for a run of entries that ends at {@code index}.
     *
     * @param index last index appended, greater than the last known one.
     */
    public void onAppendedUpTo(final long index) {
        RaftState.check(state.isLeader() && !leader.isNoOpDue(), "only a leader appends, and its term's empty entry comes first");
        RaftState.check(index > state.lastIndex, "an append went backwards");
        state.appended(index, state.term);
        fullDisk.onAppended();
    }

    /**
     * The owner appended entries of the message that was answered with {@link Outcome#APPEND}, from {@link #appendFrom()} on; fewer than all of them
     * where the log has no room now.
     *
     * @param start index of the first entry of that term in the log.
     */
    public void onEntriesAppended(final long index, final long term, final long start) {
        RaftState.check(!state.isLeader(), "a leader must not append entries of another member");
        RaftState.check(index > state.lastIndex && term >= state.lastTerm, "entries were appended beyond the end of the log");
        if (term != state.lastTerm) {
            RaftState.check(start > state.lastIndex && start <= index, "a term cannot begin there");
            state.lastTermStart = start;
            state.lastTerm = term;
        }
        state.lastIndex = index;
        follower.onAppended(index);
    }

    /**
     * The owner's log had no room for all entries of a message that was answered with {@link Outcome#APPEND}. It offers the message again, which then
     * counts as news of a leader no more, and which is given up (with {@link Outcome#DONE}) when nothing else is heard of that leader for too long.
     */
    public void onNoRoom(final Message message) {
        follower.onNoRoom(message);
    }

    /** A configuration entry is in the log: it counts from now on, committed or not (§4.1). */
    public void onConfigurationAppended() {
        final Membership before = state.membership;
        state.adoptConfiguration();
        if (state.isLeader()) {
            leader.onConfiguration(before);
            if (leader.onHeld()) {
                roles.onCommitted();
            }
        } else if (state.role != Role.CANDIDATE) {
            state.becomeFollower(state.leaderId);
        }
    }

    /**
     * A configuration entry was repaired that is newer than the one in force. Whoever was elected while it was not known may have been by the wrong
     * majority, and leads no more; it has proposed nothing.
     */
    public void onConfigurationRepaired() {
        if (state.log.configurationIndex() <= state.configurationIndex) {
            return;
        }
        state.adoptConfiguration();
        if (state.isLeader() || state.role == Role.CANDIDATE) {
            roles.stepDown();
        } else {
            state.becomeFollower(state.leaderId);
        }
    }

    /**
     * The suffix is gone, durably.
     *
     * @param lastIndex     last entry left.
     * @param logGeneration of the log from now on.
     */
    public void onTruncated(final long lastIndex, final long lastTerm, final int logGeneration) {
        RaftState.check(lastIndex >= state.commitIndex, "a committed entry was removed");
        state.endsAt(lastIndex, lastTerm);
        state.adoptConfiguration();
        generation = logGeneration;
        follower.onTruncated();
        if (state.isLeader()) {
            leader.onCut();
        } else if (state.role != Role.CANDIDATE) {
            state.becomeFollower(state.leaderId);
        }
    }

    /**
     * A snapshot was installed and published, and the log reset or kept behind it (§5.3 of the dissertation, figure 5.3).
     *
     * @param snapshotIndex last entry it includes.
     * @param lastIndex     last entry of the log now; the snapshot's where nothing was kept.
     * @param logGeneration of the log from now on.
     */
    public void onSnapshotInstalled(final long snapshotIndex, final long lastIndex, final long lastTerm, final int logGeneration) {
        RaftState.check(lastIndex >= snapshotIndex, "the log ends before the snapshot that was installed");
        RaftState.check(
            snapshotIndex >= state.commitIndex || repair.index() > 0 && repair.index() <= snapshotIndex,
            "a snapshot behind what is committed was installed");
        if (state.isLeader() && leader.isNoOpDue() || state.role == Role.CANDIDATE && lastIndex < state.lastIndex) {
            // It repaired, and what was damaged may be gone with the old log by now. Or: the votes that were asked for were for a longer log.
            roles.stepDown();
        }
        RaftState.check(!state.isLeader() && !follower.isBusy(),
            "a snapshot cannot be installed while leading, storing the hard state or truncating the log");
        state.endsAt(lastIndex, lastTerm);
        state.heldIndex = Math.max(state.heldIndex, snapshotIndex);
        state.commitIndex = Math.max(snapshotIndex, Math.min(state.commitIndex, lastIndex));
        state.adoptConfiguration();
        generation = logGeneration;
        follower.onSnapshotInstalled();
        if (state.role != Role.CANDIDATE) {
            state.becomeFollower(state.leaderId);
        }
    }

    /**
     * This member holds everything up to {@code index} by its durability level.
     *
     * @param index         highest index covered; clipped to the log's end.
     * @param logGeneration of the log when it was forced: one from before a cut says nothing about the entries that came after it.
     * @return true when the commit index moved.
     */
    public boolean onDurable(final long index, final int logGeneration) {
        final long held = Math.min(Math.min(index, state.lastIndex), state.log.faultyFrom(0) - 1);
        if (logGeneration != generation || held <= state.heldIndex) {
            return false;
        }
        state.heldIndex = held;
        if (!state.isLeader()) {
            follower.onHeld();
            return false;
        }
        final boolean moved = leader.onHeld();
        if (moved) {
            roles.onCommitted();
        }
        return moved;
    }

    /**
     * The owner's disk has no room for an entry of this leader. Everything that was appended must have been reported.
     *
     * @return true when somebody else is to lead: refuse as a member that does not lead. False when this member leads on, or is the only voter, which
     *     {@linkplain RaftCore#isReadOnly() answers reads alone} where its term's empty entry has no room.
     */
    public boolean onLogFull() {
        return fullDisk.onRefused();
    }

    /** @return first entry to append of the message answered with {@link Outcome#APPEND}. */
    public long appendFrom() {
        return follower.appendFrom();
    }

    /** @return last entry of that message. */
    public long appendTo() {
        return follower.offeredIndex();
    }

    /** @return first entry to remove after {@link Outcome#TRUNCATE}. */
    public long truncateFrom() {
        return follower.truncateFrom();
    }
}
