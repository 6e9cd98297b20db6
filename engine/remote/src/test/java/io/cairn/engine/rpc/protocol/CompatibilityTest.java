package io.cairn.engine.rpc.protocol;

import io.cairn.engine.net.ProtocolVersion;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** The numbers are those of 0.7.0's programs, which this release can neither change nor test without building them. */
final class CompatibilityTest {
    private static final int PREVIOUS_VERSION = 2;

    @Test
    void shouldRefuseOnlyAMemberBeforeThePreviousRelease() {
        assertEquals("member host:24000 runs a release that is too old for this client: upgrade the cluster first, or use a client of its release",
            refusalOfMember(ProtocolVersion.UNSTATED));
        assertNull(refusalOfMember(PREVIOUS_VERSION));
        assertNull(refusalOfMember(ProtocolVersion.CURRENT + 1));
    }

    @Test
    void shouldSendTheFlagsThatThePreviousReleaseNeeds() {
        assertEquals(PREVIOUS_VERSION, ProtocolVersion.OLDEST_SERVED, "no peer needs these flags any more: stop sending them");
        assertEquals(0x105, Compatibility.WATCH_FLAGS, "its members refuse a watch without them");
        assertEquals(4, Compatibility.MEMBER_FLAGS, "its clients would send the reads of a version one at a time");
    }

    private static String refusalOfMember(final int version) {
        final ClientMessage connected = new ClientMessage();
        connected.protocolVersion = version;
        return Compatibility.refusalOfMember(connected, "host:24000");
    }
}
