package io.cairn.engine.cli.options;

import io.cairn.engine.config.ValueType;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parsed value of {@code restore --until}: a log index, or a time in one of the forms that the help shows. Ambiguous times are rejected.
 *
 * @param index the last log entry to restore; used only if {@code time} is null.
 * @param time the time to restore to; null if an index was given.
 */
public record RestorePoint(long index, Instant time) {
    private static final Pattern INDEX = Pattern.compile("\\d+|\\d{1,3}([,_]\\d{3})+");
    /** Matches a Unix time after an at sign: seconds, or milliseconds as printed by {@code cairn wal dump}. */
    private static final Pattern EPOCH = Pattern.compile("@(?:(\\d{1,10})|(\\d{13}))");
    private static final Pattern AGO = Pattern.compile("(?i)(\\d+) ?(s|m|min|h|d|seconds?|minutes?|hours?|days?) ago");
    private static final Pattern TIME =
        Pattern.compile("(?i)(?<yesterday>yesterday (?=\\d+:))?(?<local>.*?\\d:\\d[\\d:.,]*(?: ?[ap]m\\b)?) ?(?<zone>[a-z+-].*)?");
    private static final DateTimeFormatter LOCAL = new DateTimeFormatterBuilder().parseCaseInsensitive()
        .appendPattern("[uuuu-M-d['T'][ ]][h:mm[:ss][ ]a][H:mm[:ss").appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
        .toFormatter(Locale.US).withResolverStyle(ResolverStyle.STRICT);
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
            throw new IllegalArgumentException((ex.getCause() == null ? unknownForm(text) : ex.getCause().getMessage()) + "; " + EXAMPLES, ex);
        }
    }

    private static Instant instant(final String text, final ZonedDateTime now) {
        final Matcher epoch = EPOCH.matcher(text);
        if (epoch.matches()) {
            return Instant.ofEpochMilli(Long.parseLong(epoch.group(1) == null ? epoch.group(2) : epoch.group(1) + "000"));
        }
        final Matcher ago = AGO.matcher(text);
        if (ago.matches()) {
            return now.toInstant().minusNanos(ValueType.DURATION.parseLong(ago.group(1) + ago.group(2).charAt(0)));
        }
        final Matcher time = TIME.matcher(text);
        if (!time.matches()) {
            throw new IllegalArgumentException(unknownForm(text) + "; " + EXAMPLES);
        }
        final TemporalAccessor parsed = LOCAL.parse(time.group("local").replace(',', '.'));
        final ZoneId zone = time.group("zone") == null ? now.getZone() : zone(time.group("zone"));
        final LocalDate day = parsed.isSupported(ChronoField.EPOCH_DAY) ? LocalDate.from(parsed) :
            now.withZoneSameInstant(zone).toLocalDate().minusDays(time.group("yesterday") == null ? 0 : 1);
        final LocalDateTime local = day.atTime(LocalTime.from(parsed));
        final List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
        if (offsets.size() != 1) {
            throw new IllegalArgumentException(local + (offsets.isEmpty() ? " does not exist in " : " occurs twice in ") + zone +
                " because the clocks changed; add an offset such as " + zone.getRules().getOffset(local));
        }
        return local.toInstant(offsets.get(0));
    }

    private static String unknownForm(final String text) {
        if (text.matches("\\d{1,2}[-/.]\\d{1,2}[-/.]\\d{2,4}.*")) {
            return "the order of day and month is ambiguous unless the year comes first";
        }
        return text.matches("(?i)yesterday|\\d{4}-\\d+-\\d+") ? "the time of day is missing" : "this is neither an index nor a time in a known form";
    }

    /** Parses an offset or the name of a region. An offset takes precedence over the region in brackets that Java prints after it. */
    private static ZoneId zone(final String text) {
        final String id = text.replaceFirst("\\[.*]$", "");
        try {
            // ZoneId.of also knows a few abbreviations, and would read CET as summer time in July.
            return id.contains("/") ? ZoneId.of(id) : ZoneOffset.of(id.replaceFirst("(?i)^(z|utc|gmt)$", "Z").replaceFirst("(?i)^(utc|gmt)", ""));
        } catch (final DateTimeException ex) {
            throw new IllegalArgumentException(
                "the time zone '" + text + "' is unknown or ambiguous; use UTC, an offset such as +01:00, or a name such as Europe/Rome", ex);
        }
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
