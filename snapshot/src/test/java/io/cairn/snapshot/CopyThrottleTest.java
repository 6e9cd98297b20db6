package io.cairn.snapshot;

import io.cairn.snapshot.pace.ClientActivity;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** At one byte a second, each read here would be followed by a pause of days. */
@Timeout(60)
final class CopyThrottleTest {
    private int polls;

    private void read(final int busyPolls) {
        new CopyThrottle(1, null, new ClientActivity(() -> ++polls <= busyPolls ? ClientActivity.BUSY : 0), Path.of("/copy")).onRead(1 << 20);
    }

    @Test
    void shouldNotWaitWhileClientsAreIdle() {
        read(0);
        assertEquals(1, polls);
    }

    @Test
    void shouldWaitUntilTheClientsStop() {
        read(3);
        assertTrue(polls > 4, polls + " polls");
    }
}
