package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.attempt.CommitCheck;
import io.cairn.fsm.ApplyStatus;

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
     * Returns null if a check does not hold, or other writes came between the checks and the batch every time.
     *
     * @param plain the batch without the checks.
     * @param checked makes the same batch with the conditions of an attempt that has run the checks.
     */
    static BatchResult write(
        final Function<WriteBatch, BatchResult> send,
        final OptimisticTransaction attempt,
        final WriteBatch plain,
        final Function<OptimisticTransaction, WriteBatch> checked) {
        if (attempt.checks().isEmpty()) {
            return send.apply(plain);
        }
        int oversizedTries = 0;
        for (int tries = 0; tries < TRIES_MAX; tries++) {
            try {
                final OptimisticTransaction checking = attempt.runChecks();
                if (checking == null) {
                    return null;
                }
                if (!checking.hasInconsistentReads()) {
                    final BatchResult result = send.apply(checked.apply(checking));
                    if (result.isApplied() || result.failedCondition() < plain.conditions()) {
                        return result;
                    }
                }
            } catch (final KeyValueException ex) {
                final boolean isOversized = ex.status() == ApplyStatus.BATCH_TOO_LARGE || ex.status() == ReplyStatus.TOO_LARGE;
                if (!isOversized || ++oversizedTries == OVERSIZED_TRIES_MAX) {
                    throw ex;
                }
            }
            attempt.yieldKeys();
            RunningBodies.runOutside(() -> attempt.checks().forEach(CommitCheck::prepareRetry));
        }
        return null;
    }
}
