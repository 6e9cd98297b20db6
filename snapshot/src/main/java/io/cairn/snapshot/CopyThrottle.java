package io.cairn.snapshot;

import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.wal.io.IoBudget;

import java.nio.file.Path;
import java.util.function.LongPredicate;

/**
 * Limits the rate of a copy by parking its thread, and aborts the copy if that thread is interrupted. Not thread-safe.
 *
 * @hidden
 */
public final class CopyThrottle implements ReadPace {
    private final Pacer pacer;
    private final boolean isLimited;
    private final Path target;
    private final LongPredicate keepWaiting = nowNs -> {
        checkInterrupt();
        return true;
    };
    /** Gets the size of each read, and returns true to skip the wait after it; null while no copy is running. */
    private LongPredicate urgency;

    /**
     * Creates a throttle.
     *
     * @param bytesPerSecond the rate limit, or 0 for none.
     * @param budget the I/O budget of a log in this process, or null. It applies only if there is a rate limit.
     * @param target the destination of the copy, used in error messages.
     */
    public CopyThrottle(final long bytesPerSecond, final IoBudget budget, final Path target) {
        isLimited = bytesPerSecond > 0;
        pacer = new Pacer(bytesPerSecond, isLimited ? budget : null, System::nanoTime);
        this.target = target;
    }

    /** Returns true if the copy has a rate limit and should therefore keep its disk load low. */
    public boolean isLimited() {
        return isLimited;
    }

    @Override
    public void onRead(final long bytes) {
        if (urgency != null && urgency.test(bytes)) {
            checkInterrupt();
            pacer.await(0, 0, nowNs -> false);
            pacer.reset();
        } else {
            pacer.await(bytes, Long.MAX_VALUE, keepWaiting);
        }
    }

    void suspendWhile(final LongPredicate value) {
        urgency = value;
    }

    void checkInterrupt() {
        if (Thread.currentThread().isInterrupted()) {
            throw new SnapshotException("the copy to " + target + " was interrupted; earlier copies are intact, copy again for the rest");
        }
    }
}
