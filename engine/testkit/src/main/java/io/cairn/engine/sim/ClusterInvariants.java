package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import io.cairn.engine.raft.Role;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.wal.FaultyRange;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.SimulatedCrash;
import org.agrona.collections.Long2LongHashMap;

import java.util.List;
import java.util.function.IntPredicate;

/**
 * Checks Raft's safety properties across all members at every step (Ongaro's dissertation, figure 3.2, plus Cairn's own invariants).
 * <ul>
 * <li>A member that acknowledges an entry holds it durably, and it matches the leader's entry.
 * <li>A committed entry is durable on a quorum and is in the log of every later leader.
 * <li>Acknowledged entries survive a restart.
 * <li>Members with the same applied index have equal states.
 * </ul>
 *
 * <p>Single-threaded.
 */
final class ClusterInvariants {
    private static final long NONE = -1;
    private static final int COMPARED_ONE_IN = 64;

    private final List<SimulatedMember> members;
    private final boolean isSynced;
    private final boolean isSingleNode;
    private final Coverage coverage;
    private final HardStateChecker hardStateChecker = new HardStateChecker();
    private final Long2LongHashMap committedTerms = new Long2LongHashMap(NONE);
    private final long[] committed;
    private final long[] acknowledged;
    private final long[] acknowledgedTerm;
    private final int[] diskCounts;
    private long committedIndex;
    private long committedTerm;
    private long commitCount;

    /** @param members the simulation's members, indexed by id. The caller fills the list later. */
    ClusterInvariants(final List<SimulatedMember> members, final FaultMix mix, final Coverage coverage) {
        this.members = members;
        this.coverage = coverage;
        isSynced = "group".equals(mix.durability());
        isSingleNode = mix.variant().isSingleNode();
        final int all = mix.members() + mix.spares();
        committed = new long[all];
        acknowledged = new long[all];
        acknowledgedTerm = new long[all];
        diskCounts = new int[all];
    }

    /** Returns true once any member has committed an entry. */
    boolean isCommitted() {
        return committedIndex > 0;
    }

    HardStateChecker hardStateChecker() {
        return hardStateChecker;
    }

    private StorageEngine engine(final int id) {
        return members.get(id).engine();
    }

    private static long termAt(final WriteAheadLog log, final long index) {
        return index <= log.lastIndex() ? log.termAt(index) : NONE;
    }

    private long storedIndex(final WriteAheadLog log) {
        return isSynced ? WriteAheadLog.index(log.durablePosition()) : log.lastIndex();
    }

    /** Checks a message that a member is about to send. */
    void onSent(final Message message) {
        final boolean isNewLeader = message.type == Message.APPEND && !message.isRepairingLeader && hardStateChecker.leader(message.term) < 0;
        hardStateChecker.onSent(message);
        if (isNewLeader) {
            onElected(message);
        } else if (message.type == Message.APPEND_RESPONSE) {
            onAcknowledged(message);
        }
    }

    /** Checks leader completeness: a new leader's log must contain all entries committed in earlier terms. */
    private void onElected(final Message message) {
        final StorageEngine engine = engine(message.from);
        if (engine == null || committedTerm >= message.term) {
            return;
        }
        final WriteAheadLog log = EngineAccess.log(engine);
        if (log.lastIndex() < committedIndex || isKnownMismatch(termAt(log, committedIndex), committedTerm)) {
            throw new AssertionError("leader completeness: member " + message.from + " leads term " + message.term + " without entry " +
                committedIndex + " of term " + committedTerm + ", which is committed; its log ends at " + log.lastIndex() + describe());
        }
    }

    private String describe() {
        final StringBuilder text = new StringBuilder();
        for (int id = 0; id < members.size(); id++) {
            text.append("; member ").append(id);
            if (engine(id) == null) {
                text.append(" is down");
            } else {
                text.append(" has entry ").append(committedIndex).append(" of term ")
                    .append(termAt(EngineAccess.log(engine(id)), committedIndex)).append(", ").append(EngineAccess.control(engine(id)).status());
            }
        }
        return text.toString();
    }

    private static boolean isKnownMismatch(final long found, final long expected) {
        return found >= 0 && expected >= 0 && found != expected;
    }

    /** Checks that a follower durably holds the entry it acknowledges, and that the entry matches the leader's. */
    private void onAcknowledged(final Message message) {
        final StorageEngine engine = engine(message.from);
        if (engine == null) {
            return;
        }
        final WriteAheadLog log = EngineAccess.log(engine);
        final long index = message.logIndex;
        if (index > storedIndex(log)) {
            throw new AssertionError("durability: member " + message.from + " acknowledges entry " + index + " and holds " + storedIndex(log));
        }
        if (message.term > acknowledgedTerm[message.from] || index > acknowledged[message.from]) {
            acknowledgedTerm[message.from] = message.term;
            acknowledged[message.from] = index;
        }
        final int leader = hardStateChecker.leader(message.term);
        if (leader == message.to && engine(leader) != null) {
            final WriteAheadLog other = EngineAccess.log(engine(leader));
            if (index <= other.lastIndex() && isKnownMismatch(termAt(log, index), termAt(other, index)) && isLeading(leader, message.term)) {
                throw new AssertionError("log matching: member " + message.from + " acknowledges entry " + index + " of term " +
                    termAt(log, index) + ", which is of term " + termAt(other, index) + " at the leader " + leader + " of term " + message.term);
            }
        }
    }

    private boolean isLeading(final int id, final long term) {
        final MemberStatus status = EngineAccess.control(engine(id)).status();
        return status.role() == Role.LEADER && status.term() == term;
    }

    /** Checks any newly committed entries after a member has done a step of work. */
    void onWork(final int id) {
        final StorageEngine engine = engine(id);
        final long index = engine == null ? committed[id] : engine.committedIndex();
        if (index > committed[id]) {
            committed[id] = index;
            onCommitted(id, engine, index);
        }
    }

    private void onCommitted(final int id, final StorageEngine engine, final long index) {
        final long term = termAt(EngineAccess.log(engine), index);
        if (term < 0) {
            return;
        }
        final long before = committedTerms.putIfAbsent(index, term);
        if (before != NONE && before != term) {
            throw new AssertionError("state machine safety: member " + id + " commits entry " + index + " of term " + term +
                ", which was committed with term " + before);
        }
        if (index > committedIndex) {
            committedIndex = index;
            committedTerm = term;
        }
        final int newest = hardStateChecker.leader(hardStateChecker.newestTerm());
        if (newest >= 0 && newest != id && engine(newest) != null && hardStateChecker.newestTerm() > term) {
            final WriteAheadLog log = EngineAccess.log(engine(newest));
            if ((log.lastIndex() < index || isKnownMismatch(termAt(log, index), term)) && isLeading(newest, hardStateChecker.newestTerm())) {
                throw new AssertionError("leader completeness: member " + id + " commits entry " + index + " of term " + term +
                    ", which the leader " + newest + " of term " + hardStateChecker.newestTerm() + " does not hold");
            }
        }
        if (newest == id || engine.isLeader()) {
            onCommittedByLeader(id, index, term);
        }
        if (commitCount++ % COMPARED_ONE_IN == 0) {
            compare();
        }
    }

    /**
     * Checks that a leader commits only an entry of its own term that a quorum holds. Members that are down, or whose disks may have been damaged,
     * are assumed to hold it.
     */
    private void onCommittedByLeader(final int id, final long index, final long term) {
        final MemberStatus status = EngineAccess.control(engine(id)).status();
        // A candidate can install a snapshot and win in the same step. Its commit index then comes from that snapshot, and it has counted nothing.
        if (status.role() != Role.LEADER || index == status.snapshotIndex()) {
            return;
        }
        if (term != status.term()) {
            throw new AssertionError("a leader counts for entries of its own term alone: member " + id + " leads term " + status.term() +
                " and commits entry " + index + " of term " + term);
        }
        final Membership membership = status.configuration().membership();
        long holding = 0;
        for (int other = 0; other < members.size(); other++) {
            if (engine(other) == null || members.get(other).hasUnreliableDisk() || hasEntry(EngineAccess.log(engine(other)), index, term)) {
                holding |= 1L << other;
            }
        }
        // The old configuration may have committed this entry in the same step that appended the new one. Then only the old voters count.
        final WriteAheadLog log = EngineAccess.log(engine(id));
        final boolean isConfigurationNewer = log.configurationAtOrBelow(log.lastIndex()) > index;
        final boolean isHeldByOldVoters = isConfigurationNewer && (membership.isJoint() || hadMajorityBeforeSingleChange(holding, membership));
        final boolean lacksIncomingMajority = !isHeldByOldVoters && lacksMajority(holding, membership.voters());
        final boolean lacksOutgoingMajority = membership.isJoint() && lacksMajority(holding, membership.outgoing());
        if (lacksIncomingMajority || lacksOutgoingMajority) {
            throw new AssertionError("durability: member " + id + " leads term " + status.term() + " and commits entry " + index +
                ", which of " + membership + " only " + Long.toBinaryString(holding) + " (mask) hold");
        }
    }

    /** Returns true if a majority holds the entry among voters that differ from the membership's in one member, as they do before a single step. */
    private static boolean hadMajorityBeforeSingleChange(final long holding, final Membership membership) {
        for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
            if (!lacksMajority(holding, membership.voters() ^ Long.lowestOneBit(rest))) {
                return true;
            }
        }
        return false;
    }

    private static boolean lacksMajority(final long holding, final long voters) {
        return Long.bitCount(holding & voters) <= Long.bitCount(voters) / 2;
    }

    private boolean hasEntry(final WriteAheadLog log, final long index, final long term) {
        return log.firstIndex() > index || storedIndex(log) >= index && !isKnownMismatch(termAt(log, index), term);
    }

    /** Checks that members with the same applied index have the same state digest. */
    private void compare() {
        for (int id = 0; id < members.size(); id++) {
            if (!hasState(id)) {
                continue;
            }
            for (int other = id + 1; other < members.size(); other++) {
                if (hasState(other) && engine(other).appliedIndex() == engine(id).appliedIndex()) {
                    coverage.add(Coverage.Event.DIGESTS_COMPARED);
                    final long own;
                    final long others;
                    try {
                        own = digest(id);
                        others = digest(other);
                    } catch (final SimulatedCrash powerLost) {
                        // Computing the digest read a page from a disk that has lost power. That member crashes at its next step.
                        break;
                    }
                    if (own != others && hasState(id) && hasState(other)) {
                        throw new AssertionError("digests differ: members " + id + " and " + other + " have applied " +
                            engine(id).appliedIndex() + " and come to " + Long.toHexString(own) + " and " + Long.toHexString(others));
                    }
                    break;
                }
            }
        }
    }

    private boolean hasState(final int id) {
        return members.get(id).hasState();
    }

    /** Returns the digest of a member's state. If a page is damaged, the member starts rebuilding its state and the result is meaningless. */
    private long digest(final int id) {
        try {
            return EngineAccess.digest(engine(id));
        } catch (final DamagedPageException ex) {
            members.get(id).requireExplained(ex);
            return 0;
        }
    }

    /**
     * Returns true if the cluster is blocked on a damaged entry that only an operator can resolve, and the member that holds it reports this. The
     * entry may have been acknowledged. Either it is undecided while another voter has lost its data directory or is permanently down, or the other
     * voters' logs are unverified after unclean stops.
     *
     * @param isGone tests whether a member is permanently down.
     */
    boolean needsOperator(final IntPredicate isGone) {
        for (int id = 0; id < members.size(); id++) {
            final FaultyRange range = engine(id) == null ? null : EngineAccess.log(engine(id)).repairs().from(0);
            if (range != null) {
                final MemberStatus status = EngineAccess.control(engine(id)).status();
                final boolean isSaid = status.notice().contains("is damaged and no member that answers can send it");
                final Membership membership = status.configuration().membership();
                final boolean isOpen = range.isUndecided() ? isHardStateLost(membership, isGone) :
                    isMajorityUnverified(membership.voters(), id) || isMajorityUnverified(membership.outgoing(), id);
                if (isSaid && isOpen) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns true if, because of unverified logs, no majority can confirm that it never acknowledged the holder's damaged entry. */
    private boolean isMajorityUnverified(final long voters, final int holder) {
        long unverified = 0;
        for (int id = 0; id < members.size(); id++) {
            unverified |= id != holder && engine(id) != null && EngineAccess.log(engine(id)).repairs().isUnverified() ? 1L << id : 0;
        }
        return (voters & unverified) != 0 && 2 * Long.bitCount(voters & ~unverified & ~(1L << holder)) <= Long.bitCount(voters);
    }

    private boolean isHardStateLost(final Membership membership, final IntPredicate isGone) {
        for (final SimulatedMember member : members) {
            final boolean isVoter = ((membership.voters() | membership.outgoing()) & 1L << member.id()) != 0;
            final boolean isOfAnotherDisk = member.storage().diskGeneration() > 0 && member.isUp() &&
                EngineAccess.control(member.engine()).status().incarnation() != membership.incarnation(member.id());
            if (isVoter && (isOfAnotherDisk || isGone.test(member.id()))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Records that a member has stopped or crashed.
     *
     * @param mayForget true if the member's disk may have lost entries that it acknowledged.
     */
    void onStopped(final int id, final StorageEngine engine, final boolean mayForget) {
        committed[id] = 0;
        // In a later term a new leader may have truncated the member's log, so its earlier acknowledgements no longer apply.
        if (mayForget || EngineAccess.control(engine).status().term() != acknowledgedTerm[id]) {
            acknowledged[id] = 0;
        }
    }

    /** Checks that a restarted member still has the entries that it acknowledged. */
    void onStarted(final int id) {
        final SimulatedMember member = members.get(id);
        final WriteAheadLog log = EngineAccess.log(member.engine());
        committed[id] = 0;
        if (diskCounts[id] != member.storage().diskGeneration()) {
            diskCounts[id] = member.storage().diskGeneration();
            acknowledged[id] = 0;
        }
        if (isSingleNode) {
            acknowledged[id] = committedIndex;
        }
        // A single flipped bit must be detected: the log keeps its length and marks the damaged entries, or it reports that its tail is lost.
        if (member.storage().isDamageDetectable() && log.lastIndex() < acknowledged[id] && !(member.hasUnreliableDisk() &&
            log.repairs().isEndLost())) {
            throw new AssertionError("durability: member " + id + " acknowledged entry " + acknowledged[id] + " in term " + acknowledgedTerm[id] +
                " and its log ends at " + log.lastIndex() + " after a restart");
        }
    }
}
