package io.cairn.engine.transaction;

import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Ranges in which a transaction has read every stored row, and has deleted or replaced it. Later range reads skip them. Otherwise a transaction that
 * drains a queue, by reading and deleting its first row again and again, would take quadratic time.
 */
final class HiddenRanges {
    /** The lowest and the highest key of each range. They do not overlap. */
    private NavigableMap<byte[], byte[]> ranges = Collections.emptyNavigableMap();
    /** The ranges that reads skip. */
    private final HiddenRanges skipped;

    HiddenRanges() {
        skipped = this;
    }

    /** Creates the ranges of one unchecked lookup, which skips those of earlier lookups. Its own count only after {@link #share}. */
    HiddenRanges(final HiddenRanges earlier) {
        skipped = earlier;
    }

    /** Passes the ranges of an unchecked lookup on to later ones. */
    void share() {
        ranges.forEach(skipped::add);
    }

    void add(final byte[] lowest, final byte[] highest) {
        if (ranges.isEmpty()) {
            ranges = new TreeMap<>(KeyBounds.ORDER);
        }
        final Map.Entry<byte[], byte[]> first = containing(lowest);
        final Map.Entry<byte[], byte[]> last = containing(highest);
        ranges.subMap(lowest, true, highest, true).clear();
        ranges.put(first == null ? lowest : first.getKey(), last == null ? highest : last.getValue());
    }

    private Map.Entry<byte[], byte[]> containing(final byte[] key) {
        final Map.Entry<byte[], byte[]> range = ranges.floorEntry(key);
        return range != null && Arrays.compareUnsigned(key, range.getValue()) <= 0 ? range : null;
    }

    /** Returns the first range in a direction that overlaps the bounds, as its first and last key in that direction; null if there is none. */
    Map.Entry<byte[], byte[]> first(final KeyBounds bounds, final boolean isReversed) {
        if (skipped != this) {
            return skipped.first(bounds, isReversed);
        }
        if (ranges.isEmpty()) {
            return null;
        }
        Map.Entry<byte[], byte[]> range = isReversed ? bounds.lastBelowHigh(ranges) : containing(bounds.low());
        if (range == null) {
            range = ranges.ceilingEntry(bounds.low());
        }
        if (range == null || !bounds.isBelowHigh(range.getKey()) || Arrays.compareUnsigned(range.getValue(), bounds.low()) < 0) {
            return null;
        }
        return isReversed ? Map.entry(range.getValue(), range.getKey()) : range;
    }

    void clear() {
        ranges = Collections.emptyNavigableMap();
    }
}
