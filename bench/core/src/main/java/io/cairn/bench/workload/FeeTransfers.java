package io.cairn.bench.workload;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import org.agrona.collections.MutableLong;

import java.util.Collections;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/** Transfers between random accounts, each of which pays a fee of 1 into one common account. An absent account has 0. Not thread-safe. */
public final class FeeTransfers {
    private static final long ACCOUNTS = 200_000;
    private static final long FEES = -1;
    private static final long AMOUNT = 10;

    private final KeyValueStore store;
    private final TypedTable<Long, Long> balances;
    private long committedCount;

    /** Uses the default table, which must be empty. */
    public FeeTransfers(final KeyValueStore store) {
        this.store = store;
        balances = new TypedTable<>(store, KeyCodec.LONG, Codec.DECIMAL);
    }

    /** Returns the transfers per second. Each thread makes at least one, and the time includes its last. */
    public double measure(final boolean isSpeculative, final int threadCount, final long durationNs) throws InterruptedException, ExecutionException {
        final long countBefore = committedCount;
        final long startNs = System.nanoTime();
        final Callable<Long> caller = () -> {
            long count = 0;
            do {
                transfer(isSpeculative);
                count++;
            } while (System.nanoTime() - startNs < durationNs);
            return count;
        };
        final ExecutorService threads = Executors.newFixedThreadPool(threadCount);
        try {
            for (final Future<Long> count : threads.invokeAll(Collections.nCopies(threadCount, caller))) {
                committedCount += count.get();
            }
            return (committedCount - countBefore) * 1e9 / (System.nanoTime() - startNs);
        } finally {
            threads.shutdownNow();
        }
    }

    private void transfer(final boolean isSpeculative) {
        final long from = ThreadLocalRandom.current().nextLong(ACCOUNTS);
        final long to = ThreadLocalRandom.current().nextLong(ACCOUNTS);
        final Function<Transaction, Void> body = tx -> {
            final TypedTable.InTransaction<Long, Long> rows = balances.in(tx);
            add(rows, from, -AMOUNT - 1);
            add(rows, to, AMOUNT);
            add(rows, FEES, 1);
            return null;
        };
        if (isSpeculative) {
            store.speculativeTransaction(body);
        } else {
            store.transaction(body);
        }
    }

    private static void add(final TypedTable.InTransaction<Long, Long> rows, final long account, final long amount) {
        rows.put(account, Objects.requireNonNullElse(rows.get(account), 0L) + amount);
    }

    /** Describes how the balances contradict the transfers so far. Returns null if they do not. */
    public String findError() {
        final MutableLong sum = new MutableLong();
        balances.forEach(KeyRange.all(), (account, balance) -> sum.addAndGet(balance));
        final long fees = Objects.requireNonNullElse(balances.get(FEES), 0L);
        if (fees != committedCount) {
            return committedCount + " committed transfers left " + fees + " fees";
        }
        return sum.get() == 0 ? null : "the balances add up to " + sum + " instead of 0";
    }
}
