package io.cairn.wal;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The faulty ranges of a log, sorted by index. Recovery and then the Syncer modify them. Any thread may read them, because the array is copied on
 * write.
 */
final class FaultyRanges {
    static final long NONE = Long.MAX_VALUE;

    private static final FaultyRange[] EMPTY = {};

    /** Sorted by first index. A published array is never modified. */
    private volatile FaultyRange[] ranges = EMPTY;
    /** The first index of the first range, or {@link #NONE}. Written after {@link #ranges}. */
    private volatile long firstFaultyIndex = NONE;
    /** The indexes of the repaired configuration entries that their segments' indexes may lack. Copy-on-write. */
    private volatile long[] repairedConfigurations = {};

    /** Returns false if the index is below all faulty ranges. This check is cheap enough to run for every entry that is read. */
    boolean mayContain(final long index) {
        return index >= firstFaultyIndex;
    }

    FaultyRange find(final long index) {
        if (index < firstFaultyIndex) {
            return null;
        }
        for (final FaultyRange range : ranges) {
            if (index >= range.first() && index <= range.last()) {
                return range;
            }
        }
        return null;
    }

    /** Returns the range that contains {@code index}, or else the first range after it, or null if there is none. */
    FaultyRange firstAtOrAfter(final long index) {
        for (final FaultyRange range : ranges) {
            if (range.last() >= index) {
                return range;
            }
        }
        return null;
    }

    boolean isAnyIn(final Segment segment) {
        for (final FaultyRange range : ranges) {
            if (range.segment() == segment) {
                return true;
            }
        }
        return false;
    }

    List<FaultyRange> inSegment(final Segment segment) {
        return Arrays.stream(ranges).filter(range -> range.segment() == segment).toList();
    }

    FaultyRange[] all() {
        return ranges;
    }

    int count() {
        return ranges.length;
    }

    void replaceIn(final Segment segment, final List<FaultyRange> found) {
        publish(Stream.concat(Arrays.stream(ranges).filter(range -> range.segment() != segment), found.stream()));
    }

    /** Replaces one range with another, or removes the range if {@code now} is null. */
    void replace(final FaultyRange before, final FaultyRange now) {
        publish(Arrays.stream(ranges).map(range -> range == before ? now : range).filter(range -> range != null));
    }

    void removeFrom(final long index) {
        publish(Arrays.stream(ranges).filter(range -> range.first() < index));
        repairedConfigurations = Arrays.stream(repairedConfigurations).filter(at -> at < index).toArray();
    }

    void removeBelow(final long index) {
        publish(Arrays.stream(ranges).filter(range -> range.last() >= index));
    }

    private void publish(final Stream<FaultyRange> unsorted) {
        final FaultyRange[] all = unsorted.sorted(Comparator.comparingLong(FaultyRange::first)).toArray(FaultyRange[]::new);
        ranges = all;
        firstFaultyIndex = all.length == 0 ? NONE : all[0].first();
    }

    /** Records a repaired configuration entry, which is missing from its segment's index. */
    void onConfigurationRepaired(final long index) {
        final long[] grown = Arrays.copyOf(repairedConfigurations, repairedConfigurations.length + 1);
        grown[grown.length - 1] = index;
        repairedConfigurations = grown;
    }

    long configurationAtOrBelow(final long index) {
        long found = -1;
        for (final long at : repairedConfigurations) {
            found = at <= index ? Math.max(found, at) : found;
        }
        return found;
    }
}
