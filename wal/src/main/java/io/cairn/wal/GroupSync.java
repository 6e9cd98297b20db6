package io.cairn.wal;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Passes the role of the Syncer among the threads that use a {@link LogStore}. A caller that needs an fsync takes the role if it is free, and syncs
 * all that is published. The others wait, and return without an fsync of their own if that one covered them. Thread-safe.
 *
 * <p>Batches are counted, because an index can be used again after a deletion.
 */
final class GroupSync {
    private final WriteAheadLog log;
    private final Runnable onSynced;
    private final ReentrantLock role = new ReentrantLock();
    private final ReentrantLock waiting = new ReentrantLock();
    private final Condition changed = waiting.newCondition();
    /** Written by the Sequencer. */
    private volatile long publishedCount;
    /** Written by the Syncer. */
    private volatile long durableCount;
    /** The threads in {@link #await}. Changed under {@link #waiting}. */
    private volatile int followerCount;

    /** @param onSynced runs after each fsync, before any caller returns from it. */
    GroupSync(final WriteAheadLog log, final Runnable onSynced) {
        this.log = log;
        this.onSynced = onSynced;
    }

    /** Counts a batch that has been published, and returns its number. Sequencer only. */
    long onPublished() {
        return ++publishedCount;
    }

    long publishedCount() {
        return publishedCount;
    }

    void awaitDurable(final long batch) {
        while (durableCount < batch) {
            if (!role.hasQueuedThreads() && role.tryLock()) {
                try {
                    if (durableCount < batch) {
                        sync();
                    }
                } finally {
                    unlock();
                }
            } else {
                awaitSyncer(batch);
            }
        }
    }

    private void awaitSyncer(final long batch) {
        waiting.lock();
        try {
            while (durableCount < batch && (role.isLocked() || role.hasQueuedThreads())) {
                changed.awaitUninterruptibly();
            }
        } finally {
            waiting.unlock();
        }
    }

    /** Fsyncs all published batches. The caller must have the role. */
    void sync() {
        final long count = publishedCount;
        log.force();
        onSynced.run();
        durableCount = count;
    }

    /** Runs an action in the role of the Syncer. */
    void asSyncer(final Runnable action) {
        lock();
        try {
            action.run();
        } finally {
            unlock();
        }
    }

    /** Takes the role of the Syncer, until {@link #unlock}. */
    void lock() {
        role.lock();
    }

    void unlock() {
        role.unlock();
        signal();
    }

    /** Waits for a condition that only a Syncer changes, or a thread that then calls {@link #wakeFollowers}. Returns false after the timeout. */
    boolean await(final BooleanSupplier condition, final long timeoutNs) throws InterruptedException {
        waiting.lockInterruptibly();
        followerCount++;
        try {
            for (long leftNs = timeoutNs; !condition.getAsBoolean(); leftNs = changed.awaitNanos(leftNs)) {
                if (leftNs <= 0) {
                    return false;
                }
            }
            return true;
        } finally {
            followerCount--;
            waiting.unlock();
        }
    }

    void wakeFollowers() {
        if (followerCount > 0) {
            signal();
        }
    }

    private void signal() {
        waiting.lock();
        try {
            changed.signalAll();
        } finally {
            waiting.unlock();
        }
    }
}
