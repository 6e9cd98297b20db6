package io.cairn.engine.rpc.client;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class MemberAddressesTest {
    private static final String NAME = "member:1";
    private static final String OLD = "127.0.0.10:1";
    private static final String NEW = "127.0.0.20:1";
    private static final String PUBLISHED = "127.0.0.30:1";

    private String resolved = OLD;
    private final MemberAddresses addresses = new MemberAddresses(target -> resolved);

    private String chosen() {
        return addresses.choose(NAME).address();
    }

    private String chosenAfterFailure() {
        addresses.onFailed(NAME, addresses.choose(NAME));
        return chosen();
    }

    @Test
    void shouldFollowAReportedMoveAtOnce() {
        addresses.onReported(NAME, OLD);
        assertEquals(OLD, chosen());
        addresses.onReported(NAME, NEW);
        assertEquals(new MemberAddresses.Choice(NEW, true), addresses.choose(NAME));
    }

    @Test
    void shouldKeepToDnsBehindNat() {
        resolved = PUBLISHED;
        addresses.onReported(NAME, OLD);
        assertEquals(PUBLISHED, chosen());
        addresses.onReported(NAME, NEW);
        assertEquals(PUBLISHED, chosen());
        assertEquals(NEW, chosenAfterFailure());
        assertEquals(PUBLISHED, chosenAfterFailure());
    }

    @Test
    void shouldUseAValidReportForANameThatDoesNotResolve() {
        resolved = null;
        addresses.onReported(NAME, NEW);
        addresses.onReported(NAME, "another-name:1");
        addresses.onReported(NAME, "127.0.0.1");
        assertEquals(NEW, chosenAfterFailure());
    }
}
