package io.cairn.engine.pipeline.local;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the platform threads that are inside a blocking command, so that they can share one fsync when callers run the engine. A counted thread with
 * no command in flight has its reply, is waking up, and will probably send another command. A caller that sees several such threads parks without
 * running the engine, and the last ones append and fsync for everyone. If those return without another command, the very last wakes the engine's
 * thread.
 *
 * <p>Thread safe. This class affects only when an fsync begins. The in-flight count may be stale, so a wake-up can be missed. The engine's thread
 * then finds the commands within a millisecond, its park timeout on an active node.
 */
public final class BlockedCallers {
    /**
     * A caller defers only if at least this many others are waking up. With 2, the second to last caller starts the group commit, so the last one
     * need not wake the engine's thread.
     */
    private static final int WAKING_MIN = 2;

    private final AtomicInteger count = new AtomicInteger();
    /** True if the last caller to decide has left its command to the others, and none of them has woken the engine since. */
    private volatile boolean isDeferred;

    /** Counts a caller that starts to wait for its command. */
    public void enter() {
        count.incrementAndGet();
    }

    /** Returns true if the caller may park and leave its command to the callers that are waking up. Otherwise it must run or wake the engine. */
    public boolean tryDefer(final int inFlight) {
        final boolean defers = count.get() - inFlight >= WAKING_MIN;
        if (isDeferred != defers) {
            isDeferred = defers;
        }
        return defers;
    }

    /** Counts a caller out. Returns true if it must wake the engine, because other callers have deferred their commands to it. */
    public boolean leave(final int inFlight) {
        if (count.decrementAndGet() > inFlight || !isDeferred) {
            return false;
        }
        isDeferred = false;
        return true;
    }

    public int count() {
        return count.get();
    }
}
