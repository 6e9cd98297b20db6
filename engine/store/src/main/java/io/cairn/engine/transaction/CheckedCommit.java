package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.attempt.CommitCheck;

import java.util.List;
import java.util.function.Function;

/**
 * Writes the batch of an attempt together with the conditions of its {@link CommitCheck}s. Those come last, so the position of a failed condition
 * tells whether the body's own reads still hold. A batch is repeated only after an answer that says that it changed nothing.
 */
final class CheckedCommit {
    private static final int TRIES_MAX = 16;
    /** The checks may be what makes a batch too large, and their preparation then helps. */
    private static final int OVERSIZED_TRIES_MAX = 4;

    private CheckedCommit() {
    }

    /**
     * Returns null if a read or a check is known not to hold, or other writes came between the checks and the batch every time.
     *
     * @param isCommit false to send only the conditions.
     */
    static BatchResult write(final Function<WriteBatch, BatchResult> send, final OptimisticTransaction attempt, final boolean isCommit) {
        if (attempt.checks().isEmpty()) {
            return new AttemptBatch(attempt, List.of(), isCommit, send).send();
        }
        int oversizedTries = 0;
        for (int tries = 0; tries < TRIES_MAX; tries++) {
            try {
                final OptimisticTransaction checking = attempt.runChecks();
                if (checking == null) {
                    return null;
                }
                if (!checking.hasInconsistentReads()) {
                    final AttemptBatch batch = new AttemptBatch(attempt, checking.readSets().toList(), isCommit, send);
                    final BatchResult result = batch.send();
                    if (result == null || result.isApplied() || batch.isOwnRead(result.failedCondition())) {
                        return result;
                    }
                }
            } catch (final KeyValueException ex) {
                if (!AttemptBatch.isOversized(ex) || ++oversizedTries == OVERSIZED_TRIES_MAX) {
                    throw ex;
                }
            }
            attempt.yieldKeys();
            RunningBodies.runOutside(() -> attempt.checks().forEach(CommitCheck::prepareRetry));
        }
        return null;
    }
}
