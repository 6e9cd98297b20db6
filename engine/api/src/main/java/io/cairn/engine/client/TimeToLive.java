package io.cairn.engine.client;

import io.cairn.fsm.KeyValueCommands;

import java.time.Duration;
import java.util.Objects;

/**
 * The rule for every call that takes a time to live: it is at least one millisecond, or {@link #NONE}. Zero is refused, because a time that was
 * computed and has run out must not keep a key for ever.
 */
public final class TimeToLive {
    /** The time to live of a key that never expires. */
    public static final Duration NONE = Duration.ofMillis(KeyValueCommands.NO_EXPIRY);

    private TimeToLive() {
    }

    /**
     * Returns the duration in whole milliseconds, for the calls that take those. {@link #NONE} gives {@link KeyValueCommands#NO_EXPIRY}.
     *
     * @throws IllegalArgumentException if the duration is less than one millisecond.
     */
    public static long ms(final Duration timeToLive) {
        Objects.requireNonNull(timeToLive, "timeToLive is null; pass TimeToLive.NONE for a key that never expires");
        if (timeToLive.compareTo(NONE) >= 0) {
            return KeyValueCommands.NO_EXPIRY;
        }
        final long ms = timeToLive.toMillis();
        if (ms <= 0) {
            throw new IllegalArgumentException("a time to live is at least one millisecond, not " + timeToLive +
                "; skip or delete a key that has expired, or pass TimeToLive.NONE for one that never does");
        }
        return ms;
    }
}
