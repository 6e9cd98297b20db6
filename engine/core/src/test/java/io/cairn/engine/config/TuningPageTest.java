package io.cairn.engine.config;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Keeps the tables of docs/configuration.md equal to the registry. When this fails, target/configuration.md holds the page as it should be: copy it.
 */
class TuningPageTest {
    private static final String BEGIN = "<!-- keys -->\n";
    private static final String END = "<!-- /keys -->\n";

    @Test
    void shouldDescribeEveryKeyOfEveryProfile() throws IOException {
        final Path page = Path.of("..", "..", "docs", "configuration.md");
        final String text = Files.readString(page);
        final int begin = text.indexOf(BEGIN) + BEGIN.length();
        final int end = text.indexOf(END);
        assertTrue(begin >= BEGIN.length() && end >= begin, "the markers are missing from " + page);
        final String expected = text.substring(0, begin) + tables() + text.substring(end);
        if (!expected.equals(text)) {
            Files.writeString(Path.of("target", "configuration.md"), expected);
        }
        assertEquals(expected, text, "docs/configuration.md has drifted from the registry: copy engine/core/target/configuration.md over it");
    }

    private static String tables() {
        final List<EffectiveConfiguration> profiles = Profile.names().stream()
            .map(name -> EffectiveConfiguration.builder().systemProperties(new Properties()).cores(8).profile(name).conclude())
            .toList();
        final StringBuilder text = new StringBuilder(16_384);
        text.append("\nkey | ").append(String.join(" | ", Profile.names())).append('\n').append("---|".repeat(profiles.size())).append("---\n");
        for (final ConfigKey key : ConfigKeys.all()) {
            final List<String> values = profiles.stream().map(profile -> profile.text(key)).toList();
            if (values.stream().distinct().count() > 1) {
                text.append('`').append(key.name()).append("`|").append(values.get(0));
                values.stream().skip(1).forEach(value -> text.append('|').append(value.equals(values.get(0)) ? value : "**" + value + "**"));
                text.append('\n');
            }
        }
        text.append("\nEach key below is shown with its default, which is its value in `balanced`, and the values it accepts.\n\n");
        for (final ConfigKey key : ConfigKeys.all()) {
            final String value = profiles.get(0).text(key);
            final String allowed = key.allowed().replace("|", ", ").replace("0 = off", "0=off").replace("a text", "text");
            text.append("* **`").append(key.name()).append('=').append(value).append("`** (").append(allowed).append(")<br>\n  ").append(key.doc());
            text.append("None.".equals(key.cost()) ? "" : "<br>\n  *Cost:* " + key.cost()).append('\n');
        }
        return text.append('\n').toString();
    }
}
