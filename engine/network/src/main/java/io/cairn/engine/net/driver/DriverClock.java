package io.cairn.engine.net.driver;

import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * The clock of an embedded media driver, which skips the pauses of its own process. After a pause the driver would otherwise time out every stream,
 * although their datagrams wait in its sockets. A running driver reads the clock many times a second. Thread-safe.
 */
final class DriverClock implements NanoClock {
    /** The most that the clock advances between two readings. */
    static final long STEP_MAX_NS = TimeUnit.SECONDS.toNanos(1);

    /** The threads take the lock only this often. */
    private static final long RECORD_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final NanoClock source;
    private volatile long recordedNs;
    private volatile long skippedNs;

    DriverClock(final NanoClock source) {
        this.source = source;
        recordedNs = source.nanoTime();
    }

    /** The source is read last, so a pause between the three reads is seen as a pause. */
    @Override
    public long nanoTime() {
        final long lastNs = recordedNs;
        final long offsetNs = skippedNs;
        final long nowNs = source.nanoTime();
        return nowNs - lastNs < RECORD_INTERVAL_NS ? nowNs - offsetNs : advance();
    }

    private synchronized long advance() {
        final long nowNs = source.nanoTime();
        skippedNs += Math.max(0, nowNs - recordedNs - STEP_MAX_NS);
        recordedNs = nowNs;
        return nowNs - skippedNs;
    }
}
