package io.cairn.engine.replay;

import io.cairn.engine.client.EngineException;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extracts indices and digests from the text or JSON output of {@code cairn wal replay}, {@code cairn kv digest}, {@code cairn cluster digest} and
 * {@code cairn cluster status}. Other text is ignored.
 */
public final class DigestList {
    private static final Pattern LINE = Pattern.compile("\\bindex=(\\d+)\\b[^\\n]*?\\bdigest=([0-9a-f]{16})\\b");
    private static final Pattern COLUMN = Pattern.compile("\\b([0-9a-f]{16})@(\\d+)\\b");
    private static final Pattern JSON =
        Pattern.compile("\"index\":\\s*(\\d+),\\s*(?:\"term\":\\s*\\d+,\\s*)?\"(?:digest|value)\":\\s*\"([0-9a-f]{16})\"");

    private DigestList() {
    }

    /**
     * Returns the digests in the text by index; empty if there are none.
     *
     * @throws EngineException if the text has two different digests for one index.
     */
    public static NavigableMap<Long, Long> of(final String text) {
        final NavigableMap<Long, Long> digests = new TreeMap<>();
        final Map<Pattern, Integer> indexGroups = Map.of(LINE, 1, JSON, 1, COLUMN, 2);
        indexGroups.forEach((pattern, group) -> {
            for (final Matcher matcher = pattern.matcher(text); matcher.find();) {
                put(digests, matcher.group(group), matcher.group(3 - group));
            }
        });
        return digests;
    }

    private static void put(final Map<Long, Long> digests, final String index, final String digest) {
        final Long before = digests.put(Long.parseLong(index), Long.parseUnsignedLong(digest, 16));
        if (before != null && before != Long.parseUnsignedLong(digest, 16)) {
            throw new EngineException("there are two digests of entry " + index + ": " + String.format("%016x", before) + " and " + digest);
        }
    }
}
