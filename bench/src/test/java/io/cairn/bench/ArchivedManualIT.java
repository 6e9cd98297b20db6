package io.cairn.bench;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Each archive has the whole manual, and all that it links to. This module is packaged last, so both archives exist here. */
@Tag("full")
final class ArchivedManualIT {
    /** The target of an inline link or image, of a link definition, or of an HTML attribute, without its anchor. */
    private static final Pattern LINK = Pattern.compile("(?m)(?:\\]\\(|^\\[[^\\]]+\\]: +|\\b(?:href|src|srcset)=\")([^\\s)\"#]+)");

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"../engine/cli/target", "target"})
    void shouldHaveEveryPageAndNoDeadLink(final Path target) throws IOException, InterruptedException {
        unpack(target);
        final List<Path> pages = pages(dir);
        assertEquals(pages(Path.of("..")), pages);

        final List<Path> linked = new ArrayList<>();
        for (final Path page : pages) {
            LINK.matcher(Files.readString(dir.resolve(page))).results().map(link -> link.group(1)).filter(link -> !link.contains("://"))
                .forEach(link -> linked.add(dir.resolve(page).resolveSibling(link).normalize()));
        }
        assertFalse(linked.isEmpty());
        assertEquals(List.of(), linked.stream().filter(file -> !file.startsWith(dir) || Files.notExists(file)).toList());
    }

    private void unpack(final Path target) throws IOException, InterruptedException {
        final Path archive;
        try (Stream<Path> built = Files.list(target)) {
            archive = built.filter(file -> file.toString().endsWith(".tar.gz")).findFirst().orElse(null);
        }
        assumeTrue(archive != null, "mvn package makes the archive");
        final Process tar = new ProcessBuilder("tar", "xzf", archive.toString(), "-C", dir.toString(), "--strip-components=1", "--exclude=*.jar")
            .redirectOutput(ProcessBuilder.Redirect.DISCARD).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try {
            assertTrue(tar.waitFor(120, TimeUnit.SECONDS), "tar is still running");
            assertEquals(0, tar.exitValue());
        } finally {
            tar.destroyForcibly();
        }
    }

    private static List<Path> pages(final Path root) throws IOException {
        try (Stream<Path> docs = Files.walk(root.resolve("docs"))) {
            return Stream.concat(Stream.of(root.resolve("README.md")), docs).filter(file -> file.toString().endsWith(".md"))
                .map(root::relativize).sorted().toList();
        }
    }
}
