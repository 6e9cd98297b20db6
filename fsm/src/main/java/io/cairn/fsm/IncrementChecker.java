package io.cairn.fsm;

import io.cairn.fsm.page.ValueView;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.collections.Hashing;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Checks that every increment in a batch will succeed, before the batch modifies the state. An increment sees the effects of earlier operations in
 * the batch, so this class does a dry run that tracks each key's numeric value. It allocates only for a batch that is larger than any before. Owned
 * by the Applier thread.
 */
final class IncrementChecker {
    private final UserTables tables;
    private final List<Step> steps = new ArrayList<>();
    private final List<Step> rangeDeletes = new ArrayList<>();
    /** A chained hash table of the batch's single-key operations, with the newest operation first in each chain. */
    private final Step[] buckets = new Step[Limits.BATCH_OPERATIONS_MAX];
    private final DecimalLong decimal = new DecimalLong();
    private final ValueView view = new ValueView();

    /** One operation of the batch and the numeric value of its key afterwards. An absent key counts as 0. */
    private static final class Step {
        private final Bytes key = new Bytes();
        private final Bytes end = new Bytes();
        private final int position;
        private int tableId;
        private boolean isNumber;
        private long number;
        private Step nextInBucket;

        Step(final int position) {
            this.position = position;
        }

        boolean covers(final Step other) {
            if (tableId != other.tableId || key.compareTo(other.key) > 0) {
                return false;
            }
            return end.isEmpty() || other.key.compareTo(end) < 0;
        }
    }

    IncrementChecker(final UserTables tables) {
        this.tables = tables;
    }

    /** Returns {@link ApplyStatus#OK}, or the error status of the first increment that would fail. All tables that the batch refers to must exist. */
    int check(final BatchReader batch, final long timestampMs) {
        final int bucketCount = BitUtil.findNextPositivePowerOfTwo(batch.operations());
        Arrays.fill(buckets, 0, bucketCount, null);
        rangeDeletes.clear();
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            final Step step = nextStep(batch, i);
            if (batch.kind() == BatchReader.DELETE_RANGE) {
                step.end.wrap(batch.value());
                rangeDeletes.add(step);
                continue;
            }
            final int bucket = Hashing.hash(hash(step), bucketCount - 1);
            step.nextInBucket = buckets[bucket];
            buckets[bucket] = step;
            if (batch.kind() == BatchReader.PUT) {
                parse(step, batch.value().buffer(), batch.value().offset(), batch.value().length());
            } else if (batch.kind() == BatchReader.INCREMENT) {
                loadPrevious(step, timestampMs);
                if (!step.isNumber) {
                    return ApplyStatus.NOT_A_NUMBER;
                }
                final long sum = step.number + batch.number();
                if (((step.number ^ sum) & (batch.number() ^ sum)) < 0) {
                    return ApplyStatus.OVERFLOW;
                }
                step.number = sum;
            }
        }
        return ApplyStatus.OK;
    }

    private Step nextStep(final BatchReader batch, final int position) {
        if (position == steps.size()) {
            steps.add(new Step(position));
        }
        batch.nextOperation();
        final Step step = steps.get(position);
        step.tableId = batch.tableId();
        step.key.wrap(batch.key());
        step.isNumber = true;
        step.number = 0;
        return step;
    }

    /** Loads the key's value from the last earlier operation in the batch that affected it, or from the table if there is none. */
    private void loadPrevious(final Step step, final long timestampMs) {
        final Bytes key = step.key;
        Step previous = step.nextInBucket;
        while (previous != null && (previous.tableId != step.tableId || previous.key.compareTo(key) != 0)) {
            previous = previous.nextInBucket;
        }
        for (int i = rangeDeletes.size() - 1; i >= 0 && (previous == null || rangeDeletes.get(i).position > previous.position); i--) {
            if (rangeDeletes.get(i).covers(step)) {
                return;
            }
        }
        if (previous != null) {
            step.isNumber = previous.isNumber;
            step.number = previous.number;
        } else if (tables.tree(step.tableId).find(key.buffer(), key.offset(), key.length(), view) &&
            !StoredValue.isExpired(view.head(), 0, timestampMs)) {
            final int header = StoredValue.headerLength(view.head(), 0);
            parse(step, view.piece(), header, view.length() - header);
        }
    }

    private void parse(final Step step, final DirectBuffer value, final int offset, final int length) {
        step.isNumber = decimal.parse(value, offset, length);
        step.number = decimal.value();
    }

    private static int hash(final Step step) {
        int hash = step.tableId;
        for (int i = 0; i < step.key.length(); i++) {
            hash = 257 * hash + step.key.buffer().getByte(step.key.offset() + i);
        }
        return hash;
    }
}
