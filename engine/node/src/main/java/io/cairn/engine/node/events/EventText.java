package io.cairn.engine.node.events;

import io.aeron.exceptions.AeronException;

import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Formats sizes, durations and errors as single-line text for log messages. */
final class EventText {
    private static final int UNIT_SHIFT = 10;
    private static final String[] UNITS = {"bytes", "KiB", "MiB", "GiB", "TiB"};
    private static final long SECONDS_FROM_MS = 2000;
    private static final long MINUTES_FROM_MS = 120_000;

    private EventText() {
    }

    static String oneLine(final String text) {
        return text.strip().replaceAll("\\s*[\\r\\n]+\\s*", " ");
    }

    /** Formats a size in the smallest binary unit in which it is below 10,240. */
    static String bytes(final long bytes) {
        int unit = 0;
        long amount = bytes;
        while (amount >= 10 << UNIT_SHIFT && unit < UNITS.length - 1) {
            amount >>= UNIT_SHIFT;
            unit++;
        }
        return amount + " " + UNITS[unit];
    }

    /** Formats a ratio with one decimal place. */
    static String ratio(final double value) {
        return Double.toString(Math.round(10 * value) / 10.0);
    }

    static String duration(final long durationNs) {
        final long ms = TimeUnit.NANOSECONDS.toMillis(durationNs);
        if (ms >= MINUTES_FROM_MS) {
            return TimeUnit.MILLISECONDS.toMinutes(ms) + " minutes";
        }
        return ms < SECONDS_FROM_MS ? ms + " ms" : String.format(Locale.ROOT, "%.1f s", ms / 1000.0);
    }

    /** Formats an error. Messages of Cairn and Aeron exceptions stand alone; others are prefixed with the exception's class name. */
    static String describe(final Throwable error) {
        final String message = error.getMessage();
        if (message == null) {
            return error.getClass().getSimpleName();
        }
        final boolean isForPeople = error.getClass().getName().startsWith("io.cairn.") || error instanceof AeronException;
        return oneLine(isForPeople ? message : error.getClass().getSimpleName() + ": " + message);
    }
}
