package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

import static io.cairn.engine.net.driver.IdleFrames.QUIET_NS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class IdleFramesTest {
    @Test
    void shouldOmitOnlyHeartbeatsWhosePositionWasRecentlyAcknowledged() {
        final IdleFrames.Heartbeats heartbeats = new IdleFrames.Heartbeats();
        assertTrue(heartbeats.isNeeded(0, 0, 0));
        heartbeats.onStatus(-7, 128, 0);
        assertFalse(heartbeats.isNeeded(-7, 128, 1));
        assertTrue(heartbeats.isNeeded(-7, 256, 1), "the last datagram may be lost");
        assertTrue(heartbeats.isNeeded(-6, 128, 1));
        heartbeats.onStatus(-7, 128, QUIET_NS);
        assertTrue(heartbeats.isNeeded(-7, 128, QUIET_NS + 1), "the receiver must not time out");
    }

    @Test
    void shouldSendASilentPeerOneFrameASecondUntilItAnswers() {
        final long stepNs = IdleFrames.SLOW_INTERVAL_NS / 10;
        final IdleFrames.Heartbeats heartbeats = new IdleFrames.Heartbeats();
        final IdleFrames.Statuses statuses = new IdleFrames.Statuses();
        statuses.onDatagram(0);
        assertEquals(11, LongStream.rangeClosed(0, 10).filter(step -> heartbeats.isNeeded(1, 128, step * stepNs)).count());
        assertEquals(9, LongStream.rangeClosed(11, 100).filter(step -> heartbeats.isNeeded(1, 128, step * stepNs)).count());
        assertEquals(10, LongStream.rangeClosed(0, 100).filter(step -> statuses.tryReport(1, 0, 100, step * stepNs)).count());
        heartbeats.onStatus(1, 0, 100 * stepNs);
        assertTrue(heartbeats.isNeeded(1, 128, 101 * stepNs));
        assertTrue(heartbeats.isNeeded(1, 128, 102 * stepNs));
    }

    @Test
    void shouldOmitOnlyStatusMessagesThatRepeatTheLastUnasked() {
        final IdleFrames.Statuses statuses = new IdleFrames.Statuses();
        assertTrue(statuses.tryReport(1, 0, 100, 0));
        assertTrue(statuses.tryReport(1, 0, 100, 0), "the answer to the setup may be lost");
        statuses.onDatagram(0);
        assertTrue(statuses.tryReport(1, 0, 100, 1), "a heartbeat asks again");
        assertFalse(statuses.tryReport(1, 0, 100, 2));
        assertTrue(statuses.tryReport(1, 128, 100, 3));
        assertTrue(statuses.tryReport(1, 128, 200, 4));
        assertFalse(statuses.tryReport(1, 128, 200, QUIET_NS));
        assertTrue(statuses.tryReport(1, 128, 200, QUIET_NS + 1), "the sender must not time out");
    }
}
