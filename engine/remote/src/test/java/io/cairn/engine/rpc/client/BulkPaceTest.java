package io.cairn.engine.rpc.client;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BulkPaceTest {
    private static final long MS = 1_000_000;

    private final BulkPace pace = new BulkPace();
    private long nowNs;

    private void receive(final int count, final int lengthBytes, final long tookMs) {
        for (int i = 0; i < count; i++) {
            nowNs += tookMs * MS;
            pace.onReply(lengthBytes, tookMs * MS, nowNs);
        }
    }

    @Test
    void shouldWantAConnectionOnlyWhileFullRepliesAreSlow() {
        receive(20, BulkPace.UNIT_BYTES, 2);
        receive(20, 1_000, 500);
        assertFalse(pace.wantsConnection(nowNs));
        receive(3, BulkPace.UNIT_BYTES, 50);
        assertTrue(pace.wantsConnection(nowNs));
        assertFalse(pace.wantsConnection(nowNs + 6_000 * MS));

        pace.onRefused(nowNs);
        receive(190, BulkPace.UNIT_BYTES, 50);
        assertFalse(pace.wantsConnection(nowNs));
        receive(20, BulkPace.UNIT_BYTES, 50);
        assertTrue(pace.wantsConnection(nowNs));
    }

    @Test
    void shouldKeepLessInFlightWhenRepliesQueueUp() {
        receive(20, BulkPace.UNIT_BYTES, 50);
        assertEquals(8, pace.units());
        receive(4, BulkPace.UNIT_BYTES, 900);
        assertEquals(1, pace.units());
    }
}
