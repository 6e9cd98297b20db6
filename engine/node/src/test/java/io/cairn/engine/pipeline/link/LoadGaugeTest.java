package io.cairn.engine.pipeline.link;

import io.cairn.engine.config.IdleKind;
import io.cairn.engine.pipeline.signal.LoadGauge;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.pipeline.signal.WakeupIdleStrategy;
import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A Sequencer's waits in virtual time. A park returns at once. */
class LoadGaugeTest {
    private static final long US = 1_000;
    private static final long MS = 1_000_000;

    private final LoadGauge gauge = new LoadGauge();
    private final PipelinePositions positions = new PipelinePositions(0, 0);
    private final WakeupIdleStrategy strategy = new WakeupIdleStrategy(new Wakeup(true), IdleKind.BACKOFF, () -> 0).parkingOnLightLoad(gauge);
    private GaugingIdleStrategy sequencer = new GaugingIdleStrategy(strategy, gauge, positions, () -> this.nowNs, false);
    private long nowNs;

    /** @return true if the thread polled, false if it parked at once. */
    private boolean waitFor(final long durationNs) {
        sequencer.idle(0);
        nowNs += durationNs;
        sequencer.idle(0);
        final boolean hasPolled = !strategy.hasParked();
        nowNs += 2 * US;
        sequencer.idle(1);
        return hasPolled;
    }

    private boolean put(final long gapNs, final long fsyncNs) {
        final boolean hasPolled = waitFor(gapNs);
        positions.appended.set(positions.appended.get() + 1);
        waitFor(fsyncNs);
        positions.committed.set(positions.appended.get());
        return hasPolled;
    }

    @Test
    void shouldParkAtOnceUnderALightLoad() {
        final SplittableRandom random = new SplittableRandom(1);
        int polledCount = 0;
        for (int i = 0; i < 10_000; i++) {
            polledCount += put((long)(-Math.log(1 - random.nextDouble()) * 350 * US), 150 * US) ? 1 : 0;
        }
        assertTrue(polledCount < 300, "polled for " + polledCount + " of 10,000 puts at 2,000 a second");
    }

    @Test
    void shouldNeverPollAgainWhileCommandsAreRare() {
        for (int i = 0; i < 1_000; i++) {
            assertEquals(i < 3, waitFor(10 * MS), "wait " + i);
        }
    }

    @Test
    void shouldKeepPollingForOneCallerInAClosedLoopThroughAPause() {
        for (int i = 0; i < 1_000; i++) {
            assertTrue(put(i == 500 ? 200 * MS : 5 * US, 300 * US), "put " + i);
        }
    }

    @Test
    void shouldPollAgainWhenOnlySlowWakeUpsMadeTheWaitsLong() {
        for (int i = 0; i < 10; i++) {
            waitFor(10 * MS);
        }
        assertTrue(gauge.isLight());
        final long endNs = nowNs + 110 * MS;
        while (nowNs < endNs) {
            waitFor(gauge.isLight() ? 120 * US : 2 * US);
        }
        assertFalse(gauge.isLight());
    }

    @Test
    void shouldNotCountTheDutyCycleAsAWait() {
        for (int i = 0; i < 100; i++) {
            sequencer.idle(0);
            nowNs += 10 * MS;
            sequencer.idle(1);
        }
        assertFalse(gauge.isLight());
    }

    @Test
    void shouldCountOnlyTheParksOfAMember() {
        sequencer = new GaugingIdleStrategy(strategy, gauge, positions, () -> nowNs, true);
        for (int i = 0; i < 100; i++) {
            assertTrue(waitFor(MS));
        }
        for (int i = 0; i < 10; i++) {
            strategy.skipToPark();
            waitFor(MS);
        }
        assertFalse(waitFor(MS));
    }
}
