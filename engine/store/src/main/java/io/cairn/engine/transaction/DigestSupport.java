package io.cairn.engine.transaction;

import io.cairn.engine.transaction.port.Scheduler;

import java.util.concurrent.TimeUnit;

/**
 * Remembers for a while that the store has refused conditions with digests, so that not every commit pays for a refusal. It is only advice: both
 * forms of a condition mean the same. Thread-safe.
 */
final class DigestSupport {
    static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);

    private final Scheduler scheduler;
    private volatile long refusalNs;
    private volatile boolean isRefused;

    DigestSupport(final Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    boolean isLikely() {
        if (isRefused && scheduler.nanoTime() - refusalNs >= RETRY_NS) {
            isRefused = false;
        }
        return !isRefused;
    }

    void onRefusal() {
        refusalNs = scheduler.nanoTime();
        isRefused = true;
    }
}
