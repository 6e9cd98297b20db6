package io.cairn.bench.workload;

import io.cairn.bench.report.Figures;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses and formats the numbers in a workload file. Malformed, ambiguous or out-of-range text causes an {@link IllegalArgumentException} whose
 * message explains the expected form. Every size and duration with a unit of a configuration file is accepted.
 */
final class Notation {
    /** The value of 100 %. Shares are counted in hundredths of a percent. */
    static final int HUNDRED_PERCENT = 10_000;

    private static final Pattern QUANTITY = Pattern.compile("(\\d{1,18}(?:\\.\\d{1,9})?) ?(\\p{L}*)");
    private static final Pattern GROUPED = Pattern.compile("[1-9]\\d{0,2}([,_' ]\\d{3}){1,5}");
    /** Matches numbers such as 1.000, in which the point could be a thousands separator or a decimal point. */
    private static final Pattern AMBIGUOUS = Pattern.compile("[1-9]\\d{0,2}\\.\\d{3}");
    private static final Pattern SHARE_LAST = Pattern.compile("(.*?)[ :=(]+(\\d{1,3}(?:\\.\\d{1,2})?) ?%\\)?");
    private static final Pattern SHARE_FIRST = Pattern.compile("(\\d{1,3}(?:\\.\\d{1,2})?) ?%[ :=]*(.+)");
    /** Without a comma, an item ends after its percentage, or before the next one if percentages come first. */
    private static final Pattern AFTER_SHARE = Pattern.compile("(?:(?<=%)(?!\\))|(?<=%\\))) ?(?:and |[/+&] ?)?(?=.)");
    private static final Pattern BEFORE_SHARE = Pattern.compile("(?: ?[/+&] ?| and | )(?=\\d{1,3}(?:\\.\\d{1,2})? ?%)");
    private static final Map<String, Long> COUNTS = Map.of("", 1L, "k", 1_000L, "m", 1_000_000L);
    private static final Map<String, Long> SIZES = Map.ofEntries(
        Map.entry("", 1L), Map.entry("b", 1L), Map.entry("byte", 1L), Map.entry("bytes", 1L),
        Map.entry("k", 1L << 10), Map.entry("kb", 1L << 10), Map.entry("kib", 1L << 10),
        Map.entry("m", 1L << 20), Map.entry("mb", 1L << 20), Map.entry("mib", 1L << 20),
        Map.entry("g", 1L << 30), Map.entry("gb", 1L << 30), Map.entry("gib", 1L << 30));
    private static final long MS = 1_000_000;
    private static final long S = 1_000 * MS;
    private static final Map<String, Long> DURATIONS = Map.ofEntries(
        Map.entry("ns", 1L), Map.entry("us", 1_000L), Map.entry("ms", MS),
        Map.entry("s", S), Map.entry("sec", S), Map.entry("second", S), Map.entry("seconds", S),
        Map.entry("m", 60 * S), Map.entry("min", 60 * S), Map.entry("minute", 60 * S), Map.entry("minutes", 60 * S),
        Map.entry("h", 3_600 * S), Map.entry("hour", 3_600 * S), Map.entry("hours", 3_600 * S),
        Map.entry("d", 86_400 * S), Map.entry("day", 86_400 * S), Map.entry("days", 86_400 * S));

    private Notation() {
    }

    /** One item of a list such as {@code get 95%, put 5%}. */
    record Share(String item, int parts) {
        @Override
        public String toString() {
            return parts == HUNDRED_PERCENT ? item : item + ' ' + percent(parts) + '%';
        }
    }

    static long count(final String text, final long min, final long max) {
        final String plain = GROUPED.matcher(text).matches() ? text.replaceAll("\\D", "") : text;
        return requireInRange(quantity(plain, COUNTS, "a whole number, such as 16, 4000, 50k or 1m"), min, max, Figures::count);
    }

    private static int sizeBytes(final String text, final int min, final int max) {
        return (int) requireInRange(quantity(text, SIZES, "a number of bytes, such as 100, 1500 or 4k"), min, max, Figures::bytes);
    }

    /** Parses one size or a range of sizes, and returns its two ends in bytes. */
    static int[] sizeRange(final String text, final int min, final int max) {
        final String[] ends = text.split(" ?(-|–|\\.\\.|to) ?", 2);
        final int minBytes = sizeBytes(ends[0], min, max);
        final int maxBytes = sizeBytes(ends[ends.length - 1], min, max);
        require(minBytes <= maxBytes, "write the smaller size of a range first");
        // Reject "16-64k" as ambiguous, because the unit might or might not apply to both ends.
        require(!ends[0].matches("\\d+") || !ends[ends.length - 1].matches(".*[km]i?b?"),
            "give both ends of the range a unit, such as 16b-64k or 16k-64k");
        return new int[] {minBytes, maxBytes};
    }

    static long durationNs(final String text, final long minNs, final long maxNs) {
        final BigDecimal ns = "0".equals(text) ? BigDecimal.ZERO : quantity(text, DURATIONS, "a time with its unit, such as 500ms, 10s, 5m or 1h");
        return requireInRange(ns, minNs, maxNs, bound -> duration((long) bound));
    }

    private static BigDecimal quantity(final String text, final Map<String, Long> units, final String expected) {
        final Matcher matcher = QUANTITY.matcher(text);
        require(matcher.matches() && units.containsKey(matcher.group(2)), "expected " + expected);
        require(!AMBIGUOUS.matcher(matcher.group(1)).matches(), "the point may separate decimals or thousands; write the number without it");
        final BigDecimal value = new BigDecimal(matcher.group(1)).multiply(BigDecimal.valueOf(units.get(matcher.group(2))));
        require(value.stripTrailingZeros().scale() <= 0, "expected " + expected);
        return value;
    }

    private static long requireInRange(final BigDecimal value, final long min, final long max, final DoubleFunction<String> format) {
        require(value.compareTo(BigDecimal.valueOf(min)) >= 0 && value.compareTo(BigDecimal.valueOf(max)) <= 0,
            "must be between " + format.apply(min) + " and " + format.apply(max));
        return value.longValue();
    }

    /** Parses a list of items whose percentages add up to 100, with or without commas, or a single item without a percentage. */
    static List<Share> shares(final String text, final String example) {
        require(!text.matches(".*\\d,\\d.*"), "write numbers without commas, such as " + example);
        final List<String> items = Stream.of(text.split(" ?[,;] ?"))
            .flatMap(part -> (SHARE_FIRST.matcher(part).matches() ? BEFORE_SHARE : AFTER_SHARE).splitAsStream(part)).toList();
        final List<Share> shares = new ArrayList<>();
        for (final String item : items) {
            final Matcher last = SHARE_LAST.matcher(item);
            final Matcher first = SHARE_FIRST.matcher(item);
            if (last.matches()) {
                shares.add(new Share(last.group(1), parts(last.group(2))));
            } else if (first.matches()) {
                shares.add(new Share(first.group(2), parts(first.group(1))));
            } else {
                require(items.size() == 1 && !item.contains("%"), "give each item a percentage, such as " + example);
                shares.add(new Share(item, HUNDRED_PERCENT));
            }
        }
        final int total = shares.stream().mapToInt(Share::parts).sum();
        require(total == HUNDRED_PERCENT, "the shares add up to " + percent(total) + "%, not 100%");
        return shares;
    }

    private static int parts(final String percent) {
        return new BigDecimal(percent).movePointRight(2).intValueExact();
    }

    static String percent(final int parts) {
        return BigDecimal.valueOf(parts, 2).stripTrailingZeros().toPlainString();
    }

    /** Formats a duration in the largest unit that divides it exactly. */
    static String duration(final long ns) {
        final String unit = ns == 0 ? "s" :
            Stream.of("h", "min", "s", "ms", "us").filter(name -> ns % DURATIONS.get(name) == 0).findFirst().orElse("ns");
        return ns / DURATIONS.get(unit) + unit;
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
