package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.transaction.CommitChains.Commit;
import io.cairn.engine.transaction.KeyQueues.Key;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static io.cairn.engine.embedded.StoreGroups.SCHEDULER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
final class CommitChainsTest {
    private static final Key KEY = new Key(0, new byte[] {1}, null);
    private static final BatchResult APPLIED = new BatchResult(true, 1, -1);

    private final CommitChains chains = new CommitChains(SCHEDULER, 1_000_000);
    private boolean hasPassedTurn;

    private Commit send(final Commit... sources) {
        final Commit commit = chains.newCommit(List.of(KEY), Map.of());
        hasPassedTurn = chains.add(commit, List.of(sources), true);
        return commit;
    }

    @Test
    void shouldDoubtExactlyTheBatchesThatDependOnAFailedOne() {
        final Commit first = send();
        final Commit third = send(send(first));
        final Commit blind = send();
        chains.onAnswer(first, null);
        assertTrue(third.isDoubtful());
        assertTrue(send(third).isDoubtful());
        assertFalse(blind.isDoubtful());
    }

    @Test
    void shouldStartSlowlyAfterAFailure() {
        chains.onAnswer(send(), null);
        assertTrue(hasPassedTurn);
        chains.onAnswer(send(), APPLIED);
        assertFalse(hasPassedTurn);
        send();
        assertTrue(hasPassedTurn);
        send();
        assertFalse(hasPassedTurn);
    }

    @Test
    void shouldKnowThatAReadIsOutdatedAfterTheBatchIsAnswered() {
        final Commit commit = send();
        final long before = chains.clock();
        chains.onAnswer(commit, APPLIED);
        assertNull(chains.last(KEY));
        assertTrue(chains.hasChangedSince(KEY, before));
        assertFalse(chains.hasChangedSince(KEY, chains.clock()));
    }

    @Test
    void shouldStopWaitingForABatchWithoutAnAnswer() {
        final Commit commit = send();
        chains.awaitAnswers(List.of(KEY));
        assertSame(commit, chains.last(KEY));
    }

    @Test
    void shouldForgetAllWhenTheContentionHasEnded() {
        send();
        for (int i = 0; i < 256; i++) {
            assertTrue(chains.isActive());
            chains.add(chains.newCommit(List.of(KEY), Map.of()), List.of(), false);
        }
        assertFalse(chains.isActive());
        assertNull(chains.last(KEY));
    }

    @Test
    void shouldPauseOnlyForSomeTimeAfterAGapInTheIndexes() {
        final long roundNs = 9_000_000;
        final CommitChainPace pace = new CommitChainPace();
        final List<Integer> pausedAfter = new ArrayList<>();
        for (int round = 1; round <= 100; round++) {
            pace.onAnswer(round < 20 ? round : round + 1, (round - 1) * roundNs, round * roundNs, true);
            final long pauseNs = pace.takePauseNs();
            if (pauseNs > 0) {
                assertEquals(8 * roundNs / 3, pauseNs);
                pausedAfter.add(round);
            }
        }
        assertEquals(List.of(24, 32, 40, 48), pausedAfter);
    }
}
