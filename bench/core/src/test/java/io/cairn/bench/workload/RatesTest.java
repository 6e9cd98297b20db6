package io.cairn.bench.workload;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RatesTest {
    private static Workload at(final String rates) {
        return Workload.ofPuts().withSetting("rate", rates);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "30,000|30000/s", "1,500/s|1500/s", "100,200|100200/s", "1,000,000 ops/s|1000000/s", "30_000|30000/s", "5k,5000|5000/s",
        "20k,5K,10k,5k|5000/s, 10000/s, 20000/s", "5k , 10k|5000/s, 10000/s", "5k;10k|5000/s, 10000/s", "5000/s,10000/s|5000/s, 10000/s",
        "max,5k|5000/s, max", "1,500, 30,000|1500/s, 30000/s", "100, 200|100/s, 200/s", "500,1k|500/s, 1000/s", "500,1000|500/s, 1000/s",
        "1000,500|500/s, 1000/s", "1.5k,2.5k|1500/s, 2500/s"
    })
    void shouldReadRatesAsTheyAreTypedAndPrinted(final String typed, final String printed) {
        assertEquals(printed, at(typed).settings().get("rate"));
        assertEquals(printed, at(printed).settings().get("rate"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"1,5k", "5,10,20k", "1,500,3k", "5k,10,000", "5k,100,200", "30, 000", "1000,000", "1,00,000", "100,200,500", "1,500k"})
    void shouldRefuseACommaThatMayBelongToANumber(final String typed) {
        assertTrue(assertThrows(IllegalArgumentException.class, () -> at(typed)).getMessage().contains("write several rates like"));
    }

    @Test
    void shouldNotChooseOneOfSeveralRatesForACommandThatNeedsOne() {
        assertEquals(List.of(1_000L, 2_000L, 0L), at("max,2k,1k").atEachRate().stream().map(Workload::rate).toList());
        assertEquals("puts has several rates: choose one with --rate", assertThrows(IllegalArgumentException.class, at("1k,2k")::rate).getMessage());
    }
}
