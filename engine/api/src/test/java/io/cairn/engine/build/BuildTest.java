package io.cairn.engine.build;

import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BuildTest {
    @ParameterizedTest
    @CsvSource({"a68ef3c3, a68ef3c3", "'', unknown"})
    void shouldNameTheCommitIfThereIsOne(final String commit, final String shown) {
        final Properties properties = new Properties();
        properties.setProperty("version", "1.2.3");
        properties.setProperty("commit", commit);
        assertEquals("1.2.3 (commit " + shown + ", feature level " + FeatureLevel.CURRENT + ")", Build.of(properties).toString());
    }

    @Test
    void shouldKnowWhatItWasBuiltFrom() {
        assertTrue(Build.CURRENT.version().matches("\\d+\\.\\d+\\.\\d+.*"), Build.CURRENT::toString);
        final String expected = Files.exists(Path.of("../../.git")) ? "[0-9a-f]{8,}(-modified)?" : Build.UNKNOWN;
        assertTrue(Build.CURRENT.commit().matches(expected), Build.CURRENT::toString);
    }
}
