package io.cairn.snapshot;

import io.cairn.snapshot.pace.Pacer;
import io.cairn.wal.io.IoBudget;

import java.nio.file.Path;
import java.util.function.LongPredicate;

/** Limits the rate of a copy by parking its thread, and ends the copy when that thread is interrupted. One thread. */
public final class CopyThrottle implements ReadPace {
    private final Pacer pacer;
    private final boolean isLimited;
    private final Path target;
    private final LongPredicate keepWaiting = nowNs -> {
        checkInterrupt();
        return true;
    };

    /**
     * Creates a throttle.
     *
     * @param bytesPerSecond 0 for no limit.
     * @param budget         of a log in this process, which a limited copy also yields to; null for none.
     * @param target         of the copy, for messages.
     */
    public CopyThrottle(final long bytesPerSecond, final IoBudget budget, final Path target) {
        isLimited = bytesPerSecond > 0;
        pacer = new Pacer(bytesPerSecond, isLimited ? budget : null, System::nanoTime);
        this.target = target;
    }

    /**
     * Tells whether the copy should spare the disk.
     *
     * @return true if there is a rate limit.
     */
    public boolean isLimited() {
        return isLimited;
    }

    @Override
    public void onRead(final long bytes) {
        pacer.await(bytes, Long.MAX_VALUE, keepWaiting);
    }

    void checkInterrupt() {
        if (Thread.currentThread().isInterrupted()) {
            throw new SnapshotException("the copy to " + target + " was interrupted; earlier copies are intact, copy again for the rest");
        }
    }
}
