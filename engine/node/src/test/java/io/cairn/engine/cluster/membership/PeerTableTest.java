package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.peer.Hello;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class PeerTableTest {
    private final PeerTable peerTable = new PeerTable();
    private final Hello introduction = new Hello();

    private void hear(final long incarnation, final String endpoint, final long nowNs) {
        introduction.from = 3;
        introduction.incarnation = incarnation;
        introduction.endpoint = endpoint;
        peerTable.onHello(introduction, nowNs);
    }

    @Test
    void shouldBelieveAnIncarnationOnceItWasSaidForAWhile() {
        hear(7, "a:1", 100);
        assertEquals(0, peerTable.stableIncarnation(3, 100, 10));
        hear(7, "a:1", 110);
        assertEquals(7, peerTable.stableIncarnation(3, 110, 10));
        assertEquals(0, peerTable.stableIncarnation(3, 121, 10), "silent since");
    }

    @Test
    void shouldNeverBelieveTwoProcessesUnderOneId() {
        for (long nowNs = 0; nowNs < 1_000; nowNs += 4) {
            hear(nowNs % 8 == 0 ? 7 : 8, "a:1", nowNs);
            assertEquals(0, peerTable.stableIncarnation(3, nowNs, 10));
        }
    }

    @Test
    void shouldKnowWhereAndWhetherAMemberIs() {
        assertNull(peerTable.endpoint(3));
        assertFalse(peerTable.hasRecentHello(3, 0, 10));
        hear(7, "a:1", 100);
        hear(7, "", 101);
        assertEquals("a:1", peerTable.endpoint(3));
        assertTrue(peerTable.hasRecentHello(3, 105, 10));
        assertFalse(peerTable.hasRecentHello(3, 120, 10));
        hear(7, "b:1", 121);
        assertEquals("b:1", peerTable.endpoint(3));
    }
}
