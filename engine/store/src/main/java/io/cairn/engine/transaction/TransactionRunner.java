package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.transaction.port.Pin;
import io.cairn.engine.transaction.port.Store;
import io.cairn.fsm.ApplyStatus;
import org.agrona.CloseHelper;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs the attempts of one transaction on the caller's thread.
 * <ul>
 * <li>An attempt with writes commits only while it holds its keys in the {@link KeyQueues}. If another transaction holds them, the attempt logs
 * nothing, waits for the keys and runs again. The body itself never waits for another's body.</li>
 * <li>A speculative attempt that has waited may use {@link Guesses}. Unless its batch checks them, they are confirmed before its outcome is
 * used.</li>
 * <li>The outcome of an attempt that is read-only or throws stands if it passes the {@link ReadValidation}. Otherwise the next attempt reads a pinned
 * version or, if none can be pinned, queues for its keys.</li>
 * </ul>
 */
final class TransactionRunner {
    private static final int ATTEMPTS_MAX = 64;
    private static final int VERSIONS_LOST_MAX = 2;
    private static final long BACKOFF_FIRST_NS = TimeUnit.MICROSECONDS.toNanos(50);
    private static final int BACKOFF_DOUBLINGS_MAX = 11;

    private final TransactionGroup shared;
    private final Store store;
    private final KeyQueues.Locker locker;
    private final TransactionTurn turn;
    private final boolean isSpeculative;
    private int conflicts;
    private int versionsLost;
    private boolean canPin = true;
    /** True once a duplicate has escaped the body. Later attempts check unique indexes at their end, so that rows can swap their keys. */
    private boolean defersDuplicates;
    /** The latest attempt, or null before the first. */
    private OptimisticTransaction last;

    private enum NextStep { LIVE, PINNED, DONE }

    private TransactionRunner(final TransactionGroup shared, final Store store, final KeyQueues.Locker locker, final boolean isSpeculative) {
        this.shared = shared;
        this.store = store;
        this.locker = locker;
        this.isSpeculative = isSpeculative;
        turn = new TransactionTurn(store, shared.chains, locker, isSpeculative);
    }

    static <T> T run(final TransactionGroup shared, final Store store, final Function<Transaction, T> body, final boolean isSpeculative) {
        Objects.requireNonNull(body, "body");
        RunningBodies.checkNotNested(store);
        try (KeyQueues.Locker locker = shared.queues.newLocker()) {
            locker.endWaitsWith(store.outageCheck());
            final TransactionRunner runner = new TransactionRunner(shared, store, locker, isSpeculative);
            try {
                return runner.run(body);
            } finally {
                runner.releaseMemory();
            }
        }
    }

    private void releaseMemory() {
        if (last != null) {
            last.releaseMemory();
        }
    }

    private <T> T run(final Function<Transaction, T> body) {
        NextStep next = NextStep.LIVE;
        for (int count = 0; count < ATTEMPTS_MAX; count++) {
            releaseMemory();
            final boolean guesses = turn.prepare(next == NextStep.LIVE);
            final Pin pinned = next == NextStep.PINNED ? pin() : null;
            final ReadSource source = pinned == null ? turn.newLiveSource(guesses) : new VersionReads(pinned);
            final OptimisticTransaction attempt = new OptimisticTransaction(shared, store, source, locker, defersDuplicates);
            last = attempt;
            final T result;
            try {
                result = runBody(attempt, body, pinned);
            } catch (final Throwable thrown) {
                if (!isOutage(thrown) && !source.confirm()) {
                    continue;
                }
                if (attempt.mayResolve(thrown)) {
                    defersDuplicates = true;
                    continue;
                }
                if (!hasLostVersion(attempt) && !mayStemFromInconsistentReads(attempt, thrown)) {
                    throw thrown;
                }
                next = NextStep.PINNED;
                continue;
            }
            if (attempt.needsCommit() ? turn.hasWrongGuess() : !source.confirm()) {
                continue;
            }
            if (hasLostVersion(attempt)) {
                next = NextStep.PINNED;
            } else if (!attempt.needsCommit()) {
                next = hasValidReads(attempt) ? NextStep.DONE : NextStep.PINNED;
            } else {
                next = commit(attempt);
            }
            if (next == NextStep.DONE) {
                return result;
            }
        }
        throw new TransactionConflictException(
            "the transaction conflicted with other writes " + ATTEMPTS_MAX + " times and changed nothing; read fewer keys in it, or try again");
    }

    private <T> T runBody(final OptimisticTransaction attempt, final Function<Transaction, T> body, final Pin pinned) {
        try {
            return attempt.run(body, isSpeculative);
        } finally {
            CloseHelper.close(pinned);
        }
    }

    /** Returns false on a conflict. */
    private boolean write(final OptimisticTransaction attempt) {
        final BatchResult result = CheckedCommit.write(batch -> turn.write(attempt, batch), attempt, true);
        return result != null && attempt.onWritten(result);
    }

    /** Pins a version. Returns null if that is not possible, in which case the attempt reads the live state again. */
    private Pin pin() {
        final Pin pinned = canPin ? store.tryPin() : null;
        canPin = pinned != null;
        return pinned;
    }

    /**
     * Returns true if the attempt's reads are consistent with one version. If they are not and no version can be pinned, first queues for the keys.
     */
    private boolean hasValidReads(final OptimisticTransaction attempt) {
        if (canPin) {
            return ReadValidation.holdsCheaply(attempt);
        }
        if (ReadValidation.holds(attempt)) {
            return true;
        }
        onConflict(attempt);
        turn.await(Map.of());
        return false;
    }

    private boolean hasLostVersion(final OptimisticTransaction attempt) {
        final KeyValueException loss = attempt.source().versionFailure();
        if (loss != null && ++versionsLost > VERSIONS_LOST_MAX) {
            throw loss;
        }
        return loss != null;
    }

    private boolean mayStemFromInconsistentReads(final OptimisticTransaction attempt, final Throwable thrown) {
        if (isOutage(thrown)) {
            return false;
        }
        try {
            return !hasValidReads(attempt);
        } catch (final KeyValueException ex) {
            ex.addSuppressed(thrown);
            throw ex;
        }
    }

    private NextStep commit(final OptimisticTransaction attempt) {
        if (attempt.hasInconsistentReads()) {
            onConflict(attempt);
        } else if (turn.tryTake(attempt)) {
            try {
                if (write(attempt)) {
                    return NextStep.DONE;
                }
            } catch (final KeyValueException ex) {
                if (isRefusal(ex.status()) && !attempt.source().confirm()) {
                    return NextStep.LIVE;
                }
                if (!isInvalidBatch(ex.status()) || !mayStemFromInconsistentReads(attempt, ex)) {
                    throw ex;
                }
                return NextStep.PINNED;
            }
            if (!turn.followsFailure()) {
                onConflict(attempt);
            }
        }
        turn.await(attempt.writtenKeys());
        return NextStep.LIVE;
    }

    /**
     * Handles a conflict. The first is usually caused by a read from before the transaction held its keys. From the second on, the transaction also
     * queues for the keys that it only read. It backs off on every other conflict only: against a process that commits continuously, the best time to
     * retry is right after a conflict.
     */
    private void onConflict(final OptimisticTransaction attempt) {
        turn.onConflict(attempt, ++conflicts > 1);
        if (conflicts % 2 == 0) {
            shared.scheduler.park(shared.scheduler.randomLong(BACKOFF_FIRST_NS << Math.min(conflicts, BACKOFF_DOUBLINGS_MAX)));
        }
    }

    private static boolean isOutage(final Throwable thrown) {
        return thrown instanceof KeyValueException failed && ReadValidation.isOutage(failed);
    }

    /** Returns true for rejections that depend on what the body wrote, and guarantee that nothing changed. */
    private static boolean isInvalidBatch(final int status) {
        return status == ApplyStatus.KEY_EMPTY || status == ApplyStatus.KEY_TOO_LONG || status == ApplyStatus.VALUE_TOO_LONG ||
            status == ApplyStatus.UNKNOWN_TABLE || status == ReplyStatus.TOO_LARGE || status == ApplyStatus.BATCH_TOO_LARGE ||
            status == ApplyStatus.UNIQUE_INDEX || status == ApplyStatus.RESERVED_TABLE;
    }

    /** Returns true for rejections that guarantee that nothing changed, and that a body which wrote nothing would not have met. */
    private static boolean isRefusal(final int status) {
        return switch (status) {
            case ReplyStatus.NO_SPACE, ApplyStatus.STATE_FULL, ReplyStatus.DAMAGED, ReplyStatus.NOT_LEADER, ReplyStatus.READ_ONLY,
                ReplyStatus.PERMISSION_DENIED, ReplyStatus.UNSUPPORTED, ApplyStatus.MALFORMED -> true;
            default -> isInvalidBatch(status);
        };
    }
}
