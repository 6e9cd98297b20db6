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
        final EffectiveConfiguration balanced = profiles.get(0);
        text.append("\n| profile | differences from `balanced` |\n|---|---|\n");
        for (int i = 1; i < profiles.size(); i++) {
            final EffectiveConfiguration profile = profiles.get(i);
            final List<String> differences = ConfigKeys.all().stream().filter(key -> !profile.text(key).equals(balanced.text(key)))
                .map(key -> "`" + key.name() + "=" + profile.text(key) + "`").toList();
            text.append("| `").append(Profile.names().get(i)).append("` | ").append(String.join(", ", differences)).append(" |\n");
        }
        text.append("\n## Keys\n\nEach key appears with its default (`balanced`) and, unless boolean or free text, its accepted values. ");
        text.append("The cost is in italics.\n\n");
        for (final ConfigKey key : ConfigKeys.all()) {
            final String allowed = key.allowed().replace(" to ", "\u2013").replace("0 = off", "0=off").replace("a power", "power");
            text.append("* **`").append(key.name()).append('=').append(key.isAuto("auto") ? "auto" : balanced.text(key)).append("`**");
            text.append(List.of("true|false", "a text").contains(allowed) ? "" : " (" + allowed.replace('|', '/') + ")");
            text.append("<br>\n  ").append(key.doc()).append("None.".equals(key.cost()) ? "" : "<br>\n  *" + key.cost() + "*").append('\n');
        }
        return text.append('\n').toString();
    }
}
