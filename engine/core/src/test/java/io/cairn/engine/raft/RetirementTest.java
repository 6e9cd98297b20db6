package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RetirementTest {
    @Test
    void shouldTransferLeadershipBeforeAnyTimeout() {
        final Cluster cluster = Cluster.of(3);
        final Member old = cluster.elect(0);
        cluster.exchange();
        old.core.retire();
        assertFalse(old.core.isRetired());
        cluster.run(20);
        assertTrue(old.core.isRetired());
        assertTrue(cluster.member(old.core.leaderId()).core.acceptsCommands());
    }

    @Test
    void shouldStepDownAndStillVoteIfTheSuccessorDoesNotTakeOver() {
        for (final int gone : new int[] {1, 2}) {
            final Cluster cluster = Cluster.of(3);
            final Member old = cluster.elect(0);
            final long index = old.propose(1);
            cluster.exchange();
            cluster.isolate(gone);
            old.core.retire();
            for (int ms = 0; ms < 1_000; ms += 10) {
                cluster.run(10);
                assertFalse(old.core.acceptsCommands());
            }
            assertEquals(3 - gone, old.core.leaderId());
            assertTrue(cluster.member(3 - gone).core.commitIndex() > index);
        }
    }

    @Test
    void shouldNeitherCampaignNorAcceptATransfer() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.exchange();
        cluster.member(1).core.retire();
        cluster.member(2).core.retire();
        leader.core.transfer(1);
        cluster.exchange();
        assertEquals(Role.LEADER, leader.core.role());
        cluster.isolate(0);
        cluster.run(1_000);
        assertNotEquals(Role.LEADER, cluster.member(1).core.role());
        assertNotEquals(Role.LEADER, cluster.member(2).core.role());
    }

    @Test
    void shouldLeadOnAsTheOnlyVoter() {
        final Cluster cluster = Cluster.of(1);
        final Member only = cluster.elect(0);
        only.core.retire();
        assertTrue(only.core.isRetired());
        cluster.run(1_000);
        assertTrue(only.propose(1) > 0);
    }
}
