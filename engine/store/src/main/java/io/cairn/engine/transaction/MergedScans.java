package io.cairn.engine.transaction;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Replaces the conditions of scans that overlap by one for their union, for a batch that checks the same rows too many times.
 *
 * <p>The union is read again, and each scan is compared with its part of those rows. If the store has exactly those rows in the union, each scan
 * therefore holds. That is so even if they were read from several states.
 */
final class MergedScans {
    private static final Comparator<ScannedRange> BY_START =
        Comparator.comparing(ScannedRange::kind).thenComparing(scan -> scan.covered().low(), KeyBounds.ORDER);

    /** Only the reads in which some scans were merged. */
    private final Map<ReadSet, List<ScannedRange>> ranges = new HashMap<>();

    /** Returns false if a scan that overlaps another has changed. */
    boolean findIn(final ReadSet reads) {
        final List<ScannedRange> scans = reads.scans().stream().sorted(BY_START).toList();
        final List<ScannedRange> merged = new ArrayList<>();
        int next = 0;
        while (next < scans.size()) {
            final int start = next++;
            final ScannedRange first = scans.get(start);
            KeyBounds union = first.covered();
            for (; next < scans.size() && joins(scans.get(next), first, union); next++) {
                final byte[] high = scans.get(next).covered().high();
                union = high.length != 0 && union.isBelowHigh(high) ? union : new KeyBounds(union.low(), high);
            }
            final ScannedRange range = next - start == 1 ? first : first.readUnion(scans.subList(start, next), union);
            if (range == null) {
                return false;
            }
            merged.add(range);
        }
        if (merged.size() < scans.size()) {
            ranges.put(reads, merged);
        }
        return true;
    }

    private static boolean joins(final ScannedRange scan, final ScannedRange first, final KeyBounds union) {
        return !scan.isCounted() && scan.kind() == first.kind() && union.isBelowHigh(scan.covered().low());
    }

    boolean isEmpty() {
        return ranges.isEmpty();
    }

    /** Returns the ranges whose conditions stand for all scans of these reads. */
    List<ScannedRange> of(final ReadSet reads) {
        return ranges.getOrDefault(reads, reads.scans());
    }
}
