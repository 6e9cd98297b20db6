package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.client.WatchRefusals.Cause;
import io.cairn.engine.rpc.client.WatchRefusals.Refusal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

final class WatchRefusalsTest {
    private static final List<String> TARGETS = List.of("a", "b", "c");
    private static final long TIMEOUT_NS = 100;

    private final WatchRefusals refusals = new WatchRefusals();

    private Cause add(final String target, final Cause cause, final long nowNs) {
        final Refusal last = refusals.add(target, new Refusal(cause, ""), TARGETS, TIMEOUT_NS, nowNs);
        return last == null ? null : last.cause();
    }

    private Cause round(final long nowNs, final Cause a, final Cause b, final Cause c) {
        add("a", a, nowNs);
        add("b", b, nowNs);
        return add("c", c, nowNs);
    }

    @ParameterizedTest
    @CsvSource({
        "DOWN, DOWN, BUSY, , ",
        "REJECTED, DOWN, BUSY, , ",
        "REJECTED, DOWN, DOWN, , REJECTED",
        "REJECTED, REJECTED, REJECTED, , REJECTED",
        "REJECTED, LAGGING, DOWN, , LAGGING",
        "REFUSED, DOWN, BUSY, , REFUSED",
        "REFUSED, DOWN, DOWN, REFUSED, REFUSED",
        "COMPACTED, REJECTED, BUSY, COMPACTED, COMPACTED"
    })
    void shouldEndAWatchOnlyWhenNoMemberWillServeIt(final Cause a, final Cause b, final Cause c, final Cause atOnce, final Cause afterTimeout) {
        assertEquals(atOnce, round(0, a, b, c));
        assertEquals(afterTimeout, round(TIMEOUT_NS + 1, a, b, c));
    }

    @Test
    void shouldNotCountTheTimeInWhichAMemberAdmittedTheClient() {
        assertNull(round(0, Cause.REJECTED, Cause.DOWN, Cause.DOWN));
        assertNull(add("c", Cause.BUSY, 1));
        assertNull(round(10 * TIMEOUT_NS, Cause.REJECTED, Cause.DOWN, Cause.DOWN));
    }

    @Test
    void shouldTryEveryMemberAgainWhenOneRefusesAfterAnOutage() {
        assertNull(round(0, Cause.DOWN, Cause.DOWN, Cause.DOWN));
        assertNull(add("a", Cause.COMPACTED, 0));
        assertNull(add("b", Cause.COMPACTED, 0));
        assertEquals(Cause.COMPACTED, add("c", Cause.DOWN, 0));
    }
}
