package io.cairn.engine.node.events;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.event.Level;

import java.util.List;
import java.util.concurrent.CountDownLatch;

import static io.cairn.engine.fixture.Members.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Loggers of all kinds: none of them holds up who tells. */
@Timeout(60)
final class EventLogTest {
    private static final int QUEUE_MAX = 1024;

    @BeforeEach
    @AfterEach
    void clear() {
        CollectedEvents.clear();
    }

    private static void tell(final EventLog log, final String text) {
        log.emit(EventTopic.NODE, Level.INFO, text);
    }

    @Test
    void shouldSayWhatComesBehindALoggerThatThrew() {
        CollectedEvents.listener(line -> {
            if (line.text().contains("poison")) {
                throw new IllegalStateException("no such appender");
            }
        });
        try (EventLog log = EventLog.open(EventLog.NO_MEMBER)) {
            tell(log, "one");
            tell(log, "poison");
            tell(log, "two\nlines");
        }
        assertEquals(List.of("INFO node one", "INFO node two lines"), CollectedEvents.lines(""));
    }

    @Test
    @Tag("full")
    void shouldSayHowMuchALoggerWasTooSlowFor() throws InterruptedException {
        final CountDownLatch isBlocked = new CountDownLatch(1);
        final CountDownLatch mayGoOn = new CountDownLatch(1);
        CollectedEvents.listener(line -> {
            isBlocked.countDown();
            awaitUninterrupted(mayGoOn);
        });
        final EventLog log = EventLog.open(4);
        tell(log, "first");
        isBlocked.await();
        for (int i = 0; i < QUEUE_MAX + 7; i++) {
            tell(log, "event " + i);
        }
        // Comes back although nothing can be said now.
        log.close();
        assertEquals(List.of(), CollectedEvents.lines(""));
        mayGoOn.countDown();
        await(() -> CollectedEvents.lines("member 4: event").size() == QUEUE_MAX);
        assertEquals(
            List.of("INFO node member 4: first", "WARN warning member 4: 7 events were dropped: the logger was too slow"),
            CollectedEvents.lines("").subList(0, 2));
    }

    private static void awaitUninterrupted(final CountDownLatch latch) {
        try {
            latch.await();
        } catch (final InterruptedException ex) {
            throw new IllegalStateException(ex);
        }
    }
}
