package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Dissertation §6.4 (linearizable reads without the log), §6.4.1 (leases), §3.10 (handing leadership over).
 */
final class ReadTest {
    @Test
    void shouldConfirmAReadOnlyByARoundThatBeganAfterIt() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.exchange();
        final long first = leader.core.beginRead();
        cluster.collect();
        // The round of the first read is on its way when the second arrives.
        final long second = leader.core.beginRead();
        cluster.deliver(0, 1);
        cluster.collect();
        while (cluster.deliver(1, 0)) {
            assertTrue(true);
        }
        assertEquals(first, leader.core.confirmedTicket());
        cluster.exchange();
        assertEquals(second, leader.core.confirmedTicket());
    }

    @Test
    void shouldConfirmNoReadOfALeaderThatWasReplaced() {
        final Cluster cluster = Cluster.of(3);
        final Member old = cluster.elect(0);
        cluster.exchange();
        cluster.isolate(0);
        final Member fresh = cluster.elect(1);
        fresh.propose(7);
        cluster.exchange();
        final long ticket = old.core.beginRead();
        cluster.exchange();
        assertTrue(old.core.confirmedTicket() < ticket);
        cluster.heal();
        cluster.run(60);
        assertTrue(old.core.confirmedTicket() < ticket, "an answer of a later term confirmed a read of an earlier one");
        assertTrue(old.core.abortedTicket() >= ticket);
    }

    @Test
    void shouldServeNoReadBeforeAnEntryOfItsTermIsCommitted() {
        final Cluster cluster = Cluster.of(3);
        cluster.lost = packet -> packet.message().type == Message.APPEND;
        final Member leader = cluster.elect(0);
        assertEquals(RaftCore.NONE, leader.core.beginRead());
        cluster.lost = packet -> false;
        cluster.run(30);
        assertTrue(leader.core.beginRead() > 0);
    }

    /** Simulation, seeds 92, 151 and 159: a leader whose last peer left in the middle of a round never answered a read again. */
    @Test
    void shouldConfirmAReadWhenWhoeverHasNotAnsweredLeavesTheCluster() {
        final Cluster cluster = Cluster.of(2);
        final Member leader = cluster.elect(0);
        cluster.exchange();
        assertEquals(Proposal.ACCEPTED, leader.proposeChange(0b01, 0));
        cluster.collect();
        while (cluster.deliver(0, 1)) {
            assertTrue(leader.core.membership().isMember(1));
        }
        cluster.collect();
        // What acknowledges the change is on its way; nothing that was sent after the read will ever arrive.
        final long ticket = leader.core.beginRead();
        while (cluster.deliver(1, 0)) {
            assertTrue(leader.core.confirmedTicket() <= ticket);
        }
        cluster.isolate(1);
        cluster.run(100);
        assertEquals(Membership.of(0), leader.core.membership());
        assertEquals(ticket, leader.core.confirmedTicket());
    }

    @Test
    void shouldConfirmAReadOfASoleVoterAtOnce() {
        final Cluster cluster = Cluster.of(1);
        final Member leader = cluster.elect(0);
        leader.propose(1);
        cluster.exchange();
        final long ticket = leader.core.beginRead();
        assertEquals(ticket, leader.core.confirmedTicket());
        assertEquals(leader.last(), leader.core.confirmedIndex());
    }

    @Test
    void shouldServeReadsOnAFollowerThroughTheLeader() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.exchange();
        final long index = leader.propose(1);
        cluster.exchange();
        final Member follower = cluster.member(2);
        final long ticket = follower.core.beginRead();
        assertTrue(follower.core.confirmedTicket() < ticket);
        cluster.exchange();
        assertEquals(ticket, follower.core.confirmedTicket());
        assertEquals(index, follower.core.confirmedIndex());
    }

    @Test
    void shouldServeReadsOnALearner() {
        final Cluster cluster = new Cluster();
        final Membership membership = Membership.ofMasks(0b11, 0, 0b100, 0, 0);
        for (int id = 0; id < 3; id++) {
            cluster.add(id, membership);
        }
        cluster.elect(0);
        cluster.exchange();
        final long ticket = cluster.member(2).core.beginRead();
        cluster.exchange();
        assertEquals(ticket, cluster.member(2).core.confirmedTicket());
    }

    @Test
    void shouldAskAgainWhenTheQuestionOrTheAnswerWasLost() {
        final Cluster cluster = Cluster.of(3);
        cluster.elect(0);
        cluster.exchange();
        final Member follower = cluster.member(1);
        cluster.lost = packet -> packet.message().type == Message.READ;
        final long ticket = follower.core.beginRead();
        cluster.exchange();
        cluster.lost = packet -> packet.message().type == Message.READ_RESPONSE;
        cluster.run(60);
        assertTrue(follower.core.confirmedTicket() < ticket);
        cluster.lost = packet -> false;
        cluster.run(60);
        assertEquals(ticket, follower.core.confirmedTicket());
    }

    @Test
    void shouldConfirmNoReadWhenTheLeaderHearsNoQuorum() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.exchange();
        cluster.isolate(0);
        final long ticket = leader.core.beginRead();
        cluster.run(500);
        assertTrue(leader.core.confirmedTicket() < ticket);
        assertTrue(leader.core.abortedTicket() >= ticket);
    }

    @Test
    void shouldServeManyReadsWithOneRound() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.run(30);
        leader.core.beginRead();
        long last = 0;
        for (int i = 0; i < 1_000; i++) {
            last = leader.core.beginRead();
        }
        final int[] appends = {0};
        cluster.lost = packet -> {
            appends[0] += packet.message().type == Message.APPEND ? 1 : 0;
            return false;
        };
        cluster.exchange();
        assertEquals(last, leader.core.confirmedTicket());
        assertTrue(appends[0] <= 4, () -> appends[0] + " heartbeats");
    }

    @Test
    void shouldHandLeadershipOver() {
        final Cluster cluster = Cluster.of(3);
        final Member old = cluster.elect(0);
        cluster.exchange();
        old.propose(1);
        assertEquals(Proposal.ACCEPTED, old.core.transferLeadership(2));
        assertFalse(old.core.acceptsCommands());
        cluster.exchange();
        assertEquals(Role.LEADER, cluster.member(2).core.role(), "at once, although the others heard the old leader a moment ago");
        assertEquals(Role.FOLLOWER, old.core.role());
        assertTrue(cluster.member(2).propose(2) > 0);
        cluster.exchange();
        assertEquals(cluster.member(2).last(), old.core.commitIndex());
    }

    @Test
    void shouldBringTheTargetUpToDateBeforeItStands() {
        final Cluster cluster = Cluster.of(3);
        final Member old = cluster.elect(0);
        cluster.isolate(2);
        for (int i = 0; i < 20; i++) {
            old.propose(i);
        }
        cluster.exchange();
        cluster.heal();
        old.core.transferLeadership(2);
        cluster.run(60);
        assertEquals(Role.LEADER, cluster.member(2).core.role());
    }

    @Test
    void shouldTakeCommandsAgainWhenTheTargetDoesNotStand() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        cluster.isolate(2);
        leader.core.transferLeadership(2);
        cluster.run(150);
        assertFalse(leader.core.acceptsCommands());
        cluster.run(100);
        assertTrue(leader.core.acceptsCommands());
        assertTrue(leader.propose(3) > 0);
    }

    @Test
    void shouldRefuseToHandOverToOneThatDoesNotVote() {
        final Cluster cluster = Cluster.of(3);
        final Member leader = cluster.elect(0);
        assertEquals(Proposal.NOT_A_VOTER, leader.core.transferLeadership(7));
        assertEquals(Proposal.NOT_A_VOTER, leader.core.transferLeadership(0));
        assertEquals(Proposal.NOT_LEADER, cluster.member(1).core.transferLeadership(2));
    }

    @Test
    void shouldNotConfirmAReadByAnAnswerFromBeforeTheRestart() {
        final Cluster cluster = Cluster.of(3);
        cluster.elect(0);
        final Member follower = cluster.member(1);
        final Packet[] held = new Packet[1];
        cluster.lost = packet -> {
            held[0] = held[0] == null && packet.message().type == Message.READ_RESPONSE ? packet : held[0];
            return packet.message().type == Message.READ_RESPONSE;
        };
        follower.core.beginRead();
        cluster.run(5);
        follower.crash(0);
        follower.restart(cluster.nowNs);
        cluster.run(50);
        final long ticket = follower.core.beginRead();
        cluster.deliver(held[0]);
        assertTrue(follower.core.confirmedTicket() < ticket);
    }

    @Test
    void shouldConfirmAReadThroughAFollowerThatCannotStoreTheEntriesOfItsRound() {
        final Cluster two = Cluster.of(2);
        final Member leading = two.elect(0);
        two.member(1).hasNoRoom = true;
        leading.propose(1);
        final long ticket = leading.core.beginRead();
        two.exchange();
        assertEquals(ticket, leading.core.confirmedTicket());
    }

    @Test
    void shouldConfirmAReadOfASoleVoterThatRestartsWithAFullLog() {
        final Cluster one = Cluster.of(1);
        final Member sole = one.elect(0);
        final long index = sole.propose(1);
        sole.crash(0);
        sole.restart(one.nowNs);
        sole.core.onElectionTimeout();
        sole.storePromise();
        assertEquals(RaftCore.NONE, sole.core.beginRead());

        sole.core.log().onLogFull();
        final long ticket = sole.core.beginRead();
        assertEquals(ticket, sole.core.confirmedTicket());
        assertEquals(index, sole.core.confirmedIndex());
    }
}
