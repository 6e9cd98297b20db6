package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RequestStreamTest {
    /** How often Aeron offers a setup frame or a heartbeat. */
    private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final RequestStream stream = new RequestStream();

    private static long count(final int fromTick, final int toTick, final LongPredicate isSent) {
        return LongStream.range(fromTick, toTick).map(tick -> tick * TICK_NS).filter(isSent).count();
    }

    @Test
    void shouldRepeatASetupQuicklyAtFirstAndThenTwiceASecond() {
        assertEquals(5, count(0, 5, stream::trySetup));
        count(5, 30, stream::trySetup);
        assertEquals(20, count(30, 130, stream::trySetup));

        stream.onTicket(130 * TICK_NS);
        assertTrue(stream.trySetup(130 * TICK_NS));
        stream.abandon();
        assertEquals(0, count(131, 200, stream::trySetup));
    }

    @Test
    void shouldCountTheAnswersToABacklogOfProbesAsOne() {
        assertEquals(0, count(0, 100, stream::tryProbe));
        stream.probe(true);
        assertEquals(20, count(100, 200, stream::tryProbe));
        for (int i = 0; i < 20; i++) {
            stream.onAnswer();
        }
        assertEquals(1, stream.answerCount());
    }
}
