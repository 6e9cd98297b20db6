package io.cairn.bench.load;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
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

        WarmUp.untilCompiled(List.<WarmUp.Round<RuntimeException>>of(() -> {
            nowNs += roundNs;
            compilerNs += rounds++ < compilingRounds ? roundNs / 2 : roundNs / 100;
        }), TimeUnit.MINUTES.toNanos(2), () -> nowNs, () -> compilerNs);

        assertEquals(expected, rounds);
    }

    @Test
    void shouldRunEachPartOnceWhenTheWarmUpIsShort() {
        final List<String> calls = new ArrayList<>();
        final List<WarmUp.Round<RuntimeException>> parts = List.of(() -> calls.add("put"), () -> calls.add("get"));

        WarmUp.untilCompiled(TimeUnit.MILLISECONDS.toNanos(199), parts);

        assertEquals(List.of("put", "get"), calls);
    }

    @Test
    void shouldNotLetAQuietPartHideOneThatStillCompiles() {
        final WarmUp.Round<RuntimeException> compiling = () -> {
            nowNs += 1_000;
            compilerNs += rounds++ < 2 ? 100 : 0;
        };
        final WarmUp.Round<RuntimeException> quiet = () -> nowNs += 9_000;

        WarmUp.untilCompiled(List.of(compiling, quiet), Long.MAX_VALUE, () -> nowNs, () -> compilerNs);

        assertEquals(3, rounds);
    }
}
