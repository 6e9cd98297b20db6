package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The time after which the caller of a store with a timeout stops waiting. */
record CallDeadline(long startNs, long timeoutNs) {
    /** Returns a deadline that starts now, or null if the timeout is 0. */
    static CallDeadline after(final long timeoutNs) {
        return timeoutNs == 0 ? null : new CallDeadline(System.nanoTime(), timeoutNs);
    }

    long leftNs() {
        return timeoutNs - (System.nanoTime() - startNs);
    }

    KeyValueException failure() {
        return new KeyValueException(
            ReplyStatus.UNKNOWN, "no reply within the timeout of " + TimeUnit.NANOSECONDS.toMillis(timeoutNs) + " ms; a write may still take effect");
    }

    /** Fails a future at this deadline. Its callbacks then run in the common pool, so that they cannot block the JDK's timer thread. */
    void limit(final CompletableFuture<?> future) {
        final CompletableFuture<Void> timer = new CompletableFuture<Void>().orTimeout(leftNs(), TimeUnit.NANOSECONDS);
        timer.exceptionallyAsync(timeout -> {
            future.completeExceptionally(failure());
            return null;
        });
        future.whenComplete((result, failure) -> timer.complete(null));
    }
}
