package io.cairn.engine.divergence;

import io.cairn.engine.raft.Membership;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class HashVoteTest {
    private static final long LATER_NS = TimeUnit.SECONDS.toNanos(3);

    private final Membership membership = Membership.of(0, 1, 2).withIncarnation(0, 10).withIncarnation(1, 11).withIncarnation(2, 12);
    private final HashVote vote = new HashVote();

    private RangeHash report(final int id, final long term, final long after, final long first, final long mark, final long value) {
        final RangeHashes hashes = new RangeHashes(1);
        final RangeHash hash = hashes.add();
        hash.markIndex = mark;
        hash.markTerm = term;
        hash.afterIndex = after;
        hash.firstIndex = first;
        hash.value = value;
        vote.onReport(id, 10 + id, hashes, membership, 0);
        return hash;
    }

    private void reportAll(final long mark, final long... values) {
        for (int id = 0; id < values.length; id++) {
            report(id, 1, mark - 10, mark - 9, mark, values[id]);
        }
    }

    @Test
    void shouldNotLetAMemberThatIsAboutToStopOutvoteASecondOne() {
        reportAll(10, 7, 1, 1);
        reportAll(20, 2, 7, 2);
        assertEquals(1, vote.majorityAfter(0).value);
        assertNull(vote.majorityAfter(10));
        assertTrue(vote.pollFinding(0).startsWith("member 0 has diverged"));
        assertTrue(vote.pollFinding(LATER_NS).contains("entries 11 to 20; no majority agrees"));
    }

    @Test
    void shouldGiveTheThirdVoterTimeToSettleADisagreement() {
        reportAll(10, 7, 1);
        assertNull(vote.pollFinding(0));
        reportAll(10, 7, 1, 7);
        assertTrue(vote.pollFinding(0).startsWith("member 1 has diverged"));
        assertNull(vote.pollFinding(LATER_NS));
    }

    @Test
    void shouldNotCompareEntriesThatOnlyOneSideHasSeen() {
        final RangeHash whole = report(0, 1, 0, 1, 10, 7);
        report(1, 1, 5, 6, 10, 1);
        report(2, 1, 5, 6, 10, 1);
        assertFalse(whole.contradicts(vote.majorityAfter(0)));
        assertNull(vote.pollFinding(LATER_NS));
    }

    @Test
    void shouldNotCompareMarksOfDifferentTerms() {
        report(0, 1, 0, 1, 10, 7);
        report(1, 2, 0, 1, 10, 1);
        assertNull(vote.pollFinding(LATER_NS));
    }
}
