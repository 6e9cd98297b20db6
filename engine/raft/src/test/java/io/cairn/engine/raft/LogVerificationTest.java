package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LogVerificationTest {
    private final Cluster cluster = Cluster.of(3);
    private final Member first = cluster.elect(0);
    private final Member second = cluster.member(1);
    private final Member third = cluster.member(2);

    private long commit(final int count) {
        for (int i = 1; i <= count; i++) {
            first.propose(i);
        }
        cluster.run(50);
        assertEquals(first.last(), first.core.commitIndex());
        return first.last();
    }

    @Test
    void shouldWaitForAllVotersAndElectTheLongestLogWhenAllWereKilled() {
        second.crashLosing(0);
        final long committed = commit(5);
        third.crashLosing(5);
        first.crashLosing(0);
        second.restart(cluster.nowNs);
        third.restart(cluster.nowNs);
        cluster.run(2_000);
        assertNull(cluster.leader());

        first.restart(cluster.nowNs);
        assertEquals(first, cluster.elect());
        cluster.run(100);
        for (final Member member : cluster.members) {
            assertTrue(member.core.commitIndex() > committed);
            assertFalse(member.core.isLogUnverified());
        }
    }

    @Test
    void shouldNotElectByOneVerifiedAndOneUnverifiedVoteOfThree() {
        cluster.isolate(1);
        commit(5);
        third.crashLosing(5);
        cluster.heal();
        first.crash(0);
        third.restart(cluster.nowNs);
        cluster.run(2_000);
        assertNull(cluster.leader());
    }

    @Test
    void shouldVerifyAKilledFollowerWithoutAnElectionWhetherOrNotItLostEntries() {
        final long term = first.core.term();
        for (final int lost : new int[] {0, 4}) {
            final long committed = commit(5);
            third.crashLosing(lost);
            third.restart(cluster.nowNs);
            cluster.run(100);
            assertFalse(third.core.isLogUnverified());
            assertEquals(committed, third.core.commitIndex());
            assertEquals(term, third.core.term());
        }
        first.crash(0);
        assertTrue(cluster.elect().core.term() > term);
    }

    @Test
    void shouldStayUnverifiedUntilTheLostEntriesAreBack() {
        commit(5);
        third.crashLosing(3);
        third.restart(cluster.nowNs);
        cluster.lost = packet -> packet.message().to == 2 && packet.count() > 0;
        cluster.run(500);
        assertTrue(third.core.isLogUnverified());
    }

    @Test
    void shouldIgnoreAnAnswerFromBeforeTheRestart() {
        final Packet[] old = new Packet[1];
        cluster.lost = packet -> {
            old[0] = packet.message().type == Message.VERIFY_RESPONSE ? packet : old[0];
            return false;
        };
        third.crashLosing(0);
        third.restart(cluster.nowNs);
        commit(5);
        commit(5);
        third.crashLosing(3);
        third.restart(cluster.nowNs);
        cluster.lost = packet -> packet.message().type == Message.VERIFY || packet.count() > 0;
        cluster.run(50);
        cluster.deliver(old[0]);
        cluster.run(50);
        assertTrue(third.core.isLogUnverified());
    }

    @Test
    void shouldNotWaitForTheVoteOfAMemberWhoseDiskWasReplaced() {
        final long committed = commit(5);
        cluster.members.forEach(member -> member.crashLosing(0));
        cluster.members.forEach(member -> member.restart(cluster.nowNs));
        first.incarnation = 7;
        first.core.mayVote(false);
        assertTrue(cluster.elect().core.commitIndex() > committed);
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void shouldKeepEntriesThatOnlyAMemberWithoutAVoteStillHas(final boolean isEndLost, final boolean isPreVote) {
        final Cluster three = Cluster.of(3, settings -> settings.preVote(isPreVote));
        final Member keeper = three.elect(0);
        three.member(1).crashLosing(0);
        for (int i = 1; i <= 5; i++) {
            keeper.propose(i);
        }
        three.run(50);
        final long committed = keeper.core.commitIndex();
        three.member(2).crashLosing(5);
        keeper.crashLosing(0);
        keeper.endLost = isEndLost;
        keeper.incarnation = isEndLost ? 0 : 7;
        three.members.forEach(member -> member.restart(three.nowNs));
        keeper.core.mayVote(isEndLost);

        assertEquals(keeper, three.elect());
        three.run(500);
        assertNotEquals(keeper, three.leader());
        assertTrue(three.leader().core.commitIndex() > committed);
    }

    @Test
    void shouldTakeTheVoteOfAnIncarnationThatItDoesNotKnowAsAnAbstention() {
        commit(5);
        cluster.members.forEach(member -> member.crashLosing(0));
        cluster.members.forEach(member -> member.restart(cluster.nowNs));
        first.incarnation = 7;
        first.core.beginShutdown();
        assertNotEquals(first, cluster.elect());
    }

    @Test
    void shouldWinAnElectionWhoseLastAnswerIsAnAbstention() {
        commit(5);
        cluster.members.forEach(member -> member.crashLosing(0));
        cluster.members.forEach(member -> member.restart(cluster.nowNs));
        third.incarnation = 7;
        third.core.mayVote(false);
        assertTrue(first.core.onElectionTimeout());
        cluster.exchange();
        assertEquals(first, cluster.leader());
    }
}
