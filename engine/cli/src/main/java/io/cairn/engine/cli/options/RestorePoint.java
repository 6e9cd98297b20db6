package io.cairn.engine.cli.options;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parsed value of {@code restore --until}: a log index, or a time in one of several common formats. Ambiguous times are rejected.
 *
 * @param index the last log entry to restore; used only if {@code time} is null.
 * @param time the time to restore to; null if an index was given.
 */
public record RestorePoint(long index, Instant time) {
    private static final Pattern INDEX = Pattern.compile("\\d+|\\d{1,3}([,_ ]\\d{3})+");
    /** Matches a Unix time after an at sign: seconds, or milliseconds as printed by {@code cairn wal dump}. */
    private static final Pattern EPOCH = Pattern.compile("@(?:(\\d{1,10})|(\\d{13}))");
    private static final Pattern AGO = Pattern.compile("(?i)(\\d{1,6}) ?(s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?) ago");
    private static final String DAY = "(?<day>today|yesterday|\\d{4}[-/.]\\d{1,2}[-/.]\\d{1,2})";
    private static final Pattern TIME = Pattern.compile("(?i)(?:" + DAY + "(?:T|_|,? | at ))?(?<hour>\\d{1,2}):(?<minute>\\d{2})" +
        "(?::(?<second>\\d{2})(?:[.,](?<fraction>\\d{1,9}))?)? ?(?:(?<half>[ap])m\\b)? ?(?<zone>[a-z+-].*)?");
    private static final String EXAMPLES = "give an index, or a time such as '2026-03-14 09:30:00', 2026-03-14T08:30:00Z or '10 minutes ago'";

    /**
     * Parses an index or a time.
     *
     * @param now the base for relative times, and the source of the default time zone.
     * @throws IllegalArgumentException if the text is invalid or ambiguous; its message suggests a remedy.
     */
    static RestorePoint parse(final String typed, final ZonedDateTime now) {
        final String text = typed.replaceAll("[\\h\\s]+", " ").strip();
        try {
            return INDEX.matcher(text).matches() ? new RestorePoint(Long.parseLong(text.replaceAll("\\D", "")), null) :
                new RestorePoint(0, instant(text, now));
        } catch (final NumberFormatException ex) {
            throw new IllegalArgumentException("the number is too large; " + EXAMPLES, ex);
        } catch (final DateTimeException ex) {
            throw new IllegalArgumentException(ex.getMessage() + "; " + EXAMPLES, ex);
        }
    }

    private static Instant instant(final String text, final ZonedDateTime now) {
        final Matcher epoch = EPOCH.matcher(text);
        if (epoch.matches()) {
            return Instant.ofEpochMilli(Long.parseLong(epoch.group(1) == null ? epoch.group(2) : epoch.group(1) + "000"));
        }
        final Matcher ago = AGO.matcher(text);
        if (ago.matches()) {
            final String unit = ago.group(2).substring(0, 1);
            return now.toInstant().minus(Duration.parse((unit.equalsIgnoreCase("d") ? "P" : "PT") + ago.group(1) + unit));
        }
        final Matcher time = TIME.matcher(text);
        if (!time.matches()) {
            throw new DateTimeException(text.matches("(?i)" + DAY) ? "the time of day is missing" :
                text.matches("\\d{1,2}[-/.]\\d{1,2}[-/.]\\d{2,4}.*") ? "the order of day and month is ambiguous unless the year comes first" :
                "this is neither an index nor a time in a known form");
        }
        final ZoneId zone = time.group("zone") == null ? now.getZone() : zone(time.group("zone"));
        final LocalDateTime local = day(time.group("day"), now.withZoneSameInstant(zone).toLocalDate()).atTime(timeOfDay(time));
        final List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
        if (offsets.size() != 1) {
            throw new IllegalArgumentException(local + (offsets.isEmpty() ? " does not exist in " : " occurs twice in ") + zone +
                " because the clocks changed; add an offset such as " + zone.getRules().getOffset(local));
        }
        return local.toInstant(offsets.get(0));
    }

    private static LocalDate day(final String text, final LocalDate today) {
        if (text == null || text.equalsIgnoreCase("today")) {
            return today;
        }
        if (text.equalsIgnoreCase("yesterday")) {
            return today.minusDays(1);
        }
        final String[] parts = text.split("\\D");
        return LocalDate.of(Integer.parseInt(parts[0]), Integer.parseInt(parts[1]), Integer.parseInt(parts[2]));
    }

    private static LocalTime timeOfDay(final Matcher time) {
        int hour = Integer.parseInt(time.group("hour"));
        if (time.group("half") != null) {
            if (hour < 1 || hour > 12) {
                throw new DateTimeException("with am or pm the hour must be 1 to 12");
            }
            hour = hour % 12 + (time.group("half").equalsIgnoreCase("p") ? 12 : 0);
        }
        final int second = Integer.parseInt(Objects.requireNonNullElse(time.group("second"), "0"));
        final int nanos = Integer.parseInt((Objects.requireNonNullElse(time.group("fraction"), "") + "000000000").substring(0, 9));
        return LocalTime.of(hour, Integer.parseInt(time.group("minute")), second, nanos);
    }

    /**
     * Parses a time zone. An offset takes precedence over a name that follows it, as in times printed by Java and Go. Abbreviations such as CST are
     * rejected as ambiguous.
     */
    private static ZoneId zone(final String text) {
        if (text.matches("(?i)(z|(utc|gmt)([+-][\\d:]+)?|[+-][\\d:]+)(\\[.*]| [a-z]+)?")) {
            return ZoneId.of(text.split("[\\[ ]")[0].toUpperCase(Locale.ROOT));
        }
        return ZoneId.getAvailableZoneIds().stream().filter(id -> id.contains("/") && id.equalsIgnoreCase(text)).findFirst().map(ZoneId::of)
            .orElseThrow(() -> new IllegalArgumentException(
                "the time zone '" + text + "' is unknown or ambiguous; use UTC, an offset such as +01:00, or a name such as Europe/Rome"));
    }

    /** Parses the value of an option, and returns null if the option was not given. */
    public static RestorePoint ofOption(final CommandLine command, final String option, final String text) {
        try {
            return text == null ? null : parse(text, ZonedDateTime.now());
        } catch (final IllegalArgumentException ex) {
            throw new ParameterException(command, option + " '" + text + "': " + ex.getMessage());
        }
    }
}
