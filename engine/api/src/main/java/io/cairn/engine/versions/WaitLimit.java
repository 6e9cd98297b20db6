package io.cairn.engine.versions;

import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Ends the current thread's waits for a remote version. The limit belongs to the thread, because callers with different timeouts share versions.
 *
 * @hidden
 */
public final class WaitLimit {
    private static final ThreadLocal<LongSupplier> CURRENT = new ThreadLocal<>();

    private WaitLimit() {
    }

    /**
     * Runs a task under a limit, and under those of the enclosing tasks.
     *
     * @param limit returns the nanoseconds that are left, or throws the call's failure.
     */
    public static <T> T within(final LongSupplier limit, final Supplier<T> task) {
        final LongSupplier outer = CURRENT.get();
        CURRENT.set(outer == null ? limit : () -> Math.min(outer.getAsLong(), limit.getAsLong()));
        try {
            return task.get();
        } finally {
            CURRENT.set(outer);
        }
    }

    /** Throws if this thread must stop waiting. Otherwise returns for how many nanoseconds it may wait. */
    public static long check() {
        final LongSupplier limit = CURRENT.get();
        return limit == null ? Long.MAX_VALUE : limit.getAsLong();
    }
}
