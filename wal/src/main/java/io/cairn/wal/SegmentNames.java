package io.cairn.wal;

/**
 * Builds and parses the names of segment files. Numbers have 20 decimal digits, so that names sort in numeric order.
 * <ul>
 * <li>{@code spare-<segmentId>.tmp}: being prepared.</li>
 * <li>{@code spare-<segmentId>.wal}: prepared, or in use but not yet activated.</li>
 * <li>{@code <baseIndex>-<segmentId>.wal}: activated, with a durable header.</li>
 * </ul>
 */
final class SegmentNames {
    static final String SUFFIX = ".wal";
    static final String TEMPORARY_SUFFIX = ".tmp";
    static final String SPARE_PREFIX = "spare-";

    private static final int DIGITS = 20;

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

    static boolean isActive(final String name) {
        return name.length() == 2 * DIGITS + 1 + SUFFIX.length() &&
            name.endsWith(SUFFIX) &&
            name.charAt(DIGITS) == '-' &&
            isNumber(name, 0) &&
            isNumber(name, DIGITS + 1);
    }

    static boolean isSpare(final String name) {
        final boolean hasSuffix = name.endsWith(SUFFIX) || name.endsWith(TEMPORARY_SUFFIX);
        return name.startsWith(SPARE_PREFIX) &&
            hasSuffix &&
            name.length() == SPARE_PREFIX.length() + DIGITS + SUFFIX.length() &&
            isNumber(name, SPARE_PREFIX.length());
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

    private static boolean isNumber(final String name, final int from) {
        for (int i = from; i < from + DIGITS; i++) {
            if (name.charAt(i) < '0' || name.charAt(i) > '9') {
                return false;
            }
        }
        return name.charAt(from) == '0';
    }

    private static String digits(final long number) {
        return String.format("%0" + DIGITS + "d", number);
    }
}
