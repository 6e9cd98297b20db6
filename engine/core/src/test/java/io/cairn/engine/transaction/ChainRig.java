package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.embedded.StoreGroups;
import io.cairn.engine.fixture.Members;

import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import static io.cairn.engine.embedded.StoreGroups.SCHEDULER;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Builds a chain on one key step by step, while the test holds up the commits. No turn or wait runs out, so no step depends on time. */
final class ChainRig {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);

    final CommitChains chains = new CommitChains(SCHEDULER, HOUR_NS);

    private final KeyValueStore store;
    private final byte[] key;

    record Task<T>(Thread thread, FutureTask<T> future) {
        T result() throws Exception {
            return future.get();
        }

        Throwable failure() {
            return assertThrows(ExecutionException.class, future::get).getCause();
        }
    }

    ChainRig(final KeyValueStore store, final byte[] key) {
        this.store = store;
        this.key = key;
        queueWith(store, new KeyQueues(SCHEDULER, HOUR_NS, HOUR_NS), chains);
        chains.onContention();
    }

    static void queueWith(final KeyValueStore store, final KeyQueues queues, final CommitChains chains) {
        StoreGroups.transactWith(store, new TransactionGroup(SCHEDULER, StoreGroups.transactions(store).historyId, queues, chains));
    }

    int increment(final Transaction tx) {
        final int sum = number(tx.get(key)) + 1;
        tx.put(key, bytes(sum));
        return sum;
    }

    /** Starts a speculative transaction, and returns once its batch is in flight. */
    <T> Task<T> send(final Function<Transaction, T> body) {
        return send(store.id(), () -> store.speculativeTransaction(body));
    }

    <T> Task<T> send(final int tableId, final Callable<T> call) {
        final KeyQueues.Key name = new KeyQueues.Key(tableId, key, null);
        final CommitChains.Commit before = chains.last(name);
        final Task<T> task = start(call);
        Members.await(() -> chains.last(name) != before);
        return task;
    }

    /** Starts a call, and returns once it waits for the batches in flight. */
    static <T> Task<T> block(final Callable<T> call) {
        return startUntil("awaitAnswers", call);
    }

    /** Starts a call, and returns once it waits for its turn. */
    static <T> Task<T> queue(final Callable<T> call) {
        return startUntil("awaitLocks", call);
    }

    private static <T> Task<T> startUntil(final String method, final Callable<T> call) {
        final Task<T> task = start(call);
        Members.await(() -> task.future.isDone() ||
            Arrays.stream(task.thread.getStackTrace()).anyMatch(frame -> method.equals(frame.getMethodName())));
        assertFalse(task.future.isDone(), "it ended before the commit");
        return task;
    }

    static <T> Task<T> start(final Callable<T> call) {
        final FutureTask<T> future = new FutureTask<>(call);
        final Thread thread = new Thread(future);
        thread.setDaemon(true);
        thread.start();
        return new Task<>(thread, future);
    }
}
