package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class SickMemberTest {
    @Test
    void shouldTransferLeadershipToTheHealthyFollowerWhenTheDiskHangs() {
        final Cluster cluster = Cluster.of(3);
        final Member sick = cluster.elect(0);
        cluster.member(1).health = Health.DEGRADED;
        sick.forcesAtOnce = false;
        sick.storesAtOnce = false;
        sick.health = Health.STALLED;
        sick.propose(1);
        cluster.run(150);
        assertEquals(2, cluster.leader().id);
        assertTrue(cluster.leader().core.servesReads());
    }

    @Test
    void shouldStepDownWhenTheHungDiskKeepsTheLastEntriesFromTheSuccessor() {
        final Cluster cluster = Cluster.of(3);
        final Member sick = cluster.elect(0);
        final long shared = sick.core.lastIndex();
        cluster.lost = packet -> packet.message().from == 0 && packet.message().type == Message.APPEND && !packet.entries().isEmpty();
        sick.forcesAtOnce = false;
        sick.storesAtOnce = false;
        sick.health = Health.STALLED;
        sick.propose(1);
        cluster.run(2_000);
        assertNotEquals(sick, cluster.leader());
        assertTrue(cluster.leader().core.commitIndex() > shared);
    }

    @Test
    void shouldGiveLeadershipBackToAPreferredMemberOnlyAWhileAfterItHasRecovered() {
        final Cluster cluster = Cluster.of(3, settings -> settings.preferredLeaders(1));
        final Member sick = cluster.elect(0);
        sick.health = Health.DEGRADED;
        cluster.run(150);
        final long term = sick.core.term();
        assertNotEquals(sick, cluster.leader());
        cluster.run(5_000);
        sick.health = Health.GOOD;
        cluster.run(1_000);
        assertEquals(term, sick.core.term());
        cluster.run(4_000);
        assertEquals(sick, cluster.leader());
    }

    @Test
    void shouldHandOverToAFullMemberOnlyIfItDoesNotApply() {
        final Cluster cluster = Cluster.of(3);
        final Member sick = cluster.elect(0);
        for (int id = 0; id < 3; id++) {
            cluster.member(id).health = Health.DEGRADED;
            cluster.member(id).core.onVolumeStatus(true, Long.MAX_VALUE, Long.MAX_VALUE);
        }
        cluster.run(2_000);
        assertEquals(sick, cluster.leader());

        sick.health = Health.NOT_APPLYING;
        cluster.run(2_000);
        assertNotEquals(sick, cluster.leader());
    }

    @Test
    void shouldKnowWhenNoQuorumHasRoom() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.member(1).core.onVolumeStatus(true, Long.MAX_VALUE, Long.MAX_VALUE);
        cluster.run(50);
        assertFalse(leader.core.needsFullFollower());

        cluster.member(2).core.onVolumeStatus(true, Long.MAX_VALUE, Long.MAX_VALUE);
        cluster.run(50);
        assertTrue(leader.core.needsFullFollower());

        cluster.member(2).core.onVolumeStatus(false, 0, Long.MAX_VALUE);
        cluster.run(50);
        assertFalse(leader.core.needsFullFollower());

        cluster.isolate(2);
        cluster.run(1_000);
        assertTrue(leader.core.needsFullFollower());
    }

    @Test
    void shouldLeadOnButCommitNothingWhileFollowersHoldBackAcknowledgements() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        final long committed = leader.core.commitIndex();
        cluster.member(1).core.onVolumeStatus(false, 0, committed);
        cluster.member(2).core.onVolumeStatus(false, 0, committed);
        leader.propose(1);
        cluster.run(1_000);
        assertEquals(leader, cluster.leader());
        assertEquals(committed, leader.core.commitIndex());

        cluster.member(2).core.onVolumeStatus(false, 0, Long.MAX_VALUE);
        cluster.exchange();
        assertEquals(committed + 1, leader.core.commitIndex());
    }

    @Test
    void shouldLeadOnWhenAllDisksAreSlow() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        final long term = leader.core.term();
        for (int fsync = 0; fsync < 5; fsync++) {
            for (final Health health : new Health[] {Health.STALLED, Health.GOOD}) {
                for (final Member member : cluster.members) {
                    member.health = health;
                    cluster.run(10);
                }
                cluster.run(500);
                assertTrue(leader.core.acceptsCommands());
            }
        }
        assertEquals(term, leader.core.term());
    }

    @Test
    void shouldLeadOnWhenNoSuccessorCouldBeElectedWithoutItsVote() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.member(2).crash(0);
        leader.health = Health.STALLED;
        cluster.run(1_000);
        assertEquals(1, leader.core.term());

        leader.health = Health.DEGRADED;
        cluster.run(50);
        assertFalse(leader.core.acceptsCommands());
        assertEquals(1, cluster.leader().id);
    }

    @Test
    void shouldLetHealthyMembersCampaignFirstButCampaignIfNoneCanWin() {
        final Cluster cluster = Cluster.of(3);
        final Member first = cluster.elect(0);
        cluster.member(1).health = Health.DEGRADED;
        cluster.run(50);
        first.crash(0);
        assertEquals(2, cluster.elect().id);
        assertEquals(2, cluster.member(2).core.term());

        cluster.member(2).crash(0);
        first.restart(cluster.nowNs);
        assertEquals(1, cluster.elect().id);
    }

    @Test
    void shouldLeadOnWithoutAVoteOfItsOwnUntilTheOthersCanElectASuccessor() {
        final Cluster cluster = Cluster.of(3);
        final Member drafted = cluster.elect(0);
        cluster.member(2).crash(0);
        cluster.run(150);
        drafted.core.mayVote(false);
        cluster.run(1_000);
        assertTrue(drafted.core.acceptsCommands());

        cluster.member(2).restart(cluster.nowNs);
        cluster.run(200);
        assertNotEquals(drafted, cluster.elect());
    }
}
