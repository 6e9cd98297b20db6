package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.versions.WaitLimit;
import io.cairn.threads.TaskSchedule;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The time after which the caller of a store with a timeout stops waiting. */
public record CallDeadline(long startNs, long timeoutNs) implements LocalWrite.Deadline {
    /** Returns a deadline that starts now, or null if the timeout is 0. */
    static CallDeadline after(final long timeoutNs) {
        return timeoutNs == 0 ? null : new CallDeadline(System.nanoTime(), timeoutNs);
    }

    /** Runs a task whose waits for remote versions end after the timeout, unless that is 0. */
    public static <T> T within(final long timeoutNs, final Supplier<T> task) {
        return timeoutNs == 0 ? task.get() : WaitLimit.within(after(timeoutNs)::check, task);
    }

    private long check() {
        final long leftNs = leftNs();
        if (leftNs <= 0) {
            throw failure();
        }
        return leftNs;
    }

    @Override
    public long leftNs() {
        return timeoutNs - (System.nanoTime() - startNs);
    }

    KeyValueException failure() {
        return new KeyValueException(
            ReplyStatus.UNKNOWN, "no reply within the timeout of " + TimeUnit.NANOSECONDS.toMillis(timeoutNs) + " ms; a write may still take effect");
    }

    /** Fails a future at this deadline. Its callbacks then run on the executor, so that they cannot block the timeouts of other calls. */
    void limit(final CompletableFuture<?> future, final CallbackThreads callbacks) {
        final Callback failing = new Callback(true) {
            @Override
            void run() {
                future.completeExceptionally(failure());
            }
        };
        final Future<?> timer = TaskSchedule.TIMEOUTS.schedule(() -> callbacks.execute(failing), leftNs());
        future.whenComplete((result, failure) -> timer.cancel(false));
    }
}
