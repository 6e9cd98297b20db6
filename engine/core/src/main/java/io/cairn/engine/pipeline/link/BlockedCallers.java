package io.cairn.engine.pipeline.link;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that are inside a blocking command of one client, where callers run the fsync. Those without a command in flight have their reply and
 * are waking up, and most of them will send another. A caller that sees several of them parks without running the engine, so that the last ones
 * append and fsync for all. If those leave without another command, the very last wakes the engine's thread.
 * <p>
 * Any thread. This only chooses when an fsync begins. The count in flight may be stale, so a wake-up can be missed; the engine's thread then finds
 * the commands by itself, because it parks for a millisecond at a time while the node is in use.
 */
public final class BlockedCallers {
    /** The last caller but one begins the group, so that the last need not wake the engine's thread as it returns. */
    private static final int WAKING_MIN = 2;

    private final AtomicInteger count = new AtomicInteger();
    private volatile boolean isDeferred;

    /** A caller begins to wait for its command. */
    public void enter() {
        count.incrementAndGet();
    }

    /** @return true if the caller may park and leave its command to those that are waking up; else it must run or wake the engine. */
    public boolean tryDefer(final int inFlight) {
        final boolean defers = count.get() - inFlight >= WAKING_MIN;
        if (isDeferred != defers) {
            isDeferred = defers;
        }
        return defers;
    }

    /** A caller returns. @return true if it must wake the engine, because commands were left to it. */
    public boolean leave(final int inFlight) {
        if (count.decrementAndGet() > inFlight || !isDeferred) {
            return false;
        }
        isDeferred = false;
        return true;
    }

    int count() {
        return count.get();
    }
}
