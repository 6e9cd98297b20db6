package io.cairn.engine.raft;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

final class RunningTimeTest {
    private static long[] timesAt(final long... monotonicNs) {
        return LongStream.of(monotonicNs).map(new RunningTime(100, 0)::advance).toArray();
    }

    @Test
    void shouldCountOnlyTheStartOfEachPause() {
        assertArrayEquals(new long[] {100, 200, 300, 301, 401}, timesAt(100, 900, 1_700, 1_701, 9_000));
    }

    @Test
    void shouldKeepTheRateOfAnOwnerThatIsAlwaysRunRarely() {
        assertArrayEquals(new long[] {100, 200, 450, 700, 950}, timesAt(250, 500, 750, 1_000, 1_250));
    }
}
