package io.cairn.engine.config;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class UnitsTest {
    private static EffectiveConfiguration withProperty(final String name, final String value) {
        final Properties properties = new Properties();
        properties.setProperty(name, value);
        return EffectiveConfiguration.builder().systemProperties(properties).conclude();
    }

    @ParameterizedTest
    @ValueSource(strings = {"64m", "64M", "64MB", "64MiB", "64 mb", "65536KiB", "67108864", "67108864B", "64Mi", "0.0625g", "67_108_864"})
    void shouldReadASize(final String text) {
        assertEquals(64 << 20, withProperty("cairn.snapshot.rate", text).sizeBytes(ConfigKeys.SNAPSHOT_RATE));
    }

    @ParameterizedTest
    @CsvSource({"30m, 1800000", "30min, 1800000", "30ms, 30", "1h, 3600000", "2 s, 2000", "7d, 604800000", "5000US, 5",
        "1.5s, 1500", "1_000ms, 1000"})
    void shouldReadADuration(final String text, final long ms) {
        assertEquals(ms * 1_000_000, ValueType.DURATION.parseLong(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "m", "1,5h", "1.5", "_1s", "30mb", "99999999999999999999s"})
    void shouldRefuseWhatIsNoDuration(final String text) {
        assertThrows(NumberFormatException.class, () -> ValueType.DURATION.parseLong(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cairn.directory", "cairn.dir", "cairn.enabled", "cairn.cluster", "cairn.data.path", "cairn."})
    void shouldOnlyWarnOfAPropertyOfTheApplication(final String name) {
        assertEquals(1, withProperty(name, "x").ignoredProperties().size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"cairn.durabilty", "cairn.Durability", "cairn.wal_dir", "cairn.wal-segment-size", "cairn.profil"})
    void shouldStopAtANearMissOfAKey(final String name) {
        assertTrue(assertThrows(ConfigException.class, () -> withProperty(name, "os")).getMessage().contains("unknown key"));
    }
}
