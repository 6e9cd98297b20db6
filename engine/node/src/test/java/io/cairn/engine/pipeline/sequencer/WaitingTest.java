package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class WaitingTest {
    private final PipelinePositions positions = new PipelinePositions(10, 10);
    private long nowNs;
    private long term = 1;
    private final Waiting waiting = new Waiting(positions, () -> nowNs, () -> term);
    private final CommandNeeds needs = new CommandNeeds(null, null);

    private void pollAfter(final long delayMs) {
        nowNs += TimeUnit.MILLISECONDS.toNanos(delayMs);
        waiting.poll();
    }

    @Test
    void shouldStopBlockingOthersOnceTheEntryIsNoLongerOffered() {
        waiting.await(needs, Verdict.AWAIT_SPACE);
        for (int i = 0; i < 99; i++) {
            pollAfter(1);
        }
        assertTrue(waiting.blocksOthers());
        pollAfter(1);
        assertFalse(waiting.blocksOthers());
        assertEquals(0, positions.stalls.totalNs(), "nobody waited");
    }

    @Test
    void shouldKeepTheWaitThroughAPauseOfTheSequencer() {
        waiting.await(needs, Verdict.AWAIT_SPACE);
        pollAfter(5_000);
        assertTrue(waiting.blocksOthers());
    }

    @Test
    void shouldReachTheTimeLimitBesideASessionThatWaitsForPages() {
        final CommandNeeds session = new CommandNeeds(null, null);
        session.id = 7;
        for (int second = 0; second < 30; second++) {
            assertTrue(waiting.await(needs, Verdict.AWAIT_SPACE));
            waiting.await(session, Verdict.AWAIT_FREE_PAGES);
            pollAfter(1_000);
        }
        assertFalse(waiting.await(needs, Verdict.AWAIT_SPACE));
    }

    @Test
    void shouldAddUpEachOfTwoWaitsForPagesThatAlternate() {
        for (int round = 0; round < 10; round++) {
            assertTrue(waiting.await(needs, Verdict.AWAIT_EARLIER_ENTRIES));
            pollAfter(2_000);
            assertTrue(waiting.await(needs, Verdict.AWAIT_FREE_PAGES));
            pollAfter(100);
        }
        assertTrue(waiting.await(needs, Verdict.AWAIT_EARLIER_ENTRIES));
        assertFalse(waiting.await(needs, Verdict.AWAIT_FREE_PAGES));

        waiting.end(needs.id);
        assertTrue(waiting.await(needs, Verdict.AWAIT_EARLIER_ENTRIES));
        assertTrue(waiting.await(needs, Verdict.AWAIT_FREE_PAGES), "a command after a delete gets its whole time");
    }

    @Test
    void shouldGiveTheBlockedCommandsAMomentToBeLogged() {
        assertFalse(waiting.hasBlockedLately());
        waiting.await(needs, Verdict.AWAIT_SPACE);
        waiting.end(needs.id);
        pollAfter(99);
        assertTrue(waiting.hasBlockedLately());
        pollAfter(1);
        assertFalse(waiting.hasBlockedLately());
    }

    /** Renewals may wait behind that write for seconds, and no tick expires a lease while a write has blocked lately. */
    @Test
    void shouldBlockOthersWhileAWriteWaitsForASnapshot() {
        waiting.await(needs, Verdict.AWAIT_SNAPSHOT);

        assertTrue(waiting.hasBlockedLately());
    }

    @Test
    void shouldEndTheWaitWithItsTerm() {
        waiting.await(needs, Verdict.AWAIT_FOOTPRINT);
        term = 3;
        assertFalse(waiting.blocksOthers());
    }
}
