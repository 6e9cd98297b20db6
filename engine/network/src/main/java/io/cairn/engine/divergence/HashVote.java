package io.cairn.engine.divergence;

import io.cairn.engine.raft.Membership;

import java.util.concurrent.TimeUnit;

/**
 * Tallies the effect hashes that members report, finds the hash that a majority of voters agrees on, and describes disagreements. Every member keeps
 * a tally, so that a new leader can continue immediately. Uses no clock or I/O. Owned by the Sequencer's thread.
 *
 * <p>A member that has differed from a majority is about to stop, and is excluded from later tallies. Otherwise a state machine that picks one of two
 * results at random could stop two of three members: (1) A differs from B and C at one mark; (2) B differs from A and C at the next.
 */
public final class HashVote {
    /** How long to wait for the other voters' hashes before a disagreement is reported as having no majority. */
    private static final long MAJORITY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
    /**
     * How long a diverged member stays excluded. If it agrees with the majority after this time, it must have been restarted with a different state.
     */
    private static final long EXCLUSION_NS = TimeUnit.SECONDS.toNanos(10);

    private final RangeHashes[] reports = new RangeHashes[Membership.MEMBERS_MAX];
    private final long[] incarnations = new long[Membership.MEMBERS_MAX];
    private final long[] divergedNs = new long[Membership.MEMBERS_MAX];
    private final String[] divergenceTexts = new String[Membership.MEMBERS_MAX];
    private final RangeHashes majorities = new RangeHashes(RangeHashes.HISTORY);
    private final RangeHash conflictingHash = new RangeHash();
    private long divergedMembers;
    private long conflictSinceNs;
    private int conflictFirstId;
    private int conflictSecondId;
    private String conflictText = "";
    private String pendingFinding;

    /** Records the recent hashes that a peer or this member reports. Hashes that are already known are skipped. */
    public void onReport(final int id, final long incarnation, final RangeHashes hashes, final Membership membership, final long nowNs) {
        if (!membership.isMember(id) || membership.incarnation(id) != incarnation) {
            return;
        }
        if (reports[id] == null || incarnations[id] != incarnation) {
            onNewIncarnation(id, incarnation);
        }
        for (int position = 0; position < hashes.size(); position++) {
            final RangeHash hash = hashes.get(position);
            if (reports[id].find(hash) == null) {
                reports[id].add().set(hash);
                tally(hash, membership, nowNs);
            }
        }
    }

    /** Discards a member's reports and any open dispute, because the member has a new data directory. */
    private void onNewIncarnation(final int id, final long incarnation) {
        if (reports[id] != null) {
            conflictText = "";
            conflictingHash.markIndex = 0;
        }
        reports[id] = new RangeHashes(RangeHashes.HISTORY);
        incarnations[id] = incarnation;
        divergedMembers &= ~(1L << id);
    }

    private void tally(final RangeHash hash, final Membership membership, final long nowNs) {
        final RangeHash known = majorities.find(hash);
        final RangeHash majority = known == null ? findMajority(hash, membership) : known;
        if (majority != null && majority.hasMarkOf(conflictingHash)) {
            conflictingHash.markIndex = 0;
        }
        for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final RangeHash report = report(id, hash, membership);
            if (report != null && majority != null) {
                compare(id, report, majority, nowNs);
            } else if (report != null && (divergedMembers & 1L << id) == 0) {
                findConflict(id, report, membership, nowNs);
            }
        }
    }

    private RangeHash report(final int id, final RangeHash mark, final Membership membership) {
        return reports[id] == null || incarnations[id] != membership.incarnation(id) ? null : reports[id].find(mark);
    }

    /**
     * Records and returns the majority's hash if {@code hash} completes a majority, or else returns null. The result covers only the entries that all
     * agreeing voters have hashed.
     */
    private RangeHash findMajority(final RangeHash hash, final Membership membership) {
        int votes = 0;
        long afterIndex = 0;
        for (long rest = membership.voters() & ~divergedMembers; rest != 0; rest &= rest - 1) {
            final RangeHash report = report(Long.numberOfTrailingZeros(rest), hash, membership);
            if (report != null && report.agreesWith(hash)) {
                votes++;
                afterIndex = Math.max(afterIndex, report.afterIndex);
            }
        }
        if (votes <= Long.bitCount(membership.voters()) / 2) {
            return null;
        }
        final RangeHash majority = majorities.add();
        majority.set(hash);
        majority.afterIndex = afterIndex;
        return majority;
    }

    private void compare(final int id, final RangeHash report, final RangeHash majority, final long nowNs) {
        if (report.contradicts(majority)) {
            if ((divergedMembers & 1L << id) == 0) {
                divergenceTexts[id] = "member " + id + " has diverged: its state machine gave other results than a majority for " +
                    report.rangeWith(majority) + "; it stops and keeps its data: make the machine deterministic, then replace the member's directory";
                pendingFinding = divergenceTexts[id];
            }
            divergedMembers |= 1L << id;
            divergedNs[id] = nowNs;
        } else if (report.agreesWith(majority) && nowNs - divergedNs[id] >= EXCLUSION_NS) {
            divergedMembers &= ~(1L << id);
        }
    }

    private void findConflict(final int id, final RangeHash report, final Membership membership, final long nowNs) {
        for (long rest =
            membership.members() & ~divergedMembers; rest != 0 && conflictingHash.markIndex == 0 && conflictText.isEmpty(); rest &= rest - 1) {
            final int other = Long.numberOfTrailingZeros(rest);
            final RangeHash opposed = report(other, report, membership);
            if (opposed != null && opposed.contradicts(report)) {
                conflictingHash.set(report);
                conflictingHash.firstIndex = Math.min(report.firstIndex, opposed.firstIndex);
                conflictSinceNs = nowNs;
                conflictFirstId = id;
                conflictSecondId = other;
            }
        }
    }

    /** Returns a one-line description of a divergence found since the last call, or null if there is none. */
    public String pollFinding(final long nowNs) {
        if (pendingFinding == null && conflictingHash.markIndex != 0 && nowNs - conflictSinceNs >= MAJORITY_TIMEOUT_NS) {
            conflictText =
                "members " + conflictFirstId + " and " + conflictSecondId + " have diverged: their state machines gave different results for " +
                conflictingHash.rangeWith(
                conflictingHash) + "; no majority agrees, so all keep serving: make the machine deterministic, choose the right " +
                "state, and replace the directories of the other members";
            conflictingHash.markIndex = 0;
            return conflictText;
        }
        final String finding = pendingFinding;
        pendingFinding = null;
        return finding;
    }

    /** Returns a description of an unresolved divergence among the members in the given bit mask, or an empty string if there is none. */
    public String notice(final long members) {
        if ((divergedMembers & members) != 0) {
            return divergenceTexts[Long.numberOfTrailingZeros(divergedMembers & members)];
        }
        if ((members & 1L << conflictFirstId) == 0 || (members & 1L << conflictSecondId) == 0) {
            conflictText = "";
        }
        return conflictText;
    }

    /** Returns true if every member has reported a hash for the same mark entry as {@code mark}. */
    public boolean isReportedByAll(final RangeHash mark, final Membership membership) {
        for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
            if (report(Long.numberOfTrailingZeros(rest), mark, membership) == null) {
                return false;
            }
        }
        return true;
    }

    /** Returns the earliest majority hash whose mark entry comes after {@code markIndex}, or null if there is none. */
    public RangeHash majorityAfter(final long markIndex) {
        RangeHash first = null;
        for (int position = 0; position < majorities.size(); position++) {
            final RangeHash majority = majorities.get(position);
            if (majority.markIndex > markIndex && (first == null || majority.markIndex < first.markIndex)) {
                first = majority;
            }
        }
        return first;
    }
}
