package io.cairn.engine.raft;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Member 0 leads, and its log streams deliver in order at one byte per millisecond. An entry's value is its length. Other streams take no time. */
final class SlowPathTest {
    private static final int TIMEOUT_MS = 200;
    private static final int STALL_MS = KeepAlive.STALL_TIMEOUTS * TIMEOUT_MS;
    private static final int LARGE = 3 * STALL_MS;

    private final Cluster cluster = Cluster.of(3);
    private final Member leader = cluster.elect(0);
    private final long term = leader.core.term();
    private final List<LogStream> streams = List.of(new LogStream(), new LogStream(), new LogStream());
    private final List<Packet> sent = new ArrayList<>();
    private boolean isBlocked;
    private boolean reportsPartialBytes = true;

    private final class LogStream {
        private final Deque<Packet> queue = new ArrayDeque<>();
        private long partialBytes;

        void advance() {
            partialBytes += queue.isEmpty() ? 0 : 1;
            while (!queue.isEmpty() && partialBytes >= queue.peek().entries().stream().mapToLong(Entry::value).sum()) {
                partialBytes = 0;
                cluster.deliver(queue.poll());
            }
        }
    }

    @BeforeEach
    void slowDown() {
        cluster.lost = this::isQueued;
        run(STALL_MS + TIMEOUT_MS);
    }

    private boolean isQueued(final Packet packet) {
        final Message message = packet.message();
        sent.add(packet);
        if (message.type == Message.APPEND_RESPONSE && message.to == 0 && reportsPartialBytes) {
            message.partialBytes(streams.get(message.from).partialBytes);
        }
        final boolean isOrdered = message.type == Message.APPEND ? !message.isKeepAlive : packet.count() > 0;
        return message.from == 0 && isOrdered && streams.get(message.to).queue.add(packet);
    }

    private void run(final long ms) {
        for (long i = 0; i < ms; i++) {
            cluster.run(1);
            if (!isBlocked) {
                streams.forEach(LogStream::advance);
            }
        }
    }

    private void assertNoElection() {
        assertEquals(Role.LEADER, leader.core.role());
        assertEquals(term, leader.core.term());
    }

    private void assertElectionWithin(final long ms) {
        run(ms);
        assertNotEquals(term, cluster.member(1).core.term());
    }

    private long copiesSentTo(final int id) {
        return sent.stream().filter(packet -> packet.message().to == id && packet.count() > 0).count();
    }

    @Test
    void shouldCommitAnEntryThatTakesManyElectionTimeouts() {
        final long index = leader.propose(LARGE);
        run(LARGE + 10);
        assertNoElection();
        assertEquals(index, leader.core.commitIndex());
        assertEquals(1, copiesSentTo(1));
        assertFalse(sent.stream().anyMatch(packet -> packet.message().type == Message.PRE_VOTE));
    }

    @Test
    void shouldWaitForFollowersThatReportNoProgressUntilTheStallLimit() {
        reportsPartialBytes = false;
        final long index = leader.propose(STALL_MS);
        run(STALL_MS + 10);
        assertNoElection();
        assertEquals(index, leader.core.commitIndex());
    }

    @Test
    void shouldSendNoKeepAliveWhenPeersAnswerInTime() {
        for (int i = 0; i < 30; i++) {
            leader.propose(1);
            run(3);
        }
        assertFalse(sent.stream().anyMatch(packet -> packet.message().isKeepAlive));
    }

    @Test
    void shouldReplaceALeaderWhoseEntriesStopArriving() {
        leader.propose(LARGE);
        run(LARGE / 2);
        isBlocked = true;
        assertElectionWithin(STALL_MS + 2 * TIMEOUT_MS);
        run(3 * TIMEOUT_MS);
        final Member successor = cluster.leader();
        assertNotEquals(leader.id, successor.id);
        final long index = successor.propose(1);
        run(STALL_MS);
        assertEquals(successor, cluster.leader());
        assertEquals(index, successor.core.commitIndex());
    }

    @Test
    void shouldReplaceAnIdleLeaderWhoseLogStreamsAreBlocked() {
        isBlocked = true;
        assertElectionWithin(TIMEOUT_MS);
    }

    @Test
    @Tag("full")
    void shouldReplaceALeaderWhoseMessageNeverEnds() {
        leader.propose(Integer.MAX_VALUE);
        assertElectionWithin((KeepAlive.MESSAGE_TIMEOUTS + 2) * TIMEOUT_MS);
    }

    @Test
    void shouldReplaceADeadLeaderWhileItsEntryIsStillArriving() {
        leader.propose(LARGE);
        run(LARGE / 2);
        leader.crash(0);
        assertElectionWithin(TIMEOUT_MS);
    }

    @Test
    void shouldStepDownWhenNoAcknowledgementArrives() {
        leader.propose(LARGE);
        run(LARGE / 2);
        cluster.cutOneWay(1, 0);
        cluster.cutOneWay(2, 0);
        run(TIMEOUT_MS + 1);
        assertNotEquals(Role.LEADER, leader.core.role());
    }

    @Test
    void shouldConfirmReadsAheadOfALargeEntry() {
        leader.propose(LARGE);
        run(50);
        for (final Member member : cluster.members) {
            final long ticket = member.core.beginRead();
            cluster.exchange();
            assertEquals(ticket, member.core.confirmedTicket());
        }
    }

    @Test
    void shouldTransferLeadershipToAMemberThatIsStillReceiving() {
        leader.propose(3 * TIMEOUT_MS);
        leader.core.transferLeadership(2);
        run(3 * TIMEOUT_MS + 10);
        assertEquals(2, cluster.leader().id);
    }

    @Test
    void shouldAbandonATransferThatBlocksCommandsForTooLong() {
        leader.propose(LARGE);
        leader.core.transferLeadership(2);
        run(5 * TIMEOUT_MS + 1);
        assertTrue(leader.core.acceptsCommands());
    }

    @Test
    void shouldNotRepeatAProbeWithEveryHeartbeat() {
        leader.entryBytes = 1 << 20;
        cluster.cut(0, 1);
        final long index = leader.propose(LARGE);
        run(1);
        cluster.heal();
        run(LARGE + TIMEOUT_MS);
        assertEquals(index, cluster.member(1).last());
        assertEquals(1, copiesSentTo(1));
    }

    @Test
    void shouldCountAPeerAsCaughtUpWhileItIsAsFastAsTheQuorum() {
        leader.propose(LARGE);
        run(LARGE / 2);
        assertTrue(leader.core.peer(1).isCaughtUp);
    }

    @Test
    void shouldRepairALargeEntryWithoutAnElection() {
        final long index = leader.propose(STALL_MS);
        run(LARGE);
        cluster.member(2).crash(0);
        sent.clear();
        cluster.member(1).damage(index, RaftLog.CORRUPT, false);
        run(STALL_MS + 10);
        assertNoElection();
        assertFalse(cluster.member(1).isDamaged());
        assertTrue(copiesSentTo(1) <= 1 + STALL_MS / TIMEOUT_MS, () -> copiesSentTo(1) + " copies");
    }
}
