package io.cairn.bench.load;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class WarmUpTest {
    private long nowNs;
    private long compilerNs;
    private int rounds;

    @ParameterizedTest
    @CsvSource({"1000, 0, 1", "1000, 3, 4", "1000, 99, 10", "50000, 99, 3"})
    void shouldRepeatUntilARoundCompilesLittleOrABoundIsReached(final int roundMs, final int compilingRounds, final int expected) {
        final long roundNs = TimeUnit.MILLISECONDS.toNanos(roundMs);

        WarmUp.untilCompiled(() -> {
            nowNs += roundNs;
            compilerNs += rounds++ < compilingRounds ? roundNs / 2 : roundNs / 100;
        }, () -> nowNs, () -> compilerNs);

        assertEquals(expected, rounds);
    }
}
