package io.cairn.engine.divergence;

import io.cairn.engine.raft.Membership;

import java.util.concurrent.TimeUnit;

/**
 * Counts the hashes that members report, finds those of a majority of the voters, and describes disagreements. Every member counts, so that a new
 * leader can go on at once. No clock and no I/O. Owner: the Sequencer.
 *
 * <p>A member that has differed from a majority has no vote while it is about to stop. Otherwise a machine that picks one of two results at random
 * could stop two of three members: (1) A differs from B and C at one mark; (2) B differs from A and C at the next.
 */
public final class HashVote {
    /** How long the other voters get to settle a disagreement before it is reported as one without a majority. */
    private static final long SETTLE_NS = TimeUnit.SECONDS.toNanos(2);
    /** A member that agrees so long after it has differed was restarted with another state. */
    private static final long EXCLUSION_NS = TimeUnit.SECONDS.toNanos(10);

    private final RangeHashes[] reports = new RangeHashes[Membership.MEMBERS_MAX];
    private final long[] incarnations = new long[Membership.MEMBERS_MAX];
    private final long[] differedNs = new long[Membership.MEMBERS_MAX];
    private final String[] differences = new String[Membership.MEMBERS_MAX];
    private final RangeHashes majorities = new RangeHashes(RangeHashes.HISTORY);
    private final RangeHash disputed = new RangeHash();
    private long differing;
    private long disputedNs;
    private int disputant;
    private int opponent;
    private String dispute = "";
    private String unreported;

    /**
     * A member of this cluster, or this member itself, reports its newest hashes; most of them are known already.
     *
     * @param membership in force.
     * @param nowNs      monotonic time.
     */
    public void onReport(final int id, final long incarnation, final RangeHashes hashes, final Membership membership, final long nowNs) {
        if (!membership.isMember(id) || membership.incarnation(id) != incarnation) {
            return;
        }
        if (reports[id] == null || incarnations[id] != incarnation) {
            replace(id, incarnation);
        }
        for (int position = 0; position < hashes.size(); position++) {
            final RangeHash hash = hashes.get(position);
            if (reports[id].find(hash) == null) {
                reports[id].add().set(hash);
                count(hash, membership, nowNs);
            }
        }
    }

    /** The member has a new directory, so what was said of its old state no longer holds. */
    private void replace(final int id, final long incarnation) {
        if (reports[id] != null) {
            dispute = "";
            disputed.markIndex = 0;
        }
        reports[id] = new RangeHashes(RangeHashes.HISTORY);
        incarnations[id] = incarnation;
        differing &= ~(1L << id);
    }

    private void count(final RangeHash hash, final Membership membership, final long nowNs) {
        final RangeHash known = majorities.find(hash);
        final RangeHash majority = known == null ? findMajority(hash, membership) : known;
        if (majority != null && majority.hasMarkOf(disputed)) {
            disputed.markIndex = 0;
        }
        for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final RangeHash report = report(id, hash, membership);
            if (report != null && majority != null) {
                compare(id, report, majority, nowNs);
            } else if (report != null && (differing & 1L << id) == 0) {
                lookForDispute(id, report, membership, nowNs);
            }
        }
    }

    private RangeHash report(final int id, final RangeHash mark, final Membership membership) {
        return reports[id] == null || incarnations[id] != membership.incarnation(id) ? null : reports[id].find(mark);
    }

    /** @return the new majority, if the hash has just completed one; it claims only the entries that all its voters have seen. */
    private RangeHash findMajority(final RangeHash hash, final Membership membership) {
        int votes = 0;
        long afterIndex = 0;
        for (long rest = membership.voters() & ~differing; rest != 0; rest &= rest - 1) {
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
            if ((differing & 1L << id) == 0) {
                differences[id] = "member " + id + " has diverged: its state machine gave other results than a majority for " +
                    report.rangeWith(majority) + "; it stops and keeps its data: make the machine deterministic, then replace the member's directory";
                unreported = differences[id];
            }
            differing |= 1L << id;
            differedNs[id] = nowNs;
        } else if (report.agreesWith(majority) && nowNs - differedNs[id] >= EXCLUSION_NS) {
            differing &= ~(1L << id);
        }
    }

    private void lookForDispute(final int id, final RangeHash report, final Membership membership, final long nowNs) {
        for (long rest = membership.members() & ~differing; rest != 0 && disputed.markIndex == 0 && dispute.isEmpty(); rest &= rest - 1) {
            final int other = Long.numberOfTrailingZeros(rest);
            final RangeHash opposed = report(other, report, membership);
            if (opposed != null && opposed.contradicts(report)) {
                disputed.set(report);
                disputed.firstIndex = Math.min(report.firstIndex, opposed.firstIndex);
                disputedNs = nowNs;
                disputant = id;
                opponent = other;
            }
        }
    }

    /**
     * @param nowNs monotonic time.
     * @return a disagreement that was found since the last call, in one line; null if there is none.
     */
    public String pollFinding(final long nowNs) {
        if (unreported == null && disputed.markIndex != 0 && nowNs - disputedNs >= SETTLE_NS) {
            dispute = "members " + disputant + " and " + opponent + " have diverged: their state machines gave different results for " +
                disputed.rangeWith(disputed) + "; no majority agrees, so all keep serving: make the machine deterministic, choose the right " +
                "state, and replace the directories of the other members";
            disputed.markIndex = 0;
            return dispute;
        }
        final String finding = unreported;
        unreported = null;
        return finding;
    }

    /**
     * @param members mask of the present members.
     * @return a disagreement among them that still holds; empty if there is none.
     */
    public String notice(final long members) {
        if ((differing & members) != 0) {
            return differences[Long.numberOfTrailingZeros(differing & members)];
        }
        if ((members & 1L << disputant) == 0 || (members & 1L << opponent) == 0) {
            dispute = "";
        }
        return dispute;
    }

    /** @return whether every member has reported its hash for the mark of this one. */
    public boolean isReportedByAll(final RangeHash mark, final Membership membership) {
        for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
            if (report(Long.numberOfTrailingZeros(rest), mark, membership) == null) {
                return false;
            }
        }
        return true;
    }

    /** @return the majority's hash for the first mark after the given entry that has one; null if none has. */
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
