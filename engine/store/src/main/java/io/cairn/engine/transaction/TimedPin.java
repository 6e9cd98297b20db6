package io.cairn.engine.transaction;

import io.cairn.engine.transaction.port.Pin;
import io.cairn.engine.transaction.port.Scheduler;
import org.agrona.CloseHelper;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;

/** A pinned version that releases itself, so that a forgotten transaction holds no pages. The lock keeps the timer from closing it during a read. */
final class TimedPin implements AutoCloseable {
    private final ReentrantLock lock = new ReentrantLock();
    /** Completing it early cancels the timer. */
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    /** Null once the version is released. Guarded by the lock. */
    private Pin pinned;

    TimedPin(final Pin pinned, final Scheduler scheduler, final long lifetimeNs) {
        this.pinned = pinned;
        end.thenRun(this::releaseIfEnded);
        try {
            scheduler.completeAfter(end, lifetimeNs);
        } catch (final OutOfMemoryError noTimerThread) {
            close();
            throw noTimerThread;
        }
    }

    void onEnd(final Runnable task) {
        end.thenRun(task);
    }

    /** Returns the version, or null if it was released. Either way, {@link #exit} must follow. */
    Pin enter() {
        lock.lock();
        return pinned;
    }

    void exit() {
        lock.unlock();
        releaseIfEnded();
    }

    /** It never waits: if a reader has the lock, that reader sees the end after it unlocks. */
    private void releaseIfEnded() {
        if (end.isDone() && lock.tryLock()) {
            final Pin released = pinned;
            pinned = null;
            lock.unlock();
            CloseHelper.quietClose(released);
        }
    }

    @Override
    public void close() {
        end.complete(null);
    }
}
