package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Divides rows into batches. A store's limit on the size of a command is not known in advance, so the number of rows is halved whenever a batch is
 * refused, and slowly grows back. Owned by the thread that writes the batches.
 */
public final class BatchSize {
    private static final int BYTES_MAX = 1 << 20;

    private final int rowsMax;
    /** From 1 to {@code rowsMax}. */
    private int rows;

    public BatchSize(final int rowsMax) {
        this.rowsMax = rowsMax;
        rows = rowsMax;
    }

    public int rows() {
        return rows;
    }

    /** Returns the leading rows that make one batch: at least one, unless there is none. */
    private List<Row> firstBatch(final List<Row> candidates) {
        long bytes = 0;
        int count = 0;
        while (count < Math.min(rows, candidates.size())) {
            bytes += lengthOf(candidates.get(count));
            if (bytes > BYTES_MAX && count > 0) {
                break;
            }
            count++;
        }
        return candidates.subList(0, count);
    }

    private static long lengthOf(final Row row) {
        return (long)row.key().length + row.value().length;
    }

    /** Writes all rows in order, holding one batch in memory. The rows are copied, because their source may reuse its arrays. */
    public void writeAll(final Iterator<Row> source, final Consumer<List<Row>> writer) {
        final List<Row> pending = new ArrayList<>();
        long bytes = 0;
        // A source may encode its row in hasNext, so no batch is written between that and next.
        while (!pending.isEmpty() || source.hasNext()) {
            while (pending.size() < rows && bytes < BYTES_MAX && source.hasNext()) {
                final Row row = source.next();
                pending.add(new Row(Objects.requireNonNull(row.key(), "key").clone(), Objects.requireNonNull(row.value(), "value").clone(),
                    row.expiryMs()));
                bytes += lengthOf(row);
            }
            final List<Row> batch = firstBatch(pending);
            if (tryWrite(batch.size(), true, () -> writer.accept(batch))) {
                bytes -= batch.stream().mapToLong(BatchSize::lengthOf).sum();
                batch.clear();
            }
        }
    }

    /**
     * Runs the transaction for a batch of so many rows, and refuses it if their index entries make it a large commit. Clients below feature level 6
     * could not watch that, and a full disk keeps no room for so many deletes.
     */
    public static <T> T transaction(final KeyValueStore store, final int count, final Function<Transaction, T> body) {
        return store.transaction(transaction -> {
            final T result = body.apply(transaction);
            if (count > 1 && transaction instanceof AttemptTable attempt && attempt.totalWriteCount() > Limits.BATCH_OPERATIONS_MAX) {
                throw new KeyValueException(ApplyStatus.BATCH_TOO_LARGE);
            }
            return result;
        });
    }

    /**
     * Runs a write of so many rows. Returns false if it had no effect and should be repeated with a smaller batch.
     *
     * @param splitsOnConflict true to also shrink after a transaction that conflicted in every attempt.
     */
    public boolean tryWrite(final int count, final boolean splitsOnConflict, final Runnable write) {
        try {
            write.run();
        } catch (final KeyValueException ex) {
            final boolean isTooLarge = ex.status() == ReplyStatus.TOO_LARGE || ex.status() == ApplyStatus.BATCH_TOO_LARGE;
            if (count <= 1 || !isTooLarge && !(splitsOnConflict && ex.status() == ApplyStatus.NOT_MATCHED)) {
                throw ex;
            }
            rows = count / 2;
            return false;
        }
        rows = Math.min(rowsMax, rows + rows / 8 + 1);
        return true;
    }
}
