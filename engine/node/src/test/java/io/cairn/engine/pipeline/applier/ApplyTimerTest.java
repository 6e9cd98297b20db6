package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.report.PipelineCounts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ApplyTimerTest {
    private static final long PUT_NS = 5_000;
    private static final long PAUSE_NS = 4_000_000;

    private final PipelineCounts counts = new PipelineCounts();
    private long nowNs;
    private long clockReads;
    private final ApplyTimer timer = new ApplyTimer(this::readClock, counts);

    @ParameterizedTest
    @CsvSource({"5000000, 2000", "2000, 5000000", "2000, 50000000"})
    void shouldFollowAChangeOfTheWorkload(final long beforeNs, final long afterNs) {
        apply(30_000, beforeNs);
        apply(PipelineCounts.APPLY_SAMPLE, afterNs);

        assertEquals(1_000 * afterNs, apply(1_000, afterNs));
    }

    @Test
    void shouldCountAPauseOnce() {
        apply(1, 3_000_000_000L);
        apply(1_000, 2_000);

        assertEquals(nowNs, counts.applyTimeNs.get());
    }

    @Test
    void shouldWeighASampleByTheBatchesThatItStandsFor() {
        apply(1 + 2 * PipelineCounts.APPLY_SAMPLE, 1_000);
        timer.beginBatch(200, false);
        nowNs += 1_200;
        timer.endBatch(200);
        timer.addSince(nowNs - 1_500);

        assertEquals(1 + 2 * PipelineCounts.APPLY_SAMPLE, counts.applyTimes.count(0));
        assertEquals(1, counts.applyTimes.count(1));
        assertEquals(1, counts.applyTimes.count(2));
    }

    @Test
    void shouldCountAPauseInASampleOnce() {
        apply(PipelineCounts.APPLY_SAMPLE, PUT_NS);
        apply(1, PAUSE_NS);
        apply(1_000, PUT_NS);

        assertEquals(nowNs, counts.applyTimeNs.get());
    }

    @Test
    void shouldCountRareSlowCommandsExactlyOnceOneWasSeen() {
        for (int round = 0; round < 100; round++) {
            apply(1, PAUSE_NS);
            apply(999, PUT_NS);
        }

        assertEquals(nowNs, counts.applyTimeNs.get());
    }

    @Test
    void shouldSampleAgainAfterAPause() {
        apply(1, PAUSE_NS);
        apply(20_000, PUT_NS);
        clockReads = 0;
        apply(6_400, PUT_NS);

        assertTrue(clockReads <= 200, clockReads + " reads of the clock");
        assertEquals(nowNs, counts.applyTimeNs.get());
    }

    @Test
    void shouldCountEverySlowEntryWhenTheSamplesMissThemAll() {
        for (int round = 0; round < 100; round++) {
            apply(PipelineCounts.APPLY_SAMPLE - 2, PUT_NS);
            timer.beginBatch(2, false);
            entry(false, PUT_NS);
            entry(true, PAUSE_NS);
            timer.endBatch(2);
            apply(1, PUT_NS);
        }

        assertEquals(nowNs, counts.applyTimeNs.get());
    }

    @Test
    void shouldEndABatchWhenItsSlowEntriesHaveUsedUpItsTime() {
        timer.beginBatch(256, false);

        assertFalse(entry(true, ApplyTimer.BATCH_NS - 1));
        assertTrue(entry(true, 1));
    }

    @Test
    void shouldCountLongBatchesAsWorkOnlyWhenTheyFollowEachOtherClosely() {
        final long secondNs = 1_000_000_000;
        apply(3, secondNs);
        nowNs += 10 * secondNs;
        apply(1, secondNs);

        assertEquals(2 * secondNs, counts.applyPauseNs.get());
        assertEquals(2 * secondNs, timer.workNs(0));
    }

    private boolean entry(final boolean mayBeSlow, final long durationNs) {
        timer.beginEntry(mayBeSlow);
        nowNs += durationNs;
        return timer.endEntry();
    }

    private long readClock() {
        clockReads++;
        return nowNs;
    }

    /** Returns the time that was counted for these batches of one entry. */
    private long apply(final int batches, final long durationNs) {
        final long beforeNs = counts.applyTimeNs.get();
        for (int i = 0; i < batches; i++) {
            timer.beginBatch(1, false);
            entry(false, durationNs);
            timer.endBatch(1);
        }
        return counts.applyTimeNs.get() - beforeNs;
    }
}
