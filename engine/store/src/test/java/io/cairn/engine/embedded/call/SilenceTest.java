package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class SilenceTest {
    private static final long SECOND_NS = 1_000_000_000;

    private long nowNs;
    private long leaderContacts;
    private final Silence silence = new Silence(() -> nowNs, 30 * SECOND_NS, () -> leaderContacts);

    @Test
    void shouldGiveALeaderThatIsHeardOneTimeoutToAnswer() {
        for (; nowNs < 30 * SECOND_NS; leaderContacts++) {
            assertCloseWaits();
        }
        assertTrue(silence.endsCloseWait());
    }

    @Test
    void shouldKeepACloseWaitingForASlowCluster() {
        for (int answer = 0; answer < 100; answer++) {
            assertCloseWaits();
            silence.onAnswer();
        }
    }

    @Test
    void shouldShareAWaitOnlyAmongClosesThatFollowEachOther() {
        assertCloseWaits();
        assertTrue(silence.endsCloseWait());
        nowNs += SECOND_NS / 2;
        assertTrue(silence.endsCloseWait());
        nowNs += 2 * SECOND_NS;
        assertCloseWaits();
    }

    @Test
    void shouldEndAWaitBehindOthersOnlyIfNobodyIsAnsweredDuringIt() {
        nowNs += 60 * SECOND_NS;
        silence.check(nowNs, SECOND_NS);
        silence.onWaiting();
        nowNs += 30 * SECOND_NS;
        silence.check(SECOND_NS, 0);
        assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> silence.check(SECOND_NS, SECOND_NS)).status());
        assertEquals(ReplyStatus.UNAVAILABLE, assertThrows(KeyValueException.class, () -> silence.check(nowNs, 0)).status());
        silence.onAnswer();
        silence.onWaiting();
        silence.check(nowNs, SECOND_NS);
    }

    private void assertCloseWaits() {
        for (int second = 0; second < 3; second++, nowNs += SECOND_NS) {
            assertFalse(silence.endsCloseWait());
        }
    }
}
