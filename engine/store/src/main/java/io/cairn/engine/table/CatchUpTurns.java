package io.cairn.engine.table;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lets the threads of one table object catch up one at a time. A catch-up serves all that were waiting when it began, because it sees every note that
 * they have seen. The turns only save work: a thread goes ahead without one if the holder makes no progress. Thread-safe.
 */
final class CatchUpTurns<V> {
    private static final long STALL_MAX_S = 10;
    private static final int OTHER_TURNS_MAX = 4;

    /** Fair, so that a thread which has been served does not wait for those that came later. */
    private final ReentrantLock lock = new ReentrantLock(true);
    private final AtomicLong begun = new AtomicLong();
    private final AtomicLong batches = new AtomicLong();
    private final Map<String, Finished<V>> lastByIndex = new ConcurrentHashMap<>();

    private record Finished<V>(long number, IndexCatchUp<V> catchUp) {
    }

    /** Returns a finished catch-up of an index that began after this call, and runs one if no other thread does. */
    IndexCatchUp<V> share(final String indexName, final IndexCatchUp.Goal goal, final Supplier<IndexCatchUp<V>> catchUp) {
        final long begunBefore = begun.get();
        final boolean hasTurn = awaitTurn();
        try {
            final Finished<V> last = lastByIndex.get(indexName);
            if (last != null && last.number() > begunBefore && last.catchUp().hasReached(goal)) {
                return last.catchUp();
            }
            final Finished<V> own = new Finished<>(begun.incrementAndGet(), catchUp.get());
            lastByIndex.put(indexName, own);
            return own.catchUp();
        } finally {
            if (hasTurn) {
                lock.unlock();
            }
        }
    }

    /** Call it for each batch of rows. */
    void onProgress() {
        if (lock.isHeldByCurrentThread()) {
            batches.incrementAndGet();
        }
    }

    /** Also gives up after a few catch-ups of others, because each timeout puts the thread at the end of the queue. */
    private boolean awaitTurn() {
        final long begunMax = begun.get() + OTHER_TURNS_MAX;
        try {
            long seen;
            do {
                seen = batches.get();
                if (lock.tryLock(STALL_MAX_S, TimeUnit.SECONDS)) {
                    return true;
                }
            } while (seen != batches.get() && begun.get() < begunMax);
            return false;
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while it waited for an index; it changed no row");
        }
    }
}
