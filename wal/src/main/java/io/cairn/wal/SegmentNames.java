package io.cairn.wal;

import java.util.regex.Pattern;

/**
 * Builds and parses the names of segment files. Numbers have 20 decimal digits, so that names sort in numeric order.
 * <ul>
 * <li>{@code spare-<segmentId>.tmp}: being prepared.</li>
 * <li>{@code spare-<segmentId>.wal}: prepared, or in use but not yet activated.</li>
 * <li>{@code <baseIndex>-<segmentId>.wal}: activated, with a durable header.</li>
 * <li>{@code piece-<baseIndex>-<segmentId>.tmp}: no part of the log, but kept for its next copy.</li>
 * </ul>
 */
final class SegmentNames {
    static final String SUFFIX = ".wal";
    static final String TEMPORARY_SUFFIX = ".tmp";
    static final String SPARE_PREFIX = "spare-";
    static final String PIECE_PREFIX = "piece-";

    private static final int DIGITS = 20;
    private static final Pattern ACTIVE = Pattern.compile("0\\d{19}-0\\d{19}\\.wal");
    private static final Pattern SPARE = Pattern.compile("spare-0\\d{19}\\.(wal|tmp)");

    private SegmentNames() {
    }

    static String active(final long baseIndex, final long segmentId) {
        return digits(baseIndex) + "-" + digits(segmentId) + SUFFIX;
    }

    static String spare(final long segmentId) {
        return SPARE_PREFIX + digits(segmentId) + SUFFIX;
    }

    static String temporary(final long segmentId) {
        return SPARE_PREFIX + digits(segmentId) + TEMPORARY_SUFFIX;
    }

    static String piece(final long baseIndex, final long segmentId) {
        return PIECE_PREFIX + digits(baseIndex) + "-" + digits(segmentId) + TEMPORARY_SUFFIX;
    }

    static boolean isActive(final String name) {
        return ACTIVE.matcher(name).matches();
    }

    static boolean isSpare(final String name) {
        return SPARE.matcher(name).matches();
    }

    static boolean isTemporary(final String name) {
        return isSpare(name) && name.endsWith(TEMPORARY_SUFFIX);
    }

    static long baseIndex(final String activeName) {
        return Long.parseLong(activeName.substring(0, DIGITS));
    }

    static long segmentId(final String name) {
        final int from = isActive(name) ? DIGITS + 1 : SPARE_PREFIX.length();
        return Long.parseLong(name.substring(from, from + DIGITS));
    }

    private static String digits(final long number) {
        final String digits = Long.toString(number);
        return "0".repeat(DIGITS - digits.length()) + digits;
    }
}
