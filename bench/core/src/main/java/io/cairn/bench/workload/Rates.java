package io.cairn.bench.workload;

import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses one rate or a list of rates. A comma may also separate thousands or decimals, so text that can be one number is one rate, and a list in
 * which a comma could be part of a number is refused.
 */
final class Rates {
    private static final int RATE_MAX = 10_000_000;
    private static final int COUNT_MAX = 20;
    private static final String UNIT = " ?(calls|ops)? ?(/ ?|per )(s|sec|second)$";
    /** Finds the commas of 1,5k, of 5,10,20k and of 1,500,3k, but not those of 500,1k and 500,1000. */
    private static final Pattern DOUBTFUL_COMMA = Pattern.compile("(^|,)(\\d{1,2},\\d|\\d{3},\\d{3}(?![\\d.]| ?[km]))");
    private static final String LIST_FORM = "write several rates like 100, 1500, 30k";

    private Rates() {
    }

    /** Returns the distinct rates in ascending order, in which 0, for no limit, is the last. */
    static List<Long> parse(final String text) {
        final List<String> items = Stream.of(text.strip().split(" *(; *|, +)| +, *", -1)).flatMap(Rates::splitAtBareCommas).toList();
        Notation.require(items.size() == 1 || items.stream().noneMatch(item -> item.matches("0\\d.*")), "a rate starts with 0; " + LIST_FORM);
        final List<Long> rates =
            items.stream().map(Rates::parseOne).distinct().sorted(Comparator.comparingLong(rate -> rate == 0 ? Long.MAX_VALUE : rate)).toList();
        Notation.require(rates.size() <= COUNT_MAX, "give at most " + COUNT_MAX + " rates");
        return rates;
    }

    private static Stream<String> splitAtBareCommas(final String text) {
        if (Notation.GROUPED.matcher(text.replaceFirst(UNIT, "")).matches()) {
            return Stream.of(text);
        }
        Notation.require(!DOUBTFUL_COMMA.matcher(text).find(), "a comma may be part of a number or separate two; " + LIST_FORM);
        return Stream.of(text.split(",", -1));
    }

    private static long parseOne(final String text) {
        if ("max".equals(text)) {
            return 0;
        }
        try {
            return Notation.count(text.replaceFirst(UNIT, ""), 1, RATE_MAX);
        } catch (final IllegalArgumentException ex) {
            final String hint = text.contains(",") ? "; " + LIST_FORM : "";
            throw new IllegalArgumentException(ex.getMessage() + " (calls per second, or max for no limit)" + hint, ex);
        }
    }
}
