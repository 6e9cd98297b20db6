package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.CloseReason;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

final class RefusedTargetsTest {
    private static final RefusedTargets.Target TARGET = new RefusedTargets.Target("member", false);
    private static final RefusedTargets.Refusal FULL = new RefusedTargets.Refusal(CloseReason.FULL, "full");

    private final RefusedTargets refusals = new RefusedTargets(null);

    private long attemptsOfAHundred(final long nowMs) {
        return IntStream.range(0, 100).filter(i -> refusals.beginAttempt(TARGET, TimeUnit.MILLISECONDS.toNanos(nowMs)) == null).count();
    }

    @Test
    void shouldAllowOneAttemptAfterEachPauseUntilOneIsNotRefused() {
        refusals.onRefused(TARGET, FULL, 0);
        assertEquals(0, attemptsOfAHundred(499));
        assertNull(refusals.beginAttempt(new RefusedTargets.Target("member", true), 0));
        assertEquals(1, attemptsOfAHundred(500));

        refusals.onRefused(TARGET, FULL, TimeUnit.MILLISECONDS.toNanos(600));
        assertEquals(0, attemptsOfAHundred(1_599));
        assertEquals(1, attemptsOfAHundred(1_600));

        refusals.onNotRefused(TARGET);
        assertEquals(100, attemptsOfAHundred(1_600));
    }
}
