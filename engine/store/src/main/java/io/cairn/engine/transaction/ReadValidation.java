package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.transaction.port.Store;
import io.cairn.engine.transaction.port.Table;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Decides whether all reads of a transaction hold in one version, without committing it. The policy is the same for a body and an open transaction:
 * <ol>
 * <li>Reads that saw one version hold there.</li>
 * <li>Reads that ran on the caller's thread are read again there, which saves the hand-over to the Applier. That does not pay for
 * the scans of a body, which has no later read that would gain from it.</li>
 * <li>Otherwise, or if that fails, their conditions are sent as one query. That is linearizable like any other, and is sent after the
 * last read, so the reads are serialized at the version that answers it. It changes nothing, so a crash or failover can only make it fail or run
 * again.</li>
 * <li>If the reads are many, or no version is found in these ways, the caller pins one.</li>
 * </ol>
 */
final class ReadValidation {
    /** Beyond these, reading a pinned version costs less than sending the rows back, and does not occupy the Applier. */
    private static final int SMALL_CONDITIONS_MAX = Table.KEYS_PER_QUERY_MAX;
    private static final int SMALL_BYTES_MAX = 256 << 10;

    private ReadValidation() {
    }

    /** For an attempt that can run again on a pinned version. Also returns false if the reads are many, or the query is refused or would wait. */
    static boolean holdsCheaply(final OptimisticTransaction attempt) {
        return attempt.source().span().isOneVersion() || findVersion(attempt, ReadSet.EMPTY) != null;
    }

    /** For an attempt that cannot. Sends the query at any size, logs the conditions if it is refused, and returns false if that is refused too. */
    static boolean holds(final OptimisticTransaction attempt) {
        if (attempt.source().span().isOneVersion() || readAgain(attempt, ReadSet.EMPTY) != null) {
            return true;
        }
        final BatchResult result = attempt.hasInconsistentReads() ? null : unlessRefused(() -> checkAll(attempt.store(), attempt));
        return result != null && result.isApplied();
    }

    /**
     * Finds a version in which the attempt's reads and another one hold, and returns a source whose span begins there. Returns null if one of them
     * is outdated, if they are many, or if the query is refused or would wait.
     */
    static LiveReads findVersion(final OptimisticTransaction attempt, final ReadSet newRead) {
        final LiveReads again = readAgain(attempt, newRead);
        if (again != null || attempt.store().isBesideLongEntry() || !isSmall(attempt, newRead)) {
            return again;
        }
        final BatchResult result = unlessRefused(() -> checkSmall(attempt, newRead));
        return result != null && result.isApplied() ? new LiveReads(attempt.source().span().continuedAt(result.index())) : null;
    }

    private static LiveReads readAgain(final OptimisticTransaction attempt, final ReadSet newRead) {
        final boolean isBodyWithScans =
            attempt.isRetried() && (!attempt.checks().isEmpty() || attempt.readSets().anyMatch(reads -> reads.scanCount() > 0));
        if (!attempt.source().span().isLocal() || isBodyWithScans || !isFew(attempt, newRead)) {
            return null;
        }
        final LiveReads again = new LiveReads();
        return attempt.holdsIn(again) && newRead.holdsIn(again) && again.span().isOneVersion() ? again : null;
    }

    /** Reads that contradict each other have no conditions that could stand for them. */
    private static boolean isFew(final OptimisticTransaction attempt, final ReadSet newRead) {
        return !attempt.hasInconsistentReads() && attempt.conditionCount() + newRead.conditionCount() <= SMALL_CONDITIONS_MAX;
    }

    private static boolean isSmall(final OptimisticTransaction attempt, final ReadSet newRead) {
        return isFew(attempt, newRead) && attempt.readSets().mapToLong(ReadSet::rowBytes).sum() + newRead.rowBytes() <= SMALL_BYTES_MAX;
    }

    /** Returns null if an index lookup has missed a row, or has too many to check. */
    private static BatchResult checkSmall(final OptimisticTransaction attempt, final ReadSet newRead) {
        final List<ReadSet> further = new ArrayList<>(List.of(newRead));
        if (!attempt.checks().isEmpty()) {
            final OptimisticTransaction checking = attempt.runChecks();
            if (checking == null || !isSmall(checking, ReadSet.EMPTY)) {
                return null;
            }
            checking.readSets().forEach(further::add);
        }
        return new AttemptBatch(attempt, further, false, attempt.store()::check).send();
    }

    private static BatchResult checkAll(final Store store, final OptimisticTransaction attempt) {
        return attempt.fitsQuery() ? CheckedCommit.write(batch -> checkOrLog(store, batch), attempt, false) : null;
    }

    private static BatchResult checkOrLog(final Store store, final WriteBatch conditions) {
        final BatchResult checked = unlessRefused(() -> store.check(conditions));
        return checked == null ? store.write(conditions) : checked;
    }

    /** Returns null if the request is refused. */
    private static BatchResult unlessRefused(final Supplier<BatchResult> request) {
        try {
            return request.get();
        } catch (final KeyValueException ex) {
            if (isOutage(ex)) {
                throw ex;
            }
            return null;
        }
    }

    /** Returns true for a failure that says nothing about the request. */
    static boolean isOutage(final KeyValueException failure) {
        return failure.status() == ReplyStatus.CLOSED || failure.status() == ReplyStatus.UNKNOWN || failure.status() == ReplyStatus.UNAVAILABLE;
    }
}
