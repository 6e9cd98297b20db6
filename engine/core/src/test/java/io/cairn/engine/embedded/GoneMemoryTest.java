package io.cairn.engine.embedded;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Objects that an application still holds after closing an engine or client must return or throw, and never use freed memory. Runs
 * {@link EveryMethod} in a child JVM, because such a use crashes the process.
 */
@Tag("full")
final class GoneMemoryTest {
    private static final long TIMEOUT_S = 180;

    @TempDir
    Path dir;

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(strings = {"invoker", "shared", "dedicated"})
    void shouldAnswerOrThrowInTheOtherThreadingModes(final String mode) throws Exception {
        shouldAnswerOrThrowWhenItIsClosed(mode);
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "member"})
    void shouldAnswerOrThrowWhenItIsClosed(final String mode) throws Exception {
        final List<String> command = new ArrayList<>();
        command.add(System.getProperty("java.home") + File.separator + "bin" + File.separator + "java");
        for (final String flag : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            if (flag.startsWith("--") || flag.startsWith("-Dslf4j") || flag.startsWith("-Daeron")) {
                command.add(flag);
            }
        }
        command.addAll(List.of("-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:ErrorFile=" + dir.resolve("crash"), "-XX:-CreateCoredumpOnCrash"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), EveryMethod.class.getName(), mode, dir.resolve("data").toString()));
        final Path output = dir.resolve("output");
        // Where backups named by a relative path go.
        final Process process = new ProcessBuilder(command).directory(dir.toFile()).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(TIMEOUT_S, TimeUnit.SECONDS), () -> "it still runs: " + read(output));
            assertEquals(0, process.exitValue(), () -> read(output));
        } finally {
            process.destroyForcibly();
        }
    }

    private static String read(final Path output) {
        try {
            return Files.readString(output);
        } catch (final java.io.IOException ex) {
            return ex.toString();
        }
    }
}
