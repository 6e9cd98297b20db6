package io.cairn.engine.rpc.client;

import org.junit.jupiter.api.Test;

import static io.cairn.engine.rpc.client.SendDelay.BATCH_REQUESTS;
import static io.cairn.engine.rpc.client.SendDelay.DELAY_NS;
import static io.cairn.engine.rpc.client.SendDelay.OUTSTANDING_MIN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class SendDelayTest {
    private static final long START_NS = Long.MAX_VALUE - DELAY_NS / 2;
    private static final int REQUESTS = 1_600;

    @Test
    void shouldSendTheLastRequestOfABurstAfterTheDelay() {
        final SendDelay delay = new SendDelay(true);
        delay.onSent(START_NS);
        assertTrue(delay.shouldDelay(OUTSTANDING_MIN, 1, START_NS + DELAY_NS - 1));
        assertFalse(delay.shouldDelay(OUTSTANDING_MIN, 1, START_NS + DELAY_NS));
    }

    @Test
    void shouldBatchASteadyStreamByTimeOrByCount() {
        assertEquals(REQUESTS / 10, sends(new SendDelay(true), OUTSTANDING_MIN, DELAY_NS / 10));
        assertEquals(REQUESTS / BATCH_REQUESTS, sends(new SendDelay(true), OUTSTANDING_MIN, DELAY_NS / 100));
    }

    @Test
    void shouldDelayNothingWhileFewAreOutstandingOrWhenDisabled() {
        assertEquals(REQUESTS, sends(new SendDelay(true), OUTSTANDING_MIN - 1, DELAY_NS / 10));
        assertEquals(REQUESTS, sends(new SendDelay(false), OUTSTANDING_MIN, DELAY_NS / 10));
    }

    private static int sends(final SendDelay delay, final int outstanding, final long intervalNs) {
        delay.onSent(START_NS);
        int sends = 0;
        int waiting = 0;
        for (int request = 1; request <= REQUESTS; request++) {
            final long nowNs = START_NS + request * intervalNs;
            if (!delay.shouldDelay(outstanding, ++waiting, nowNs)) {
                delay.onSent(nowNs);
                waiting = 0;
                sends++;
            }
        }
        return sends;
    }
}
