package io.cairn.engine.table;

import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.typed.StreamSource;
import org.agrona.collections.MutableBoolean;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Operations on any {@link Transaction}, which use its {@link AttemptTable} if it has one. That of a read-only store has none. */
final class Transactions {
    static final int PAGE_BYTES = 1 << 20;

    private Transactions() {
    }

    /** Runs a transaction. Returns false instead if this thread is inside another. */
    static boolean tryRun(final KeyValueTable table, final Consumer<Transaction> body) {
        final MutableBoolean hasStarted = new MutableBoolean();
        try {
            table.store().runTransaction(transaction -> {
                hasStarted.set(true);
                body.accept(transaction);
            });
            return true;
        } catch (final IllegalStateException ex) {
            if (hasStarted.get()) {
                throw ex;
            }
            return false;
        }
    }

    /** Runs a task that makes transactions of its own, from the body of another. The task must be harmless if it is repeated. */
    static void runBeside(final Transaction transaction, final Runnable task) {
        if (transaction instanceof AttemptTable attempt) {
            attempt.yieldKeys();
            attempt.detached(() -> {
                task.run();
                return null;
            });
        } else {
            task.run();
        }
    }

    /** See {@link AttemptTable#readTentatively}. A transaction without one keeps all its reads. */
    static <T> T readTentatively(final Transaction transaction, final Supplier<T> task, final Predicate<T> isKept) {
        return transaction instanceof AttemptTable attempt ? attempt.readTentatively(task, isKept) : task.get();
    }

    /** Returns the values of some leading keys, and null for an absent one. It stops after the value with which they reach a mebibyte. */
    static List<byte[]> leadingValues(final Transaction table, final List<byte[]> keys) {
        final List<byte[]> together = table instanceof StreamSource.LeadingValues version ? version.tryReadLeading(keys) : null;
        if (together != null) {
            return together;
        }
        final List<byte[]> values = new ArrayList<>();
        int readCount = 0;
        long bytes = 0;
        while (values.size() < keys.size() && bytes < PAGE_BYTES) {
            if (values.size() == readCount && table instanceof AttemptTable attempt) {
                readCount += attempt.readAhead(keys.subList(readCount, keys.size()));
            }
            final byte[] value = table.get(keys.get(values.size()));
            values.add(value);
            bytes += value == null ? 0 : value.length;
        }
        return values;
    }
}
