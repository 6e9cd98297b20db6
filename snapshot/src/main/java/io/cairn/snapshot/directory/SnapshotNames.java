package io.cairn.snapshot.directory;

import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Builds and parses the names in the snapshot directory. {@code <index>-<term>-<created>} is a published snapshot. A name with a suffix is never read
 * as one:
 * <ul>
 * <li>{@code .tmp} is being written, and is deleted at open.</li>
 * <li>{@code .deleting} is being deleted, and is deleted at open.</li>
 * <li>{@code .damaged} is quarantined for inspection, until retention deletes it or a later start finds it intact.</li>
 * </ul>
 */
public final class SnapshotNames {
    public static final String TMP = ".tmp";
    public static final String DELETING = ".deleting";
    public static final String DAMAGED = ".damaged";
    private static final int INDEX_DIGITS = 19;
    private static final int TERM_DIGITS = 10;
    private static final int CREATED_DIGITS = 13;
    private static final Pattern NUMBER = Pattern.compile("\\d{1,19}");
    private static final Pattern PATH_COMPONENT = Pattern.compile("\\.*[\\w-][\\w.-]*");

    private SnapshotNames() {
    }

    public static String of(final long index, final long term, final long createdMs) {
        return padded(index, INDEX_DIGITS) + '-' + padded(term, TERM_DIGITS) + '-' + padded(createdMs, CREATED_DIGITS);
    }

    /** Returns true if the name has the form produced by {@link #of}. */
    public static boolean isSnapshot(final String name) {
        final String[] parts = name.split("-", -1);
        return parts.length == 3 && isNumber(parts[0], INDEX_DIGITS) && isNumber(parts[1], TERM_DIGITS) && isNumber(parts[2], CREATED_DIGITS);
    }

    /** Returns true if the name has the form produced by {@link #of}, followed by {@code suffix}. */
    public static boolean isSnapshot(final String name, final String suffix) {
        return name.endsWith(suffix) && isSnapshot(name.substring(0, name.length() - suffix.length()));
    }

    /** Returns the log index in a snapshot name, or -1 if the name is not valid. */
    public static long index(final String name) {
        return isSnapshot(name) ? Long.parseLong(name.substring(0, name.indexOf('-'))) : -1;
    }

    /**
     * Returns true if the name is a valid path within a snapshot: components separated by {@code /} that consist of letters, digits and {@code . _
     * -}, but not of dots alone.
     */
    public static boolean isFileName(final String name) {
        return name.length() <= 255 && Arrays.stream(name.split("/", -1)).allMatch(PATH_COMPONENT.asMatchPredicate());
    }

    private static boolean isNumber(final String text, final int minDigits) {
        final boolean hasExcessPadding = text.length() > minDigits && text.charAt(0) == '0';
        if (text.length() < minDigits || hasExcessPadding || !NUMBER.matcher(text).matches()) {
            return false;
        }
        return text.length() < 19 || text.compareTo("9223372036854775807") <= 0;
    }

    private static String padded(final long value, final int digits) {
        final String text = Long.toString(value);
        return "0".repeat(Math.max(0, digits - text.length())) + text;
    }
}
