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
    static final int KEYS_MAX = 256;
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
            final int handled = runLeading(store, size, keys, body, onSkipped);
            if (handled == 0 || !goesOn.getAsBoolean()) {
                return false;
            }
            rest = page.hasMore() || handled < keys.size() ? rest.after(keys.get(handled - 1)) : null;
        }
        return true;
    }

    /** Like {@link #run}, for a list of keys. */
    static boolean runOn(
        final KeyValueStore store, final List<byte[]> keys, final ToIntBiFunction<Transaction, List<byte[]>> body,
        final BiConsumer<byte[], KeyValueException> onSkipped) {
        final BatchSize size = new BatchSize(KEYS_MAX);
        int from = 0;
        while (from < keys.size()) {
            final int handled = runLeading(store, size, keys.subList(from, keys.size()), body, onSkipped);
            if (handled == 0) {
                return false;
            }
            from += handled;
        }
        return true;
    }

    /** Returns how many leading keys were handled or skipped, or 0 if the body has ended the pass. */
    private static int runLeading(
        final KeyValueStore store, final BatchSize size, final List<byte[]> keys, final ToIntBiFunction<Transaction, List<byte[]>> body,
        final BiConsumer<byte[], KeyValueException> onSkipped) {
        final MutableInteger handled = new MutableInteger(1);
        try {
            boolean isWritten = false;
            while (!isWritten) {
                final List<byte[]> batch = keys.subList(0, Math.min(keys.size(), size.rows()));
                isWritten = size.tryWrite(batch.size(), true, () -> handled.set(runBatch(store, body, batch)));
            }
        } catch (final KeyValueException ex) {
            if (!SKIPPED.contains(ex.status())) {
                throw ex;
            }
            onSkipped.accept(keys.get(0), ex);
        }
        return handled.get();
    }

    private static int runBatch(final KeyValueStore store, final ToIntBiFunction<Transaction, List<byte[]>> body, final List<byte[]> keys) {
        final MutableInteger attempts = new MutableInteger();
        return BatchSize.transaction(store, keys.size(), transaction -> {
            if (attempts.incrementAndGet() > ATTEMPTS_MAX) {
                throw new KeyValueException(ApplyStatus.NOT_MATCHED);
            }
            return body.applyAsInt(transaction, keys);
        });
    }
}
