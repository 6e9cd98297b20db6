package io.cairn.bench.report;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the calls of a series did. A call that finds nothing, or is refused, is cheaper than one that succeeds, so times can be compared only if such
 * calls were as frequent on both sides. A transaction is retried until it commits, so its conflicts are a cost of the store, and not other work.
 *
 * @param counts {@link #CALLS} and those of the {@link #FIELDS} that were counted, each summed over the runs.
 */
public record Work(Map<String, Long> counts) {
    /** Result field: the rows that the reads asked for, which is one for a get and the limit for a scan. */
    public static final String ROWS_ASKED = "rowsAsked";
    /** Result field: the rows that they returned. */
    public static final String ROWS_FOUND = "rowsFound";
    /** Result field where keys come and go: the number of reads that found their key absent. */
    public static final String MISSED = "missed";
    /** Result field of a custom state machine: the number of calls that it answered with an error status of its own. */
    public static final String REFUSED = "refused";

    static final String FAILED = "failed";
    static final String CALLS = "calls";
    static final List<String> FIELDS = List.of(ROWS_ASKED, ROWS_FOUND, MISSED, REFUSED, FAILED);
    static final Work UNKNOWN = new Work(Map.of());
    /** Shares that are closer than this change a factor by about as little as the tolerance of a tie. */
    static final int TOLERANCE_PERCENT = 5;

    private record Share(long part, long whole) {
        double value() {
            return Math.min(1, (double) part / whole);
        }

        /** Among few calls, shares differ by chance. The second bound is about three standard errors of the difference. */
        boolean differsFrom(final Share other) {
            final long fewest = Math.min(whole, other.whole);
            return fewest > 0 && Math.abs(value() - other.value()) > Math.max(TOLERANCE_PERCENT / 100.0, 2 / Math.sqrt(fewest));
        }
    }

    static Work of(final List<Result> runs) {
        final Map<String, Long> counts = new HashMap<>();
        for (final Result run : runs) {
            counts.merge(CALLS, run.count(), Long::sum);
            for (final String field : FIELDS) {
                if (run.extraFields().get(field) instanceof final Number count) {
                    counts.merge(field, count.longValue(), Long::sum);
                }
            }
        }
        return new Work(counts);
    }

    /** Says how the work differs, such as {@code reads missed 99.0 % against 0.0 % of their rows}. Is empty if the work is alike. */
    Optional<String> differenceFrom(final Work other) {
        // The rows are the better measure, because a scan from an absent key still returns its rows.
        final Optional<String> reads = counts.containsKey(ROWS_ASKED) && other.counts.containsKey(ROWS_ASKED) ?
            describe("reads missed %s of their rows", missedRows(), other.missedRows()) :
            describe("%s of the calls missed their key", ofCalls(MISSED), other.ofCalls(MISSED));
        return Stream.of(reads, describe("%s of the calls were refused", ofCalls(REFUSED), other.ofCalls(REFUSED)),
            describe("%s of the calls failed", failures(), other.failures())).flatMap(Optional::stream).findFirst();
    }

    private static Optional<String> describe(final String sentence, final Share own, final Share other) {
        return own.differsFrom(other) ?
            Optional.of(sentence.formatted(PauseReport.percent(own.value()) + " against " + PauseReport.percent(other.value()))) : Optional.empty();
    }

    private Share missedRows() {
        return new Share(count(ROWS_ASKED) - count(ROWS_FOUND), count(ROWS_ASKED));
    }

    private Share ofCalls(final String field) {
        return new Share(count(field), count(CALLS));
    }

    private Share failures() {
        return new Share(count(FAILED), count(FAILED) + count(CALLS));
    }

    private long count(final String field) {
        return counts.getOrDefault(field, 0L);
    }
}
