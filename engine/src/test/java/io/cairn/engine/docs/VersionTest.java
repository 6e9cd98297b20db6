package io.cairn.engine.docs;

import io.cairn.engine.build.Build;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Files that users copy cannot refer to the root pom, so they spell the version out. It must be the one that is built. */
final class VersionTest {
    private static final String VERSION = Build.CURRENT.version();
    private static final Pattern RELEASE_ROW = Pattern.compile("(?m)^\\| (\\d+\\.\\d+\\.\\d+) \\| \\d+ \\|");
    private static final Pattern MENTION = Pattern.compile("cairn[a-z-]*(?:[-:]|</artifactId>\\s*<version>)(\\d+\\.\\d+\\.\\d+(?:-SNAPSHOT)?)");

    @Test
    void shouldNameThisVersionInTheManualTheExamplesAndTheManifest() throws IOException {
        final List<Path> files = new ArrayList<>(Page.all().stream().map(Page::file).toList());
        try (Stream<Path> examples = Files.list(Page.root().resolve("docs/examples"))) {
            examples.filter(Files::isDirectory).forEach(example -> files.add(example.resolve("pom.xml")));
        }
        files.add(Page.root().resolve("engine/cli/src/archive/service/kubernetes.yaml"));
        for (final Path file : files) {
            final Matcher mention = MENTION.matcher(Files.readString(file));
            assertTrue(file.toString().endsWith(".md") || mention.find(), file + " names no version");
            mention.reset().results().forEach(found -> assertEquals(VERSION, found.group(1), file + ": run .ci/set-version " + VERSION));
        }
    }

    @Test
    void shouldListAReleaseInTheUpgradeTable() throws IOException {
        final String row = "| " + VERSION + " | " + FeatureLevel.CURRENT + " |";
        assertTrue(VERSION.endsWith("-SNAPSHOT") || Page.of("docs/upgrading.md").text().contains(row), "the upgrade table lacks " + row);
    }

    /** Maven would keep the artifact that it already has under a number that is used again. */
    @Test
    void shouldNotGoBackBehindARelease() throws IOException {
        final Version newest = RELEASE_ROW.matcher(Page.of("docs/upgrading.md").text()).results()
            .map(row -> Version.parse(row.group(1))).max(Comparator.naturalOrder()).orElseThrow();

        assertTrue(Version.parse(VERSION).compareTo(newest) >= 0, VERSION + " is older than the release " + newest + "; run .ci/set-version");
    }
}
