package io.cairn.engine.pipeline.sequencer;

import io.cairn.telemetry.LatencyHistogram;
import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class CommitTimerTest {
    private final LatencyHistogram histogram = new LatencyHistogram();

    private long nowNs;
    private int clockReads;

    private CommitTimer timer(final long sampleEntries) {
        return new CommitTimer(() -> {
            clockReads++;
            return nowNs;
        }, histogram, sampleEntries);
    }

    private Map<Long, Long> countsByBoundNs() {
        return IntStream.range(0, LatencyHistogram.BUCKETS).filter(bucket -> histogram.count(bucket) > 0).boxed()
            .collect(Collectors.toMap(LatencyHistogram::upperBoundNs, histogram::count));
    }

    @Test
    void shouldTimeEachPendingBatchFromItsOwnAppend() {
        final CommitTimer timer = timer(1);
        timer.onAppended(1, 3, 3);
        nowNs = 1_000;
        timer.onAppended(1, 5, 2);
        timer.onAppended(1, 6, 1);
        nowNs = 5_000;
        timer.onCommitted(1, 5);

        assertEquals(Map.of(5_000L, 3L, 4_000L, 2L), countsByBoundNs());
    }

    @Test
    void shouldReadTheClockOnlyForSamples() {
        final CommitTimer timer = timer(CommitTimer.UNSYNCED_SAMPLE_ENTRIES);
        for (int index = 1; index <= 640; index++) {
            timer.onAppended(1, index, 1);
            nowNs += 2_000;
            timer.onCommitted(1, index);
        }

        assertEquals(20, clockReads);
        assertEquals(Map.of(2_000L, 640L), countsByBoundNs());
    }

    @Test
    void shouldCountEveryEntryOfAStallThatFillsTheQueue() {
        final CommitTimer timer = timer(1);
        final long entries = 3 * CommitTimer.CAPACITY;
        for (int index = 1; index <= entries; index++) {
            timer.onAppended(1, index, 1);
        }
        nowNs = 1_000_000;
        timer.onCommitted(1, entries);

        assertEquals(Map.of(1_000_000L, entries), countsByBoundNs());
    }

    @Test
    void shouldForgetEntriesThatAnotherLeaderMayHaveReplaced() {
        final CommitTimer timer = timer(1);
        timer.onAppended(1, 5, 5);
        timer.onCommitted(2, 5);
        timer.onAppended(3, 20, 4);
        timer.onAppended(5, 10, 1);
        timer.onCommitted(5, 20);

        assertEquals(Map.of(1_000L, 1L), countsByBoundNs());
    }
}
