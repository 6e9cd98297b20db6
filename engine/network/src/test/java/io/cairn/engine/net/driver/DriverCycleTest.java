package io.cairn.engine.net.driver;

import org.agrona.concurrent.Agent;
import org.agrona.concurrent.CachedNanoClock;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class DriverCycleTest {
    private static final int SHORT_BYTES = 128;

    private final Part sender = new Part();
    private final Part receiver = new Part();
    private final Part conductor = new Part();
    private final CachedNanoClock clock = new CachedNanoClock();
    private final DriverCycle cycle = new DriverCycle(sender, receiver, conductor, clock);

    /** Stands for one of Aeron's agents. */
    private static final class Part implements Agent {
        private int work;
        private int runs;

        @Override
        public int doWork() {
            runs++;
            return work;
        }

        @Override
        public String roleName() {
            return "part";
        }
    }

    @Test
    void shouldHandOverAShortMessageAtOnceAndConductBeforeTheOwnerMaySleep() throws Exception {
        receiver.work = SHORT_BYTES;
        assertEquals(SHORT_BYTES, cycle.doWork());
        assertEquals(0, conductor.runs);
        assertFalse(cycle.hasMore());

        receiver.work = 0;
        assertEquals(0, cycle.doWork());
        assertEquals(1, conductor.runs);
    }

    @Test
    void shouldAskForAnotherCycleAfterCommandsButNotAfterCatchingUp() throws Exception {
        conductor.work = 1;
        receiver.work = SHORT_BYTES;
        cycle.doWork();
        receiver.work = 0;

        assertEquals(1, cycle.doWork());
        assertFalse(cycle.hasMore(), "the conductor only caught up with the message");
        assertEquals(1, cycle.doWork());
        assertTrue(cycle.hasMore(), "a command can have left something to send");
    }

    @Test
    void shouldConductUnderSteadyShortMessages() throws Exception {
        receiver.work = SHORT_BYTES;
        for (int i = 0; i < 3 * DriverCycle.FULL_BYTES / SHORT_BYTES; i++) {
            cycle.doWork();
        }

        assertEquals(3, conductor.runs);
    }

    @Test
    void shouldConductInEveryCycleOfAnOwnerThatPollsSeldom() throws Exception {
        receiver.work = SHORT_BYTES;
        for (int i = 1; i <= 3; i++) {
            clock.advance(DriverCycle.DEFERRAL_MAX_NS);
            cycle.doWork();
            assertEquals(i, conductor.runs);
            assertTrue(cycle.hasMore());
        }
    }

    @Test
    void shouldSendABoundedBurstOfFullDatagrams() throws Exception {
        sender.work = DriverCycle.FULL_BYTES;

        assertEquals(DriverCycle.DATAGRAMS_MAX * DriverCycle.FULL_BYTES, cycle.doWork());
        assertEquals(1, receiver.runs);
        assertEquals(1, conductor.runs);
        assertTrue(cycle.hasMore());
    }

    @Test
    void shouldRunADriverWholeIfItsPartsCannotBeFound() throws Exception {
        conductor.work = SHORT_BYTES;
        final DriverCycle whole = DriverCycle.of(conductor, clock);

        assertEquals(SHORT_BYTES, whole.doWork());
        assertTrue(whole.hasMore());
    }
}
