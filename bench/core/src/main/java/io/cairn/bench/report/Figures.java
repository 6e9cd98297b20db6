package io.cairn.bench.report;

import java.util.Locale;

/** Formats numbers for reports, with three significant digits, units and thousands separators, independently of the locale. */
public final class Figures {
    private static final String[] TIME_UNITS = {"ns", "µs", "ms", "s"};
    private static final String[] BYTE_UNITS = {"B", "KiB", "MiB", "GiB", "TiB"};

    private Figures() {
    }

    /** Formats a duration, such as {@code 1.25 µs}. */
    public static String nanos(final double nanos) {
        double value = nanos;
        int unit = 0;
        while (unit < TIME_UNITS.length - 1 && value >= 999.5) {
            value /= 1000;
            unit++;
        }
        final boolean isWhole = value == Math.rint(value) || value >= 99.95;
        return (unit == 0 ? String.format(Locale.ROOT, isWhole ? "%.0f" : "%.1f", value) : threeDigits(value)) + ' ' + TIME_UNITS[unit];
    }

    /** Formats a duration without trailing zeros, such as {@code 1.5 ms} or {@code 1 s}. */
    static String roundNanos(final double nanos) {
        return nanos(nanos).replaceFirst("(\\.\\d*[1-9])0+ |\\.0+ ", "$1 ");
    }

    /** Formats a time offset within a run, such as {@code 12.345 s}. */
    static String seconds(final long nanos) {
        return String.format(Locale.ROOT, "%.3f s", nanos / 1e9);
    }

    /** Formats a size, such as {@code 64.0 MiB}. */
    public static String bytes(final double bytes) {
        double value = bytes;
        int unit = 0;
        while (unit < BYTE_UNITS.length - 1 && value >= 1024) {
            value /= 1024;
            unit++;
        }
        return (unit == 0 ? String.format(Locale.ROOT, "%.0f", value) : threeDigits(value)) + ' ' + BYTE_UNITS[unit];
    }

    /** Formats a count or a rate, such as {@code 1,000,000}. */
    public static String count(final double value) {
        return String.format(Locale.ROOT, "%,.0f", value);
    }

    /** Returns an enum constant as files and command lines spell it. */
    public static String name(final Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /** Formats a ratio, such as {@code 1.08 ×}. */
    public static String ratio(final double value) {
        return value < 0.005 ? "< 0.01 ×" : threeDigits(value) + " ×";
    }

    /**
     * Formats allocated bytes per operation precisely enough to tell zero from almost zero, such as {@code 0}, {@code 0.004} or {@code 24.0}. Null
     * means not measured and is shown as a dash.
     */
    public static String bytesPerOperation(final Double value) {
        if (value == null) {
            return "–";
        }
        if (value < 0.0005) {
            return "0";
        }
        return value < 1 ? String.format(Locale.ROOT, "%.3f", value) : threeDigits(value);
    }

    static String threeDigits(final double value) {
        if (value >= 99.95) {
            return String.format(Locale.ROOT, "%,.0f", value);
        }
        return String.format(Locale.ROOT, value >= 9.995 ? "%.1f" : "%.2f", value);
    }
}
