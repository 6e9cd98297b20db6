package io.cairn.snapshot;

import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.pace.ClientActivity;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.wal.io.IoBudget;

import java.nio.file.Path;
import java.util.function.LongPredicate;

/**
 * Limits the rate of a copy by parking its thread, and aborts the copy if that thread is interrupted. A limit that only protects the clients of the
 * source is lifted while they are idle. Not thread-safe.
 *
 * @hidden
 */
public final class CopyThrottle implements ReadPace {
    /** How soon a parked copy notices that the clients have stopped. */
    private static final long PARK_MAX_NS = 10_000_000L;

    private final Pacer pacer;
    private final ClientActivity clients;
    private final boolean isLimited;
    private final Path target;
    private final LongPredicate keepWaiting = this::keepWaiting;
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
        this(bytesPerSecond, budget, ClientActivity.alwaysBusy(), target);
    }

    /** Creates a throttle whose limit applies only while the given clients are busy. */
    public CopyThrottle(final long bytesPerSecond, final IoBudget budget, final ClientActivity clients, final Path target) {
        this.clients = clients;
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
            pacer.await(bytes, PARK_MAX_NS, keepWaiting);
        }
    }

    private boolean keepWaiting(final long nowNs) {
        checkInterrupt();
        if (isLimited && clients.isIdle(nowNs)) {
            pacer.reset();
            return false;
        }
        return true;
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
