package io.cairn.engine.transaction;

import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.transaction.port.Store;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Knows which bodies are running on the current thread, so that a store can check the calls that bypass their transactions. */
public final class RunningBodies {
    /** While no speculative body is running, reads and the allocation-free client skip the thread-local lookup. */
    private static final AtomicInteger SPECULATIVE_COUNT = new AtomicInteger();

    private RunningBodies() {
    }

    /** Every read of a store must pass here first, on its caller's thread, so that it sees all that a body on that thread has guessed. */
    public static void beforeRead() {
        final OptimisticTransaction attempt = currentSpeculative();
        if (attempt != null) {
            attempt.source().beforeStoreRead();
        }
    }

    /** Throws inside any speculative body, also one that does not guess, so that a test without contention finds the mistake. */
    public static void checkNotSpeculative() {
        if (currentSpeculative() != null) {
            throw new IllegalStateException("the body of a speculative transaction cannot write past it or run another, so this call changed " +
                "nothing; use table.in(tx) or tx.table(table), or make the call outside the body");
        }
    }

    /** Runs a task as if another thread did. */
    public static void runOutside(final Runnable task) {
        runOutside(Runnable::run, task);
    }

    /** Allocates nothing. In invoker mode, callbacks run on the thread of a waiting body, but are no part of its transaction. */
    public static <T> void runOutside(final Consumer<T> task, final T argument) {
        final OptimisticTransaction waiting = replace(null);
        try {
            task.accept(argument);
        } finally {
            replace(waiting);
        }
    }

    static <T> T getOutside(final Supplier<T> task) {
        final OptimisticTransaction waiting = replace(null);
        try {
            return task.get();
        } finally {
            replace(waiting);
        }
    }

    /** Throws inside a body of the same engine or cluster, because an abort would keep the write, and a retry would repeat it. */
    static void beforeWrite(final TransactionGroup target) {
        checkNotSpeculative();
        for (OptimisticTransaction attempt = current(); attempt != null && !attempt.hasRepeatableWrites(); attempt = attempt.outer()) {
            if (attempt.group().sharesStateWith(target)) {
                throw new IllegalStateException("the body of a transaction cannot write past it, so this call changed nothing; " +
                    "use table.in(tx) or tx.table(table), or make the call outside the body");
            }
        }
    }

    /** Rejects a transaction nested in another on the same engine or cluster, or in any speculative one. */
    static void checkNotNested(final Store store) {
        checkNotSpeculative();
        for (OptimisticTransaction attempt = current(); attempt != null; attempt = attempt.outer()) {
            if (store.sharesStateWith(attempt.store())) {
                throw new IllegalStateException("a transaction was started inside the body of another, and would commit in each of its attempts; " +
                    "use the outer Transaction instead");
            }
        }
    }

    /** Makes an attempt the innermost one, and returns the one within whose body it runs, or null. {@link #exit} must follow. */
    static OptimisticTransaction enter(final OptimisticTransaction attempt) {
        final OptimisticTransaction outer = replace(attempt);
        if (attempt.isSpeculative()) {
            SPECULATIVE_COUNT.incrementAndGet();
        }
        return outer;
    }

    static void exit(final OptimisticTransaction attempt) {
        CurrentAttempt.set(attempt.outer());
        if (attempt.isSpeculative()) {
            SPECULATIVE_COUNT.decrementAndGet();
        }
    }

    private static OptimisticTransaction current() {
        return (OptimisticTransaction)CurrentAttempt.get();
    }

    private static OptimisticTransaction replace(final OptimisticTransaction attempt) {
        final OptimisticTransaction before = current();
        CurrentAttempt.set(attempt);
        return before;
    }

    private static OptimisticTransaction currentSpeculative() {
        final OptimisticTransaction attempt = SPECULATIVE_COUNT.get() == 0 ? null : current();
        return attempt != null && attempt.isSpeculative() ? attempt : null;
    }
}
