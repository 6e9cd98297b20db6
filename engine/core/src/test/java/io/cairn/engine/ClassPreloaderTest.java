package io.cairn.engine;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Compares the list of classes to preload with those that a new JVM really loads for an open, a put and a get. */
@Tag("full")
final class ClassPreloaderTest {
    @TempDir
    private Path dir;

    @Test
    void shouldListMostClassesOfAStartAndFewOthers() throws IOException, InterruptedException {
        // With one core nothing is preloaded, so the log shows only what the start needs.
        final List<String> loaded = loadedClasses(1);
        final Path current = Files.write(Path.of("target", ClassPreloader.CLASS_LIST), loaded);
        final List<String> listed;
        try (InputStream list = ClassPreloader.class.getResourceAsStream(ClassPreloader.CLASS_LIST)) {
            listed = new String(list.readAllBytes(), StandardCharsets.US_ASCII).lines().toList();
        }
        final long common = listed.stream().filter(loaded::contains).count();
        assertTrue(common >= 0.85 * Math.max(loaded.size(), listed.size()),
            () -> common + " classes of " + loaded.size() + " are listed: copy " + current + " to src/main/resources/io/cairn/engine");
    }

    @Test
    void shouldLeaveNoThreadAfterTheLaunch() throws IOException, InterruptedException {
        assertTrue(loadedClasses(2).contains("engine.ClassPreloader"));
    }

    private List<String> loadedClasses(final int cores) throws IOException, InterruptedException {
        final Path log = dir.resolve("classes.log");
        final Path output = dir.resolve("output");
        final Process process = new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:ActiveProcessorCount=" + cores,
            "-Xlog:class+load:file=" + log + ":none", "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED",
            "-cp", System.getProperty("java.class.path"), Start.class.getName(), dir.resolve("data").toString())
            .redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(2, TimeUnit.MINUTES), "the process did not end");
            assertEquals(0, process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
        return Files.readAllLines(log).stream().map(line -> line.split(" ")[0])
            .filter(name -> name.startsWith(ClassPreloader.ROOT) && !name.contains("$$") && !name.contains("Test"))
            .map(name -> name.substring(ClassPreloader.ROOT.length())).toList();
    }

    static final class Start {
        private Start() {
        }

        public static void main(final String[] arguments) {
            final Cairn cairn = Cairn.open(Path.of(arguments[0]));
            assertFalse(Thread.getAllStackTraces().keySet().stream().anyMatch(thread -> "cairn-preload".equals(thread.getName())));
            cairn.put(new byte[] {1}, new byte[] {2});
            assertEquals(2, cairn.get(new byte[] {1})[0]);
            // Closing would load classes that a start does not need.
            Runtime.getRuntime().halt(0);
        }
    }
}
