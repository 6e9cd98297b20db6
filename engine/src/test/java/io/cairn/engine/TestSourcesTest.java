package io.cairn.engine;

import io.cairn.wal.Modules;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Files that refer to a test class by its name would silently lose their effect when the class moves. */
final class TestSourcesTest {
    private static final Path ROOT = Path.of("..");

    private static List<Path> testFiles(final String suffix) throws IOException {
        final List<Path> found = new ArrayList<>();
        for (final String module : Modules.of(ROOT)) {
            final Path tests = ROOT.resolve(module).resolve("src/test");
            try (Stream<Path> files = Files.exists(tests) ? Files.walk(tests) : Stream.empty()) {
                files.filter(file -> file.toString().endsWith(suffix)).forEach(found::add);
            }
        }
        assertFalse(found.isEmpty(), "no file ends with " + suffix);
        return found;
    }

    @Test
    void shouldRunEveryStoredCorpus() throws IOException {
        final StringBuilder tests = new StringBuilder();
        for (final Path test : testFiles(".java")) {
            tests.append(Files.readString(test));
        }
        for (final Path corpus : testFiles(".corpus")) {
            final Path source = Path.of(corpus.toString().replace("/test/resources/", "/test/java/").replace(".corpus", ".java"));
            assertTrue(Files.exists(source), corpus + " is never loaded: move it to the package of its fuzz target");
            final String target = corpus.getFileName().toString().replace(".corpus", "");
            assertTrue(tests.indexOf(target + ".class") >= 0, target + " is in no list of fuzz targets");
        }
    }
}
