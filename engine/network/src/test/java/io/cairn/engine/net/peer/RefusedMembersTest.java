package io.cairn.engine.net.peer;

import io.cairn.engine.net.ProtocolVersion;
import io.cairn.engine.net.tls.RefusalLog;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RefusedMembersTest {
    private static final int PEER = 2;

    private final List<String> logged = new ArrayList<>();
    private final PeerNotices notices = new PeerNotices();
    private final RefusedMembers refused = new RefusedMembers(notices, new RefusalLog(logged::add, () -> 0));

    private boolean admit(final int protocolVersion) {
        final Hello hello = new Hello();
        hello.from = PEER;
        hello.protocolVersion = protocolVersion;
        return refused.admit(hello, 0);
    }

    @Test
    void shouldRefuseAMemberUntilAHelloShowsThatItIsUpgraded() {
        assertFalse(admit(ProtocolVersion.UNSTATED));
        assertTrue(refused.contains(PEER));
        assertFalse(refused.contains(PEER + 1));
        assertEquals(List.of(notices.textFor(PEER, 0)), logged);

        assertTrue(admit(ProtocolVersion.OLDEST_SERVED));
        assertFalse(refused.contains(PEER));
    }

    @Test
    void shouldAdmitALaterVersion() {
        assertTrue(admit(ProtocolVersion.CURRENT + 1));
        assertEquals(List.of(), logged);
    }
}
