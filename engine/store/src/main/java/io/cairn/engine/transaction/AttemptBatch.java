package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;

import java.util.List;
import java.util.function.Function;

/**
 * Encodes and sends the batch that commits an attempt, or that validates its reads. It has, in this order: the attempt's reads as conditions, its
 * leases, any further reads, and its writes.
 *
 * <p>The batch has up to four forms with the same effect. It is sent in another only after a refusal that says that it changed nothing.
 * <ol>
 * <li>Values and ranges are checked by their digests.</li>
 * <li>A store below the feature level of digests gets a condition with the value of each row, and one with the count of each range.</li>
 * <li>If it is too large, scans that overlap become {@link MergedScans}.</li>
 * <li>If it is still too large, runs of deleted rows become {@link MergedDeletes}.</li>
 * </ol>
 */
final class AttemptBatch {
    private final OptimisticTransaction attempt;
    private final List<ReadSet> furtherReads;
    private final boolean isCommit;
    private final Function<WriteBatch, BatchResult> sender;
    /** The number of conditions for the attempt's own reads, in the form that was last sent. */
    private int readConditions;
    /** Null until the batch is refused as too large. */
    private MergedScans mergedScans;

    /** @param isCommit false to leave out the leases and writes. */
    AttemptBatch(
        final OptimisticTransaction attempt, final List<ReadSet> furtherReads, final boolean isCommit,
        final Function<WriteBatch, BatchResult> sender) {
        this.attempt = attempt;
        this.furtherReads = furtherReads;
        this.isCommit = isCommit;
        this.sender = sender;
    }

    /**
     * Returns the answer, or null if a read was found to be outdated before the batch was sent.
     *
     * @throws LeaseLostException if all of the attempt's reads hold, but a lease has ended.
     */
    BatchResult send() {
        final BatchResult result = sendMergingDeletes();
        final int failedLease = result == null || result.isApplied() || !isCommit ? -1 : result.failedCondition() - readConditions;
        if (failedLease >= 0 && failedLease < attempt.leaseIds().size()) {
            throw new LeaseLostException(List.copyOf(attempt.leaseIds()).get(failedLease));
        }
        return result;
    }

    /** Returns true if the failed condition is one of the attempt's own reads. */
    boolean isOwnRead(final int failedCondition) {
        return failedCondition < readConditions;
    }

    private BatchResult sendMergingDeletes() {
        try {
            return sendMergingScans();
        } catch (final KeyValueException ex) {
            if (!isCommit || !isOversized(ex)) {
                throw ex;
            }
            final MergedDeletes merged = new MergedDeletes();
            if (!attempt.tables().stream().allMatch(merged::findIn)) {
                return null;
            }
            if (!merged.apply()) {
                throw ex;
            }
            return sendInSupportedForm();
        }
    }

    private BatchResult sendMergingScans() {
        try {
            return sendInSupportedForm();
        } catch (final KeyValueException ex) {
            if (!isOversized(ex)) {
                throw ex;
            }
            mergedScans = new MergedScans();
            if (!attempt.readSets().allMatch(mergedScans::findIn)) {
                return null;
            }
            if (mergedScans.isEmpty()) {
                throw ex;
            }
            return sendInSupportedForm();
        }
    }

    private BatchResult sendInSupportedForm() {
        final DigestSupport support = attempt.group().digests;
        final boolean hasDigests = support.isLikely();
        try {
            return send(hasDigests);
        } catch (final KeyValueException first) {
            if (hasDigests ? !isUnsupported(first) : !isOversized(first)) {
                throw first;
            }
            if (hasDigests) {
                support.onRefusal();
            }
            try {
                // Without digests it was too long, and the level may have risen since the last refusal.
                return send(!hasDigests);
            } catch (final KeyValueException second) {
                throw !hasDigests && isUnsupported(second) ? first : second;
            }
        }
    }

    private BatchResult send(final boolean hasDigests) {
        final TransactionMemory memory = attempt.memory();
        final WriteBatch batch = memory.takeBatch(attempt.group().memories);
        final List<TransactionTable> tables = attempt.tables();
        for (int i = 0; i < tables.size(); i++) {
            final ReadSet reads = tables.get(i).reads();
            if (!reads.addConditions(batch, hasDigests, mergedScans == null ? reads.scans() : mergedScans.of(reads))) {
                return null;
            }
        }
        readConditions = batch.conditions();
        if (isCommit && !attempt.leaseIds().isEmpty()) {
            attempt.leaseIds().forEach(batch::ifLeaseAlive);
        }
        for (int i = 0; i < furtherReads.size(); i++) {
            if (!furtherReads.get(i).addConditions(batch, hasDigests)) {
                return null;
            }
        }
        if (isCommit) {
            addWrites(batch, tables);
        }
        final BatchResult result = sender.apply(batch);
        memory.onAnswered(batch, attempt.group().memories);
        return result;
    }

    /** The keys of a lease are removed in the order of their writes, and a row must not outlast its index entries. So those come last. */
    private static void addWrites(final WriteBatch batch, final List<TransactionTable> tables) {
        TransactionTable indexes = null;
        for (int i = 0; i < tables.size(); i++) {
            if (tables.get(i).holdsIndexes()) {
                indexes = tables.get(i);
            } else {
                tables.get(i).addWrites(batch);
            }
        }
        if (indexes != null) {
            indexes.addWrites(batch);
        }
    }

    /** A custom machine that does not delegate {@code featureLevel} lets the batch into the log, where every member refuses it without a change. */
    private static boolean isUnsupported(final KeyValueException refusal) {
        return refusal.status() == ReplyStatus.UNSUPPORTED || refusal.status() == ApplyStatus.BAD_COMMAND;
    }

    static boolean isOversized(final KeyValueException refusal) {
        return refusal.status() == ApplyStatus.BATCH_TOO_LARGE || refusal.status() == ReplyStatus.TOO_LARGE;
    }
}
