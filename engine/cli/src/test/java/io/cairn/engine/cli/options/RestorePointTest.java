package io.cairn.engine.cli.options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.time.ZonedDateTime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RestorePointTest {
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-03-14T15:00:00+01:00[Europe/Rome]");

    @ParameterizedTest
    @ValueSource(strings = {"1234567", " 1,234,567 ", "1_234_567", "0000000000001234567"})
    void shouldReadAnIndex(final String text) {
        assertEquals(new RestorePoint(1_234_567, null), RestorePoint.parse(text, NOW));
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "2026-03-14T13:30:00Z", "2026-03-14t13:30z", "2026-03-14 14:30", "2026-3-14  14:30:00", "2026-03-14 14:30:00,000", "14:30", "2:30 PM",
        "2:30pm Europe/Rome", "13:30 utc", "2026-03-14 08:30:00-05", "2026-03-14 14:30:00 +0100", "2026-03-14T14:30+01:00[Europe/Rome]",
        "2026-03-14 09:30 America/New_York", "9:30 am America/New_York", "15:30 GMT+2", "30m ago", "30 minutes ago", "1800 seconds ago",
        "@1773495000", "yesterday 23:30 +10:00", "@1773495000000"})
    void shouldReadATime(final String text) {
        assertEquals(Instant.parse("2026-03-14T13:30:00Z"), RestorePoint.parse(text, NOW).time());
    }

    @Test
    void shouldReadMidnightAndFractions() {
        assertEquals(Instant.parse("2026-03-13T23:05:01Z"), RestorePoint.parse("12:05:01 am", NOW).time());
        assertEquals(Instant.parse("2026-03-13T23:05:01.250Z"), RestorePoint.parse("00:05:01.25", NOW).time());
    }

    @ParameterizedTest
    @CsvSource({
        "2026-03-14, time of day is missing", "03/04/2026 10:00, day and month", "2026-10-25 02:30, occurs twice", "2026-03-29 02:30, does not exist",
        "10:00 CST, ambiguous", "2026-02-30 10:00, FEBRUARY 30", "13:00 pm, 1 - 12", "-5, neither", "1.234, neither", "'', neither",
        "99999999999999999999, too large", "10:00 CET, ambiguous", "10:00 Europe/Atlantis, unknown", "25:00, 0 - 23", "today at 2:30pm, such as",
        "3 hrs ago, such as", "3 months ago, such as", "10 ago, such as", "2026/3/14 14:30, such as", "yesterday 2026-03-14 14:30, such as"})
    void shouldNameTheCause(final String text, final String cause) {
        final String message = assertThrows(IllegalArgumentException.class, () -> RestorePoint.parse(text, NOW)).getMessage();
        assertTrue(message.contains(cause), message);
    }
}
