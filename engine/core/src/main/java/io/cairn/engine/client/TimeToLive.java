package io.cairn.engine.client;

import java.time.Duration;

/** Converts a time to live to the milliseconds that commands carry. */
public final class TimeToLive {
    private TimeToLive() {
    }

    /**
     * Returns the duration in whole milliseconds. {@link Duration#ZERO} gives 0, which means no expiry.
     *
     * @throws IllegalArgumentException if the duration is negative, or positive but less than one millisecond.
     */
    public static long ms(final Duration timeToLive) {
        if (timeToLive.isZero()) {
            return 0;
        }
        final long ms = timeToLive.toMillis();
        if (ms <= 0) {
            throw new IllegalArgumentException("a time to live is at least one millisecond, not " + timeToLive + "; Duration.ZERO for never");
        }
        return ms;
    }
}
