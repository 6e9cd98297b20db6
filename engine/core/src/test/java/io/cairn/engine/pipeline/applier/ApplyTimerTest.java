package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.report.PipelineCounts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class ApplyTimerTest {
    private final PipelineCounts counts = new PipelineCounts();
    private long nowNs;
    private final ApplyTimer timer = new ApplyTimer(() -> nowNs, counts);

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
        timer.beginBatch(200);
        nowNs += 1_200;
        timer.endBatch(200);
        timer.add(1_500);

        assertEquals(1 + 2 * PipelineCounts.APPLY_SAMPLE, counts.applyTimes.count(0));
        assertEquals(1, counts.applyTimes.count(1));
        assertEquals(1, counts.applyTimes.count(2));
    }

    /** @return the time that was counted for these batches of one entry. */
    private long apply(final int batches, final long eachNs) {
        final long beforeNs = counts.applyTimeNs.get();
        for (int i = 0; i < batches; i++) {
            timer.beginBatch(1);
            nowNs += eachNs;
            timer.endBatch(1);
        }
        return counts.applyTimeNs.get() - beforeNs;
    }
}
