package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.report.PipelineCounts;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ApplyTimerTest {
    private static final long PUT_NS = 5_000;
    private static final long PAUSE_NS = 4_000_000;

    private final PipelineCounts counts = new PipelineCounts();
    private long nowNs;
    private long clockReads;
    private final ApplyTimer timer = new ApplyTimer(this::readClock, counts);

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

    private long readClock() {
        clockReads++;
        return nowNs;
    }

    private void apply(final int batches, final long durationNs) {
        for (int i = 0; i < batches; i++) {
            timer.beginBatch(1);
            nowNs += durationNs;
            timer.endBatch(1);
        }
    }
}
