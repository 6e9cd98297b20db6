package io.cairn.engine.embedded;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;

import java.util.function.Supplier;

/**
 * Decides whether all reads of a transaction hold in one version, without committing it. If they saw several, their conditions are sent as one query.
 * That query is linearizable like any other, and is sent after the last read, so the reads are serialized at the version that answers it. It changes
 * nothing, so a crash or failover can only make it fail or run again. Members of 0.2.1 refuse it.
 */
final class ReadValidation {
    /** Beyond these, reading a pinned version costs less than sending the rows back, and does not occupy the Applier. */
    private static final int SMALL_CONDITIONS_MAX = MultiGet.KEYS_MAX;
    private static final int SMALL_BYTES_MAX = 256 << 10;

    private ReadValidation() {
    }

    /** For an attempt that can run again on a pinned version. Also returns false if the reads are many, or the query is refused or would wait. */
    static boolean holdsCheaply(final EmbeddedKeyValueStore store, final OptimisticTransaction attempt) {
        if (holdsWithoutQuery(attempt)) {
            return true;
        }
        return !store.isBesideLongEntry() && findVersion(store, attempt, NewRead.NONE) != ReadSpan.UNKNOWN;
    }

    /** For an attempt that cannot. Logs the conditions if the member refuses the query, and also returns false if it refuses that too. */
    static boolean holds(final EmbeddedKeyValueStore store, final OptimisticTransaction attempt) {
        if (holdsWithoutQuery(attempt)) {
            return true;
        }
        final BatchResult result = attempt.hasInconsistentReads() ? null : unlessRefused(() -> checkAll(store, attempt));
        return result != null && result.isApplied();
    }

    /**
     * Returns the index of a version in which the attempt's reads and another one hold. Returns {@link ReadSpan#UNKNOWN} if one of them is outdated,
     * if they are many, or if the member refuses the query.
     */
    static long findVersion(final EmbeddedKeyValueStore store, final OptimisticTransaction attempt, final NewRead newRead) {
        final BatchResult result = isSmall(attempt, newRead) ? unlessRefused(() -> checkSmall(store, attempt, newRead)) : null;
        return result != null && result.isApplied() ? result.index() : ReadSpan.UNKNOWN;
    }

    /** A few gets that ran on the caller's thread are read again there, which saves the hand-over to the Applier. */
    private static boolean holdsWithoutQuery(final OptimisticTransaction attempt) {
        if (attempt.readSpan().isOneVersion()) {
            return true;
        }
        final boolean hasOnlyGets = attempt.checks().isEmpty() && attempt.readSets().allMatch(reads -> reads.scanCount() == 0);
        if (!attempt.readSpan().isLocal() || !hasOnlyGets || attempt.hasInconsistentReads() || attempt.conditionCount() > SMALL_CONDITIONS_MAX) {
            return false;
        }
        final StoredReads again = new StoredReads(null);
        return attempt.holdsIn(again) && again.span().isOneVersion();
    }

    /** Reads that contradict each other have no conditions that could stand for them. */
    private static boolean isSmall(final OptimisticTransaction attempt, final NewRead newRead) {
        return !attempt.hasInconsistentReads() && attempt.conditionCount() + newRead.rows().size() <= SMALL_CONDITIONS_MAX &&
            attempt.readSets().mapToLong(ReadSet::rowBytes).sum() + newRead.rowBytes() <= SMALL_BYTES_MAX;
    }

    /** Returns null if an index lookup has missed a row, or has too many to check. */
    private static BatchResult checkSmall(final EmbeddedKeyValueStore store, final OptimisticTransaction attempt, final NewRead newRead) {
        final WriteBatch conditions = new WriteBatch();
        attempt.readSets().forEach(reads -> reads.addConditions(conditions));
        newRead.addConditions(conditions);
        if (!attempt.checks().isEmpty()) {
            final OptimisticTransaction checking = attempt.runChecks();
            if (checking == null || !isSmall(checking, NewRead.NONE)) {
                return null;
            }
            attempt.addConditionsOf(checking, conditions);
        }
        return store.check(conditions);
    }

    private static BatchResult checkAll(final EmbeddedKeyValueStore store, final OptimisticTransaction attempt) {
        final WriteBatch conditions = attempt.toConditions();
        return conditions == null ? null : CheckedCommit.write(
            batch -> checkOrLog(store, batch), attempt, conditions, checking -> attempt.addConditionsOf(checking, attempt.toConditions()));
    }

    private static BatchResult checkOrLog(final EmbeddedKeyValueStore store, final WriteBatch conditions) {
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
