package io.cairn.engine.config;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LikelyMistakesTest {
    @TempDir
    private Path dir;

    private Path file(final String text) throws IOException {
        return Files.writeString(dir.resolve("cairn.properties"), text);
    }

    private EffectiveConfiguration read(final String text) throws IOException {
        return EffectiveConfiguration.builder().systemProperties(new Properties()).file(file(text)).conclude();
    }

    @Test
    void shouldWarnOfARepeatedKeyWhereverTheKeyIsShownOrUsed() throws IOException {
        final String text = "durability=group\nprofile=small\ndurability = os\n";
        final EffectiveConfiguration configuration = read(text);
        final String warning =
            "durability is set 2 times in the file " + file(text) + " (group, then os), and only the last value counts; remove the others";
        assertEquals("os", configuration.text(ConfigKeys.DURABILITY));
        assertEquals(List.of(warning), configuration.inputWarnings());
        assertTrue(configuration.explain(ConfigKeys.DURABILITY).contains(warning));
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("data")).configurationFile(file(text)))) {
            assertEquals(List.of(warning), engine.warnings());
        }
    }

    @ParameterizedTest
    @CsvSource({"wal.dir, ${LOG_VOLUME}/wal, literally", "snapshot.dir, /mnt/$USER/s, literally", "wal.dir, %TEMP%/wal, literally",
        "state.cache.size, 512, means 512 bytes"})
    void shouldKeepAValueAndWarn(final String key, final String value, final String expected) throws IOException {
        final EffectiveConfiguration configuration = read(key + "=" + value);
        assertEquals(value, configuration.text(ConfigKeys.named(key)));
        assertEquals(1, configuration.inputWarnings().size());
        assertTrue(configuration.inputWarnings().get(0).contains(expected), configuration.inputWarnings().toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"durability=os\ndurability=os", "state.cache.size=0", "state.cache.size=512Mi", "state.cache.size=1.5g",
        "state.page.size=4096", "wal.dir=/mnt/a$b/100%", "snapshot.trigger.entries=1_000_000"})
    void shouldNotWarnOfWhatIsClear(final String text) throws IOException {
        assertEquals(List.of(), read(text).inputWarnings());
    }

    @Test
    void shouldReadOffWhereZeroMeansOff() throws IOException {
        final List<ConfigKey> keys = ConfigKeys.all().stream().filter(key -> key.allowed().endsWith("0 = off")).toList();
        assertTrue(keys.size() > 3);
        for (final ConfigKey key : keys) {
            assertEquals(read(key + "=0").text(key), read(key + "=Off").text(key));
        }
        assertThrows(ConfigException.class, () -> read("state.cache.size=off"));
    }
}
