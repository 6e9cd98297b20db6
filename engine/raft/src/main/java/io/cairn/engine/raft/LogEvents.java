package io.cairn.engine.raft;

/**
 * The methods through which the owner of a {@link RaftCore} reports changes to its log: appends, truncations, installed snapshots and completed
 * fsyncs.
 *
 * <p>A leader treats its own fsync ({@link #onDurable}) like a peer's acknowledgement. An fsync that started before a truncation carries an older log
 * generation and is ignored.
 *
 * <p>Must be called on the thread that drives the core.
 */
public final class LogEvents {
    private final RaftState state;
    private final Follower follower;
    private final Leader leader;
    private final Roles roles;
    private final Repair repair;
    private final FullDisk fullDisk;
    /** The log's generation after the latest truncation or snapshot installation. Only an fsync of this generation counts. */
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
     * Reports that the leader appended one entry of the current term. The first entry of a term is the no-op entry ({@link RaftCore#isNoOpDue()}).
     *
     * @param index the index of the new entry, which must be the last index + 1.
     */
    public void onAppended(final long index) {
        RaftState.check(state.isLeader(), "only a leader appends");
        RaftState.check(index == state.lastIndex + 1, "an append skipped an index");
        state.onAppended(index, state.term);
        leader.onAppended(index);
    }

    /** Reports that the leader appended a batch of entries ending at {@code index}. The term's no-op entry must already be in the log. */
    public void onAppendedUpTo(final long index) {
        RaftState.check(state.isLeader() && !leader.isNoOpDue(), "only a leader appends, and its term's empty entry comes first");
        RaftState.check(index > state.lastIndex, "an append went backwards");
        state.onAppended(index, state.term);
        fullDisk.onAppended();
    }

    /**
     * Reports that a follower appended entries after {@link Outcome#APPEND}, from {@link #appendFrom()} up to {@code index}. It may append only part
     * of the message if the log is out of space.
     *
     * @param start the index of the first entry in the log that has the given term.
     */
    public void onEntriesAppended(final long index, final long term, final long start) {
        RaftState.check(!state.isLeader(), "a leader must not append entries of another member");
        RaftState.check(index > state.lastIndex && term >= state.lastTerm, "entries were appended beyond the end of the log");
        Invariants.checkDurableIndex(state);
        if (term != state.lastTerm) {
            RaftState.check(start > state.lastIndex && start <= index, "a term cannot begin there");
            state.lastTermStart = start;
            state.lastTerm = term;
        }
        state.lastIndex = index;
        follower.onAppended(index);
    }

    /**
     * Reports that not all entries of a message fitted in the log after {@link Outcome#APPEND}. The owner delivers the message again later. A
     * redelivery does not reset the election timer, and is dropped with {@link Outcome#DONE} once the timer has expired.
     */
    public void onNoSpace(final Message message) {
        follower.onNoSpace(message);
    }

    /** Reports that a configuration entry was appended. It takes effect immediately, whether or not it is committed (§4.1). */
    public void onConfigurationAppended() {
        final Membership before = state.membership;
        state.adoptConfiguration();
        if (state.isLeader()) {
            leader.onConfiguration(before);
            if (leader.onDurable()) {
                roles.onCommitted();
            }
        } else if (state.role != Role.CANDIDATE) {
            state.becomeFollower(state.leaderId);
        }
    }

    /**
     * Reports that a configuration entry was repaired. If it is newer than the current configuration, a leader or candidate steps down, because it
     * may have counted the wrong majority. Such a leader has not proposed anything yet.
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
     * Reports that a suffix of the log has been durably truncated.
     *
     * @param lastIndex the index of the last remaining entry.
     * @param logGeneration the log's generation after the truncation.
     */
    public void onTruncated(final long lastIndex, final long lastTerm, final int logGeneration) {
        RaftState.check(lastIndex >= state.commitIndex, "a committed entry was removed");
        state.setLogEnd(lastIndex, lastTerm);
        state.adoptConfiguration();
        generation = logGeneration;
        follower.onTruncated();
        if (state.isLeader()) {
            leader.onTruncated();
        } else if (state.role != Role.CANDIDATE) {
            state.becomeFollower(state.leaderId);
        }
    }

    /**
     * Reports that a snapshot was installed and published, and that the log was either reset or kept after the snapshot's index (dissertation §5.3,
     * figure 5.3).
     *
     * @param snapshotIndex the last index that the snapshot includes.
     * @param lastIndex the last index of the log; equal to {@code snapshotIndex} if no entries were kept.
     * @param logGeneration the log's generation after the installation.
     */
    public void onSnapshotInstalled(final long snapshotIndex, final long lastIndex, final long lastTerm, final int logGeneration) {
        RaftState.check(lastIndex >= snapshotIndex, "the log ends before the snapshot that was installed");
        final boolean coversDamage = repair.damagedIndex() > 0 && repair.damagedIndex() <= snapshotIndex;
        RaftState.check(snapshotIndex >= state.commitIndex || coversDamage, "a snapshot behind what is committed was installed");
        final boolean isRepairingLeader = state.isLeader() && leader.isNoOpDue();
        final boolean isCandidateWithShorterLog = state.role == Role.CANDIDATE && lastIndex < state.lastIndex;
        if (isRepairingLeader || isCandidateWithShorterLog) {
            // A repairing leader steps down because its damaged entries may have been discarded with the old log. A candidate steps down because it
            // requested votes for a longer log than it has now.
            roles.stepDown();
        }
        RaftState.check(!state.isLeader() && !follower.isBusy(),
            "a snapshot cannot be installed while leading, storing the hard state or truncating the log");
        state.setLogEnd(lastIndex, lastTerm);
        state.durableIndex = Math.max(state.durableIndex, snapshotIndex);
        state.commitIndex = Math.max(snapshotIndex, Math.min(state.commitIndex, lastIndex));
        state.adoptConfiguration();
        generation = logGeneration;
        follower.onSnapshotInstalled();
        if (state.role != Role.CANDIDATE) {
            state.becomeFollower(state.leaderId);
        }
    }

    /**
     * Reports that all entries up to {@code index} are durable, by this member's durability level.
     *
     * @param index the highest durable index; capped at the end of the log's intact prefix.
     * @param logGeneration the log's generation when the fsync started. An fsync from before a truncation does not cover entries appended after it.
     * @return true if the commit index advanced.
     */
    public boolean onDurable(final long index, final int logGeneration) {
        final long durable = Math.min(Math.min(index, state.lastIndex), state.log.faultyFrom(0) - 1);
        if (logGeneration != generation || durable <= state.durableIndex) {
            return false;
        }
        state.durableIndex = durable;
        if (!state.isLeader()) {
            follower.onDurable();
            return false;
        }
        final boolean moved = leader.onDurable();
        if (moved) {
            roles.onCommitted();
        }
        return moved;
    }

    /**
     * Reports that the leader's disk has no space for the next entry. All earlier appends must have been reported.
     *
     * @return true if this member is giving up leadership, so the command should be rejected as by a non-leader. False if it stays leader; a sole
     *     voter {@linkplain RaftCore#isReadOnly() serves only reads} if its no-op entry does not fit.
     */
    public boolean onLogFull() {
        return fullDisk.onLogFull();
    }

    /** Returns the index of the first entry that the owner must append after {@link Outcome#APPEND}. */
    public long appendFrom() {
        return follower.appendFromIndex();
    }

    /** Returns the index of the last entry that the owner may append after {@link Outcome#APPEND}. */
    public long appendTo() {
        return follower.appendToIndex();
    }

    /** Returns the index of the first entry that the owner must remove after {@link Outcome#TRUNCATE}. */
    public long truncateFrom() {
        return follower.truncateFromIndex();
    }
}
