package io.cairn.engine.pipeline.snapshotter;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class CopyForecastTest {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final int PAGE_SIZE = 4096;
    private static final long GIB = 1 << 30;

    private final CopyForecast forecast = new CopyForecast();

    @Test
    void shouldFollowTheLoadUpToHalfOfTheDirtyPages() {
        assertEquals(50_000L * PAGE_SIZE, forecast.update(SECOND_NS, 100_000, 0, GIB, PAGE_SIZE));
        assertEquals(GIB / 8, forecast.update(2 * SECOND_NS, 200_000, 0, GIB / 4, PAGE_SIZE));
        assertEquals(0, forecast.update(3 * SECOND_NS, 201_000, 0, GIB, PAGE_SIZE));
    }

    @Test
    void shouldCountBatchesByTheirBytes() {
        assertEquals(GIB / 4, forecast.update(SECOND_NS, 100, GIB / 16, GIB, PAGE_SIZE));
    }

    @Test
    void shouldWantNothingAfterTheStateWentBack() {
        forecast.update(SECOND_NS, 100_000, GIB, GIB, PAGE_SIZE);
        assertEquals(0, forecast.update(2 * SECOND_NS, 10, GIB, GIB, PAGE_SIZE));
    }
}
