package io.cairn.fsm.salvage;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/** Divides the keys of a table into ranges, by what the log has done to the snapshot's rows there. Not thread-safe. */
public final class Coverage {
    /** Each kind holds from its key to the next. Neighbours differ. */
    private final TreeMap<byte[], Kind> starts = new TreeMap<>(Arrays::compareUnsigned);

    /** What is known of the keys in a range, unless the log has set them since. */
    public enum Kind { STORED, DELETED, LOST }

    public Coverage() {
        starts.put(KeySpan.ALL.from(), Kind.STORED);
    }

    public Coverage(final Coverage other) {
        starts.putAll(other.starts);
    }

    public boolean isAllStored() {
        return starts.size() == 1 && starts.firstEntry().getValue() == Kind.STORED;
    }

    public void set(final KeySpan keys, final Kind kind) {
        if (keys.isEmpty()) {
            return;
        }
        if (keys.to() != null) {
            starts.put(keys.to(), starts.floorEntry(keys.to()).getValue());
            starts.remove(keys.to(), kind);
        }
        startsIn(keys.from(), keys.to()).clear();
        if (keys.from().length == 0 || starts.lowerEntry(keys.from()).getValue() != kind) {
            starts.put(keys.from(), kind);
        }
    }

    /** Passes the parts of a range to the visitor, until that returns false. Returns its last result. */
    public boolean visit(final KeySpan range, final boolean isReverse, final BiPredicate<KeySpan, Kind> visitor) {
        if (range.isEmpty()) {
            return true;
        }
        final NavigableMap<byte[], Kind> parts = startsIn(starts.floorKey(range.from()), range.to());
        for (final Map.Entry<byte[], Kind> part : (isReverse ? parts.descendingMap() : parts).entrySet()) {
            if (!visitor.test(range.startingAt(part.getKey()).before(starts.higherKey(part.getKey())), part.getValue())) {
                return false;
            }
        }
        return true;
    }

    /** Returns the ranges of one kind, in order. */
    public List<KeySpan> ranges(final Kind wanted) {
        final List<KeySpan> found = new ArrayList<>();
        visit(KeySpan.ALL, false, (keys, kind) -> kind != wanted || found.add(keys));
        return found;
    }

    private NavigableMap<byte[], Kind> startsIn(final byte[] from, final byte[] to) {
        return to == null ? starts.tailMap(from, true) : starts.subMap(from, true, to, false);
    }
}
