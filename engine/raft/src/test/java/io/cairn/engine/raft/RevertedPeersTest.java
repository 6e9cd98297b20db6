package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RevertedPeersTest {
    private final Cluster cluster = Cluster.of(3);
    private final Member leader = cluster.elect(0);
    private final Member follower = cluster.member(2);

    private void commit(final int count) {
        for (int i = 1; i <= count; i++) {
            leader.propose(i);
        }
        cluster.run(50);
        assertEquals(leader.last(), leader.core.commitIndex());
    }

    private void assertCaughtUp(final long reverted) {
        cluster.run(300);
        assertEquals(leader.last(), follower.core.commitIndex());
        assertEquals(1, leader.core.term());
        assertEquals(reverted, leader.core.takeRevertedPeers());
    }

    @Test
    void shouldDetectAFollowerThatLostAcknowledgedEntriesWithoutKnowing() {
        commit(5);
        follower.revert(3);
        follower.restart(cluster.nowNs);
        assertCaughtUp(0b100);
        assertEquals(0, leader.core.takeRevertedPeers());
    }

    @Test
    void shouldNotBelieveDelayedRejectionsHoweverOftenTheyArrive() {
        final List<Packet> rejections = new ArrayList<>();
        cluster.isolate(2);
        commit(5);
        cluster.heal();
        cluster.lost = packet -> packet.message().type == Message.APPEND_REJECTED && !rejections.add(packet);
        assertCaughtUp(0);
        cluster.lost = packet -> packet.message().from == 2;
        assertTrue(rejections.get(0).message().lacksEntry);

        for (int i = 0; i < 20; i++) {
            rejections.forEach(cluster::deliver);
            cluster.run(5);
        }
        assertEquals(leader.last(), leader.core.peer(2).match());
        assertEquals(0, leader.core.takeRevertedPeers());
    }

    @Test
    void shouldLeaveAnUnverifiedLogToItsVerification() {
        commit(5);
        follower.crashLosing(3);
        follower.restart(cluster.nowNs);
        cluster.lost = packet -> packet.message().type == Message.VERIFY;
        cluster.run(1_000);
        assertTrue(follower.last() < leader.last());
        cluster.lost = packet -> false;
        assertCaughtUp(0);
    }

    @Test
    void shouldLeaveADamagedLogToItsRepair() {
        commit(5);
        follower.crash(0);
        follower.damage(follower.last() - 1, RaftLog.CORRUPT, true);
        follower.damage(follower.last(), RaftLog.CORRUPT, true);
        follower.restart(cluster.nowNs);
        cluster.lost = packet -> packet.message().type == Message.FETCH;
        cluster.run(1_000);
        assertTrue(follower.isDamaged());
        cluster.lost = packet -> false;
        assertCaughtUp(0);
        assertFalse(follower.isDamaged());
    }
}
