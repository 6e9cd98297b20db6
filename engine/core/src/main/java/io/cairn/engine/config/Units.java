package io.cairn.engine.config;

import org.agrona.SystemUtil;

import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses sizes and durations with common unit suffixes. */
final class Units {
    private static final Pattern SIZE = Pattern.compile("(\\d+) ?(?:([kmg])(?:i?b)?|b)");
    private static final Pattern DURATION = Pattern.compile("(\\d+) ?(ns|us|ms|s|m|min|h|d)");
    private static final Map<String, TimeUnit> TIME_UNITS = Map.of(
        "ns", TimeUnit.NANOSECONDS, "us", TimeUnit.MICROSECONDS, "ms", TimeUnit.MILLISECONDS, "s", TimeUnit.SECONDS,
        "m", TimeUnit.MINUTES, "min", TimeUnit.MINUTES, "h", TimeUnit.HOURS, "d", TimeUnit.DAYS);

    private Units() {
    }

    static long sizeBytes(final String text) {
        final Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
        return SystemUtil.parseSize("size", size.matches() ? size.group(1) + Objects.toString(size.group(2), "") : text);
    }

    /** Parses a duration. Saturates at {@link Long#MAX_VALUE}. */
    static long durationNs(final String text) {
        final String lowerCase = text.toLowerCase(Locale.ROOT);
        final Matcher duration = DURATION.matcher(lowerCase);
        return duration.matches() ? TIME_UNITS.get(duration.group(2)).toNanos(Long.parseLong(duration.group(1))) :
            SystemUtil.parseDuration("duration", lowerCase);
    }
}
