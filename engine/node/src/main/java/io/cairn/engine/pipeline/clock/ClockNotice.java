package io.cairn.engine.pipeline.clock;

import io.cairn.engine.storage.ClockFile;

import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Builds the operator's warning about a wall clock that is far from log time. Neither that difference nor correcting the clock affects expiry, unless
 * the clock is changed while the node is down.
 */
public final class ClockNotice {
    private static final long FAR_MS = TimeUnit.SECONDS.toMillis(10);

    private ClockNotice() {
    }

    /** Returns true if the offset (log time minus wall-clock time) is large enough to warrant a warning. */
    public static boolean isFar(final long offsetMs) {
        return offsetMs != ClockFile.UNKNOWN && Math.abs(offsetMs) >= FAR_MS;
    }

    /**
     * Returns a one-line warning for the offset (log time minus wall-clock time), or an empty string if it is small. The offset is rounded, so that
     * the text rarely changes.
     */
    public static String describe(final long offsetMs) {
        if (!isFar(offsetMs)) {
            return "";
        }
        return "the wall clock of this machine is " + rounded(Math.abs(offsetMs)) + (offsetMs > 0 ? " behind" : " ahead of") +
            " log time, by which keys and sessions expire: they still expire on time, but a deadline taken from this clock comes that much " +
            (offsetMs > 0 ? "early" : "late") + "; if the wall clock is wrong, correct it while this node runs, otherwise set log.time.resync=true";
    }

    private static String rounded(final long ms) {
        final TimeUnit unit = ms >= TimeUnit.DAYS.toMillis(2) ? TimeUnit.DAYS : ms >= TimeUnit.HOURS.toMillis(2) ? TimeUnit.HOURS :
            ms >= TimeUnit.MINUTES.toMillis(2) ? TimeUnit.MINUTES : TimeUnit.SECONDS;
        return unit.convert(ms, TimeUnit.MILLISECONDS) + " " + unit.name().toLowerCase(Locale.ROOT);
    }
}
