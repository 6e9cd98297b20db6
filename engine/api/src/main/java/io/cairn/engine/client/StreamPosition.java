package io.cairn.engine.client;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies the last log entry that a copy, a query or a stream includes. Store it atomically with the data, as {@link #toString()} or as its three
 * numbers. A stream that starts from it delivers exactly the later entries, or throws {@link PositionLostException}.
 *
 * <p>An index alone is not enough, because other entries can take it after a restore or a power loss.
 *
 * @param historyId the history of the store, which a restore replaces.
 * @param index the entry's index; 0 before the first entry.
 * @param term the entry's term, which differs from that of any entry that takes its place; 0 before the first entry.
 */
public record StreamPosition(long historyId, long index, long term) {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,18})-([0-9]{1,18})-([0-9a-fA-F]{16})");

    /** Throws {@link IllegalArgumentException} if the numbers cannot identify an entry. */
    public StreamPosition {
        final boolean isTermValid = index == 0 ? term == 0 : term > 0;
        if (historyId == 0 || index < 0 || index == Long.MAX_VALUE || !isTermValid) {
            throw new IllegalArgumentException(
                "history " + Long.toHexString(historyId) + ", index " + index + " and term " + term + " are no position; use one that Cairn gave");
        }
    }

    /**
     * Reads the result of {@link #toString()}, ignoring white space around it.
     *
     * @throws IllegalArgumentException if the text is no position, or is truncated.
     */
    public static StreamPosition parse(final String text) {
        final Matcher parts = TEXT.matcher(text.strip());
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + text.strip() + "' is no position; it must be INDEX-TERM-HISTORY, as 4712-3-5d1c0e7a9b24f680");
        }
        return new StreamPosition(Long.parseUnsignedLong(parts.group(3), 16), Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)));
    }

    /** Returns {@code INDEX-TERM-HISTORY}, which every later release can {@link #parse}. The history has 16 hexadecimal digits. */
    @Override
    public String toString() {
        return index + "-" + term + "-" + HexFormat.of().toHexDigits(historyId);
    }
}
