package io.cairn.engine.embedded;

import io.cairn.engine.embedded.call.RemoteCount;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A member of 0.5.0 replies to the query of a remote count with {@code MALFORMED} and no body. */
final class RefusedCountTest {
    @Test
    void shouldFallBackToAPinnedCountWithoutTrustingTheIndexOfTheRefusal() {
        final RemoteCount count = new RemoteCount(0);

        assertTrue(count.acceptsStatus(ApplyStatus.MALFORMED));
        assertEquals(new StoreCalls.FirstReply<Long>(RemoteCount.NO_READ_INDEX, null), count.decode(ApplyStatus.MALFORMED, 7, null));
        assertFalse(count.acceptsStatus(ApplyStatus.BATCH_TOO_LARGE));
    }
}
