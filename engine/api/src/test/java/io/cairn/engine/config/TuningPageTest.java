package io.cairn.engine.config;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Keeps the tables of docs/configuration.md equal to the registry. When this fails, target/configuration.md holds the page as it should be: copy it.
 */
class TuningPageTest {
    private static final String BEGIN = "<!-- keys -->\n";
    private static final String END = "<!-- /keys -->\n";
    /** Ends the part of a key's text that the table shows. What an empty default means stays in. */
    private static final Pattern CLAUSE_END = Pattern.compile("\\.( |$)|; (?!empty means)");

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
        assertEquals(expected, text, "docs/configuration.md has drifted from the registry: copy engine/api/target/configuration.md over it");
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
        text.append("\n## Keys\n\n| key | default | range | meaning |\n|---|---|---|---|\n");
        for (final ConfigKey key : ConfigKeys.all()) {
            final String meaning = CLAUSE_END.split(key.doc())[0];
            text.append("| `" + key.name() + "` | " + defaultOf(key, balanced) + " | " + rangeOf(key) + " | " + meaning + ". |\n");
        }
        return text.append('\n').toString();
    }

    private static String defaultOf(final ConfigKey key, final EffectiveConfiguration balanced) {
        if (key.isAuto("auto")) {
            return "0".equals(key.defaultValue()) ? "`auto`" : "`auto` (" + key.defaultValue() + ")";
        }
        return balanced.text(key).isEmpty() ? "" : "`" + balanced.text(key) + "`";
    }

    private static String rangeOf(final ConfigKey key) {
        return List.of("true|false", "a text").contains(key.allowed()) ? "" :
            key.allowed().replace(" to ", "\u2013").replace("0 = off", "0=off").replace("a power", "power").replace("|", ", ");
    }
}
