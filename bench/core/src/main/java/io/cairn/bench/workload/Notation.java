package io.cairn.bench.workload;

import io.cairn.bench.report.Figures;
import io.cairn.engine.config.ValueType;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses and formats the numbers of workloads. Sizes and durations are those of a configuration file. Malformed, ambiguous or out-of-range text
 * causes an {@link IllegalArgumentException} whose message explains the expected form.
 */
public final class Notation {
    /** The value of 100 %. Shares are counted in hundredths of a percent. */
    static final int HUNDRED_PERCENT = 10_000;
    /** Matches a number whose thousands are separated by commas. */
    static final Pattern GROUPED = Pattern.compile("[1-9]\\d{0,2}(,\\d{3})+");

    private static final Pattern COUNT = Pattern.compile("(-?\\d+(?:\\.\\d+)?) ?([km]?)");
    /** Matches numbers such as 1.000, in which the point could be a thousands separator or a decimal point. */
    private static final Pattern AMBIGUOUS = Pattern.compile("[1-9]\\d{0,2}\\.\\d{3}");
    private static final Pattern SHARE = Pattern.compile("([^%]+) (\\d{1,3}(?:\\.\\d{1,2})?) ?%");

    private Notation() {
    }

    /** One item of a list such as {@code get 95%, put 5%}. */
    record Share(String item, int parts) {
        @Override
        public String toString() {
            return parts == HUNDRED_PERCENT ? item : item + ' ' + percent(parts) + '%';
        }
    }

    /** Parses a count between two inclusive bounds. The suffixes k and m mean thousand and million. */
    public static long count(final String text, final long min, final long max) {
        final String expected = "expected a whole number, such as 16, 4000, 50k or 1m";
        final Matcher count = COUNT.matcher(text.replaceAll(GROUPED.matcher(text).matches() ? "," : "_", "").toLowerCase(Locale.ROOT));
        require(count.matches(), expected);
        require(!AMBIGUOUS.matcher(count.group(1)).matches(), "the point may separate decimals or thousands; write the number without it");
        final BigDecimal value = new BigDecimal(count.group(1)).movePointRight(count.group(2).isEmpty() ? 0 : "k".equals(count.group(2)) ? 3 : 6);
        require(value.stripTrailingZeros().scale() <= 0, expected);
        return requireInRange(value, min, max, Figures::count);
    }

    private static int sizeBytes(final String text, final int min, final int max) {
        return (int) requireInRange(parse(ValueType.SIZE, text, "a number of bytes, such as 100, 4k or the range 16-64"), min, max, Figures::bytes);
    }

    /** Parses one size or a range of sizes, and returns its two ends in bytes. */
    static int[] sizeRange(final String text, final int min, final int max) {
        final String[] ends = text.split(" ?- ?", 2);
        final int minBytes = sizeBytes(ends[0], min, max);
        final int maxBytes = sizeBytes(ends[ends.length - 1], min, max);
        require(minBytes <= maxBytes, "write the smaller size of a range first");
        // Reject "16-64k" as ambiguous, because the unit might or might not apply to both ends.
        require(!ends[0].matches("\\d+") || !ends[ends.length - 1].matches(".*[km]i?b?"),
            "give both ends of the range a unit, such as 16b-64k or 16k-64k");
        return new int[] {minBytes, maxBytes};
    }

    static long durationNs(final String text, final long minNs, final long maxNs) {
        final String expected = "a time with its unit, such as 500ms, 10s, 5m or 1h";
        // A configuration file would read a bare number as nanoseconds.
        require(text.matches("0|.*\\D"), "expected " + expected);
        return requireInRange(parse(ValueType.DURATION, text, expected), minNs, maxNs, bound -> duration((long) bound));
    }

    private static BigDecimal parse(final ValueType type, final String text, final String expected) {
        try {
            return BigDecimal.valueOf(type.parseLong(text));
        } catch (final NumberFormatException ex) {
            throw new IllegalArgumentException("expected " + expected, ex);
        }
    }

    private static long requireInRange(final BigDecimal value, final long min, final long max, final DoubleFunction<String> format) {
        require(value.compareTo(BigDecimal.valueOf(min)) >= 0 && value.compareTo(BigDecimal.valueOf(max)) <= 0,
            max == Long.MAX_VALUE && value.signum() <= 0 ? "must be at least " + min :
                "must be between " + format.apply(min) + " and " + format.apply(max));
        return value.longValue();
    }

    /** Parses a list of items whose percentages add up to 100, or a single item without a percentage. */
    static List<Share> shares(final String text, final String example) {
        require(!text.matches(".*\\d,\\d.*"), "write numbers without commas, such as " + example);
        final String[] items = text.split(" ?, ?");
        final List<Share> shares = new ArrayList<>();
        for (final String item : items) {
            final Matcher share = SHARE.matcher(item);
            if (share.matches()) {
                shares.add(new Share(share.group(1), new BigDecimal(share.group(2)).movePointRight(2).intValueExact()));
            } else {
                require(items.length == 1 && !item.contains("%"), "end each item with a percentage and separate them by commas, such as " + example);
                shares.add(new Share(item, HUNDRED_PERCENT));
            }
        }
        final int total = shares.stream().mapToInt(Share::parts).sum();
        require(total == HUNDRED_PERCENT, "the shares add up to " + percent(total) + "%, not 100%");
        return shares;
    }

    static String percent(final int parts) {
        return BigDecimal.valueOf(parts, 2).stripTrailingZeros().toPlainString();
    }

    /** Formats a duration in the largest unit that divides it exactly. */
    static String duration(final long ns) {
        final String unit = ns == 0 ? "s" :
            Stream.of("h", "min", "s", "ms", "us").filter(name -> ns % ValueType.DURATION.parseLong(1 + name) == 0).findFirst().orElse("ns");
        return ns / ValueType.DURATION.parseLong(1 + unit) + unit;
    }

    static <E extends Enum<E>> E choice(final String text, final E[] choices) {
        final List<String> words = Stream.of(choices).map(Figures::name).toList();
        require(words.contains(text), "expected one of " + String.join(", ", words));
        return choices[words.indexOf(text)];
    }

    static void require(final boolean isRight, final String otherwise) {
        if (!isRight) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
