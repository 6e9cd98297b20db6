package io.cairn.snapshot.pace;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ClientActivityTest {
    private static final long MS = 1_000_000;

    private long count = 7;
    private final ClientActivity clients = new ClientActivity(() -> count);

    @Test
    void shouldBeBusyFromAChangeUntilTheClientsHavePaused() {
        assertTrue(clients.isIdle(0));
        count++;
        assertFalse(clients.isIdle(MS));
        assertFalse(clients.isIdle(50 * MS));
        assertTrue(clients.isIdle(51 * MS));
    }

    @Test
    void shouldBeBusyWhileWorkIsInProgress() {
        count = ClientActivity.BUSY;
        assertFalse(clients.isIdle(0));
        assertFalse(clients.isIdle(1_000 * MS));
    }

    @Test
    void shouldIgnoreWorkThatWasDoneWhileItWasSuspended() {
        assertTrue(clients.isIdle(0));
        clients.suspend();
        count++;
        assertTrue(clients.isIdle(MS));
    }
}
