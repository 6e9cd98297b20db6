package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.BatchSize;
import io.cairn.fsm.ApplyStatus;
import org.agrona.collections.MutableInteger;

import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntBiFunction;

/**
 * Works through the keys of a range in transactions, up to the key that is last at its start. A batch that conflicts or is too large is split, and a
 * single such key is skipped. So a pass ends, whatever others write.
 */
record KeyPass(KeyValueStore store, KeyValueTable table, KeyRange range) {
    private static final int KEYS_MAX = 256;
    /** Enough for an attempt on the live state, and one after waiting for its turn or on a pinned version. */
    private static final int ATTEMPTS_MAX = 2;
    private static final Set<Integer> SKIPPED = Set.of(ApplyStatus.NOT_MATCHED, ApplyStatus.BATCH_TOO_LARGE, ReplyStatus.TOO_LARGE);

    /**
     * Returns false if the body ended the pass.
     *
     * @param body handles some leading keys and returns their number, or returns 0 to end the pass.
     */
    boolean run(final ToIntBiFunction<Transaction, List<byte[]>> body, final BiConsumer<byte[], KeyValueException> onSkipped) {
        return runWhile(() -> true, body, onSkipped);
    }

    /** Like {@link #run}, but asks after each batch whether to go on, and returns false if not. */
    boolean runWhile(
        final BooleanSupplier goesOn, final ToIntBiFunction<Transaction, List<byte[]>> body, final BiConsumer<byte[], KeyValueException> onSkipped) {
        final List<Row> last = table.pageKeys(range.reversed().atMost(1)).rows();
        final BatchSize size = new BatchSize(KEYS_MAX);
        if (last.isEmpty()) {
            return true;
        }
        KeyRange rest = range.isReversed() ? range.above(last.get(0).key(), true) : range.below(last.get(0).key(), true);
        while (rest != null) {
            final KeyValueTable.Page page = table.pageKeys(rest.atMost(size.rows()));
            final List<byte[]> keys = page.rows().stream().map(Row::key).toList();
            if (keys.isEmpty()) {
                break;
            }
            final MutableInteger handled = new MutableInteger(1);
            try {
                if (!size.tryWrite(keys.size(), true, () -> handled.set(runBatch(body, keys)))) {
                    continue;
                }
            } catch (final KeyValueException ex) {
                if (!SKIPPED.contains(ex.status())) {
                    throw ex;
                }
                onSkipped.accept(keys.get(0), ex);
            }
            if (handled.get() == 0 || !goesOn.getAsBoolean()) {
                return false;
            }
            rest = page.hasMore() || handled.get() < keys.size() ? rest.after(keys.get(handled.get() - 1)) : null;
        }
        return true;
    }

    private int runBatch(final ToIntBiFunction<Transaction, List<byte[]>> body, final List<byte[]> keys) {
        final MutableInteger attempts = new MutableInteger();
        return BatchSize.transaction(store, keys.size(), transaction -> {
            if (attempts.incrementAndGet() > ATTEMPTS_MAX) {
                throw new KeyValueException(ApplyStatus.NOT_MATCHED);
            }
            return body.applyAsInt(transaction, keys);
        });
    }
}
