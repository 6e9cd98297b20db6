package io.cairn.engine.transaction;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The ranges that a transaction deletes in one table. Those that overlap or touch are merged. */
final class DeletedRanges {
    /** By their lower bounds. */
    private final NavigableMap<byte[], KeyBounds> ranges = new TreeMap<>(Arrays::compareUnsigned);
    /** The parts that each delete has added, by their lower bounds, and how many were added before each. */
    private final NavigableMap<byte[], Integer> ordersOfParts = new TreeMap<>(Arrays::compareUnsigned);

    void add(final KeyBounds bounds) {
        subtractFrom(bounds).forEach(part -> ordersOfParts.put(part.low(), ordersOfParts.size()));
        final Map.Entry<byte[], KeyBounds> below = ranges.floorEntry(bounds.low());
        final byte[] low = below != null && reaches(below.getValue(), bounds.low()) ? below.getKey() : bounds.low();
        final NavigableMap<byte[], KeyBounds> merged =
            bounds.high().length == 0 ? ranges.tailMap(low, true) : ranges.subMap(low, true, bounds.high(), true);
        final KeyBounds last = merged.isEmpty() ? bounds : merged.lastEntry().getValue();
        merged.clear();
        ranges.put(low, new KeyBounds(low, bounds.high().length != 0 && reaches(last, bounds.high()) ? last.high() : bounds.high()));
    }

    private static boolean reaches(final KeyBounds range, final byte[] key) {
        return range.isBelowHigh(key) || Arrays.equals(range.high(), key);
    }

    /** Returns null if the key is in no range. */
    KeyBounds containing(final byte[] key) {
        final Map.Entry<byte[], KeyBounds> below = ranges.floorEntry(key);
        return below != null && below.getValue().isBelowHigh(key) ? below.getValue() : null;
    }

    /** Returns the lowest range that overlaps the bounds, or null. */
    KeyBounds firstIn(final KeyBounds bounds) {
        if (bounds.isEmpty()) {
            return null;
        }
        final KeyBounds atLow = containing(bounds.low());
        if (atLow != null) {
            return atLow;
        }
        final Map.Entry<byte[], KeyBounds> above = ranges.ceilingEntry(bounds.low());
        return above != null && bounds.isBelowHigh(above.getKey()) ? above.getValue() : null;
    }

    /** Returns the parts of the bounds that are not deleted. */
    List<KeyBounds> subtractFrom(final KeyBounds bounds) {
        final List<KeyBounds> parts = new ArrayList<>();
        KeyBounds rest = bounds;
        for (KeyBounds range = firstIn(rest); range != null; range = firstIn(rest)) {
            parts.add(rest.beside(range.low(), true, false));
            rest = rest.beyond(range, false);
        }
        parts.add(rest);
        parts.removeIf(KeyBounds::isEmpty);
        return parts;
    }

    Collection<KeyBounds> all() {
        return ranges.values();
    }

    /** Returns a test for the keys that are in a range now. Later deletes do not change it. */
    Predicate<byte[]> deletedSoFar() {
        final int partCount = ordersOfParts.size();
        return key -> containing(key) != null && ordersOfParts.floorEntry(key).getValue() < partCount;
    }
}
