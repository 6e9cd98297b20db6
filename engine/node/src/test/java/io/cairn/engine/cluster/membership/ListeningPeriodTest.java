package io.cairn.engine.cluster.membership;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ListeningPeriodTest {
    @ParameterizedTest
    @CsvSource({"10.0.0.1:24000,false,2", "localhost:24000,false,2", ",false,2", "cairn-0.example:24000,false,35", "10.0.0.1:24000,true,12"})
    void shouldOutlastNameCachesAndHandshakes(final String endpoint, final boolean isHandshaking, final int seconds) {
        final ListeningPeriod period = new ListeningPeriod(true, endpoint);
        period.onListened(TimeUnit.SECONDS.toNanos(seconds) - 1);
        assertFalse(period.isOver(isHandshaking));
        period.onListened(1);
        assertTrue(period.isOver(isHandshaking));
    }
}
