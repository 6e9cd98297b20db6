package io.cairn.engine.config;

import org.agrona.SystemUtil;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses sizes and durations with common unit suffixes. */
final class Units {
    private static final Pattern SIZE = Pattern.compile("(\\d+) ?b|(\\d+(?:\\.\\d+)?) ?([kmgt])i?b?");
    private static final Pattern DURATION = Pattern.compile("(\\d+(?:\\.\\d+)?) ?(ns|us|ms|s|m|min|h|d)");
    private static final Pattern DIGIT_SEPARATOR = Pattern.compile("(?<=\\d)_(?=\\d)");
    private static final BigDecimal LONG_MAX = BigDecimal.valueOf(Long.MAX_VALUE);
    private static final Map<String, TimeUnit> TIME_UNITS = Map.of(
        "ns", TimeUnit.NANOSECONDS, "us", TimeUnit.MICROSECONDS, "ms", TimeUnit.MILLISECONDS, "s", TimeUnit.SECONDS,
        "m", TimeUnit.MINUTES, "min", TimeUnit.MINUTES, "h", TimeUnit.HOURS, "d", TimeUnit.DAYS);

    private Units() {
    }

    /** Removes the underscores of a number such as {@code 1_000_000}. */
    static String withoutSeparators(final String text) {
        return text.indexOf('_') < 0 ? text : DIGIT_SEPARATOR.matcher(text).replaceAll("");
    }

    /** Parses a size. A fraction of a byte is rounded up, so that only zero gives 0, which often means off. */
    static long sizeBytes(final String text) {
        final Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
        if (!size.matches() || size.group(1) != null) {
            return SystemUtil.parseSize("size", size.matches() ? size.group(1) : text);
        }
        return requireLong(product(size.group(2), 1L << 10 * (1 + "kmgt".indexOf(size.group(3))))).longValue();
    }

    private static BigDecimal requireLong(final BigDecimal number) {
        if (number.compareTo(LONG_MAX) > 0) {
            throw new NumberFormatException(number + " would overflow a long");
        }
        return number;
    }

    private static BigDecimal product(final String number, final long unit) {
        return requireLong(new BigDecimal(number)).multiply(BigDecimal.valueOf(unit)).setScale(0, RoundingMode.UP);
    }

    /** Parses a duration. Saturates at {@link Long#MAX_VALUE}. */
    static long durationNs(final String text) {
        final String lowerCase = text.toLowerCase(Locale.ROOT);
        final Matcher duration = DURATION.matcher(lowerCase);
        return duration.matches() ? product(duration.group(1), TIME_UNITS.get(duration.group(2)).toNanos(1)).min(LONG_MAX).longValue() :
            SystemUtil.parseDuration("duration", lowerCase);
    }
}
