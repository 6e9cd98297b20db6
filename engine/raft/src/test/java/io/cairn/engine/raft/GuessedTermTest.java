package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The repair of an entry whose term is lost, from a peer that can compare no chain checksum. */
final class GuessedTermTest {
    /** Both voters have committed entry 2. Only member 0 has entry 3, and damage has left it the term and chain of that entry alone. */
    private static Cluster withAPeerThatEndsInsideTheDamage(final boolean isLastOfALaterTerm) {
        final Cluster cluster = Cluster.of(2);
        final Member broken = cluster.elect(0);
        broken.propose(7);
        cluster.run(60);
        cluster.lost = packet -> packet.message().type == Message.APPEND;
        if (isLastOfALaterTerm) {
            cluster.members.forEach(member -> member.crash(0));
            cluster.members.forEach(member -> member.restart(cluster.nowNs));
            cluster.elect(0);
        } else {
            broken.propose(8);
        }
        cluster.exchange();
        cluster.members.forEach(member -> member.crash(0));
        cluster.network.clear();
        cluster.lost = packet -> false;
        assertEquals(List.of(3L, 2L), List.of(broken.last(), cluster.member(1).last()));
        broken.damage(2, RaftLog.UNDECIDED, true);
        broken.damage(3, RaftLog.UNDECIDED, true);
        cluster.members.forEach(member -> member.restart(cluster.nowNs));
        return cluster;
    }

    @Test
    void shouldIdentifyAnEntryByTheTermOfTheLastOne() {
        final Cluster cluster = withAPeerThatEndsInsideTheDamage(false);
        cluster.run(3_000);
        assertEquals(0, cluster.member(0).faults.size());
        assertEquals(1, cluster.member(0).repaired);
        assertTrue(cluster.leader().core.servesReads());
    }

    @Test
    void shouldNotGiveUpAnEntryBecauseAGuessedTermWasWrong() {
        final Cluster cluster = withAPeerThatEndsInsideTheDamage(true);
        // Without an answer to a request that names no term, the member stays leader, and so could discard the entry.
        cluster.lost = packet -> packet.message().fetchResult == FetchResult.UNSURE && cluster.member(0).core.role() == Role.LEADER;
        cluster.run(3_000);
        assertEquals(List.of(3L, 2L), List.of(cluster.member(0).last(), cluster.member(1).last()));
        assertEquals(2, cluster.member(0).core.repair().unrepairableIndex());
    }
}
