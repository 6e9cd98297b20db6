package io.cairn.engine.pipeline.local;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

final class BlockedCallersTest {
    private final BlockedCallers callers = new BlockedCallers();

    @Test
    void shouldNeverDeferOneOrTwoCallers() {
        for (int count = 1; count <= 2; count++) {
            callers.enter();
            assertFalse(callers.tryDefer(1));
        }
    }

    @Test
    void shouldLeaveTheGroupToTheLastTwoWithoutWakingTheEngine() {
        enter(16);
        for (int sent = 0; sent < 16; sent++) {
            assertFalse(callers.leave(sent));
            callers.enter();
            assertEquals(sent < 14, callers.tryDefer(sent + 1));
        }
    }

    @Test
    void shouldLeaveNoCommandUnattendedWhicheverCallersSendAnother() {
        final int answered = 8;
        for (int senders = 0; senders < 1 << answered; senders++) {
            enter(answered - callers.count());
            int inFlight = 0;
            boolean isUnattended = false;
            for (int caller = 0; caller < answered; caller++) {
                isUnattended &= !callers.leave(inFlight);
                if ((senders >> caller & 1) != 0) {
                    callers.enter();
                    isUnattended = callers.tryDefer(++inFlight);
                }
            }
            assertFalse(isUnattended, Integer.toBinaryString(senders));
            assertEquals(inFlight, callers.count());
        }
    }

    private void enter(final int count) {
        for (int i = 0; i < count; i++) {
            callers.enter();
        }
    }
}
