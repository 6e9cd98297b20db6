package io.cairn.engine.client.attempt;

import java.util.function.Supplier;

/** Holds the innermost attempt whose body is running on the current thread. */
public final class CurrentAttempt {
    private static final ThreadLocal<Attempt> CURRENT = new ThreadLocal<>();

    /** An attempt of a transaction. */
    public interface Attempt {
        /** See {@link CurrentAttempt#repeatably}. */
        <T> T repeatably(Supplier<T> task);
    }

    private CurrentAttempt() {
    }

    /** Returns null outside any body. */
    public static Attempt get() {
        return CURRENT.get();
    }

    public static void set(final Attempt attempt) {
        CURRENT.set(attempt);
    }

    /** Runs a task whose writes change nothing the second time, such as opening a table or closing a lock. A body may make those. */
    public static <T> T repeatably(final Supplier<T> task) {
        final Attempt attempt = CURRENT.get();
        return attempt == null ? task.get() : attempt.repeatably(task);
    }
}
