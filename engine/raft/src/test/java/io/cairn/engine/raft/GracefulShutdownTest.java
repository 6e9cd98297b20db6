package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class GracefulShutdownTest {
    @Test
    void shouldTransferLeadershipBeforeAnyTimeout() {
        final Cluster cluster = Cluster.of(3);
        final Member old = cluster.elect(0);
        cluster.exchange();
        old.core.beginShutdown();
        assertFalse(old.core.isReadyToShutDown());
        cluster.run(20);
        assertTrue(old.core.isReadyToShutDown());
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
            old.core.beginShutdown();
            for (int ms = 0; ms < 1_000; ms += 10) {
                cluster.run(10);
                assertFalse(old.core.acceptsCommands());
            }
            assertEquals(3 - gone, old.core.leaderId());
            assertTrue(cluster.member(3 - gone).core.commitIndex() > index);
        }
    }

    @Test
    void shouldFinishAJointChangeThatTheOthersCouldNotFinishWithoutIt() {
        final Cluster cluster = promotingAThirdVoter();
        final Member old = cluster.member(0);
        // It is gone before a successor's entries reach it.
        cluster.lost = packet -> packet.message().type == Message.APPEND && packet.message().to == 0;
        old.core.beginShutdown();
        for (int ms = 0; !old.core.isReadyToShutDown(); ms++) {
            assertTrue(ms < 400);
            // The joint entry commits only later, as it does if the new voter's disk is slow.
            cluster.member(1).forcesAtOnce = ms >= 20;
            cluster.run(1);
        }
        old.crash(99);
        cluster.member(1).forcesAtOnce = true;
        cluster.run(1_000);
        assertEquals(Membership.of(0, 1, 2), cluster.member(1).core.membership());
        assertTrue(cluster.leader().core.servesReads());
    }

    @Test
    void shouldRetireInTimeIfAJointChangeCannotCommit() {
        final Cluster cluster = promotingAThirdVoter();
        cluster.member(0).core.beginShutdown();
        cluster.run(350);
        assertTrue(cluster.member(0).core.isReadyToShutDown());
    }

    /** Member 0 leads. All have the joint entry, but member 1 has not fsynced it. */
    private static Cluster promotingAThirdVoter() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.exchange();
        leader.proposeChange(0b011, 0b100);
        cluster.run(50);
        cluster.member(1).forcesAtOnce = false;
        leader.proposeChange(0b111, 0);
        for (int ms = 0; !leader.core.membership().isJoint(); ms++) {
            assertTrue(ms < 100);
            cluster.member(1).force();
            cluster.run(1);
        }
        return cluster;
    }

    @Test
    void shouldNeitherCampaignNorAcceptATransfer() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.exchange();
        cluster.member(1).core.beginShutdown();
        cluster.member(2).core.beginShutdown();
        leader.core.transferLeadership(1);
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
        only.core.beginShutdown();
        assertTrue(only.core.isReadyToShutDown());
        cluster.run(1_000);
        assertTrue(only.propose(1) > 0);
    }
}
