package io.cairn.bench.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A distribution of value lengths: weighted ranges, with lengths uniform within each range. Immutable. */
public final class ValueSizes {
    /** The value sizes of the service workload. */
    public static final ValueSizes SERVICE = new ValueSizes(new Range(20, 199, 7_000), new Range(200, 799, 2_200), new Range(1_000, 2_499, 800));

    /** Minimum length, because a random value must hold its key number and its own length. */
    private static final int BYTES_MIN = 2 * Integer.BYTES;
    private static final int BYTES_MAX = 1 << 20;

    private final Range[] ranges;

    /** An inclusive range of lengths, with its share in hundredths of a percent. */
    private record Range(int minBytes, int maxBytes, int parts) {
    }

    private ValueSizes(final Range... ranges) {
        this.ranges = ranges;
    }

    static ValueSizes parse(final String text) {
        final List<Range> ranges = new ArrayList<>();
        for (final Notation.Share share : Notation.shares(text, "100 90%, 1000-4000 10%")) {
            final int[] ends = Notation.sizeRange(share.item(), BYTES_MIN, BYTES_MAX);
            if (share.parts() > 0) {
                ranges.add(new Range(ends[0], ends[1], share.parts()));
            }
        }
        return new ValueSizes(ranges.toArray(Range[]::new));
    }

    int draw(final SplittableRandom random) {
        int index = 0;
        for (int rest = random.nextInt(Notation.HUNDRED_PERCENT); rest >= ranges[index].parts; index++) {
            rest -= ranges[index].parts;
        }
        return random.nextInt(ranges[index].minBytes, ranges[index].maxBytes + 1);
    }

    public int meanBytes() {
        return (int) (
            Stream.of(ranges).mapToLong(range -> (long) range.parts * (range.minBytes + range.maxBytes)).sum() / (2 * Notation.HUNDRED_PERCENT));
    }

    /** Returns the standard deviation of the lengths. */
    double deviationBytes() {
        final double meanSquare = Stream.of(ranges).mapToDouble(range -> range.parts *
            (Math.pow(range.minBytes + range.maxBytes, 2) / 4 + Math.pow(range.maxBytes - range.minBytes, 2) / 12)).sum() / Notation.HUNDRED_PERCENT;
        return Math.sqrt(Math.max(0, meanSquare - Math.pow(meanBytes(), 2)));
    }

    /** Returns an upper bound on the length of any value, random or JSON. */
    public int boundBytes() {
        return Stream.of(ranges).mapToInt(Range::maxBytes).max().orElseThrow() + JsonOrders.EXCESS_BYTES;
    }

    @Override
    public String toString() {
        return Stream.of(ranges)
            .map(range -> new Notation.Share(range.minBytes + (range.minBytes == range.maxBytes ? "" : "-" + range.maxBytes), range.parts).toString())
            .collect(Collectors.joining(", "));
    }
}
