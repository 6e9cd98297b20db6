package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Directories of drivers: those of the living stay, those of the dead go, those of others are nobody's business. */
@Timeout(120)
final class DriverLockTest {
    @TempDir
    Path memory;

    /** Another process that has a driver until it is killed. */
    public static void main(final String[] arguments) throws IOException {
        final Path directory = DriverDirectory.temporary("test", 1, Path.of(arguments[0]), Path.of(arguments[0])).get();
        Files.createDirectories(directory.resolve("images"));
        // Closing any descriptor of the file would release a POSIX lock.
        Files.readAllBytes(directory.resolveSibling(directory.getFileName() + ".lock"));
        System.out.println(directory);
        while (System.in.read() >= 0) {
            // Until the end of its input, or its own.
        }
    }

    private record Holder(Process process, Path directory) implements AutoCloseable {
        void kill() throws InterruptedException {
            process.destroyForcibly().waitFor();
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }

    private Holder holder() throws IOException {
        final Process process = new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx32m",
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
            DriverLockTest.class.getName(), memory.toString()).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        return new Holder(
            process, Path.of(new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8)).readLine()));
    }

    @Test
    @Tag("full")
    void shouldTakeAwayWhatAKilledProcessLeftAndNothingElse() throws IOException, InterruptedException {
        final Path unlocked = Files.createDirectory(memory.resolve("cairn-driver-without-a-lock"));
        final Path foreign = Files.createDirectory(memory.resolve("of-somebody-else"));
        Files.createFile(memory.resolve("of-somebody-else.lock"));
        final Path kept = Files.createFile(foreign.resolve("kept"));
        try (Holder killed = holder(); Holder living = holder(); DriverDirectory own = DriverDirectory.temporary("test", 1, memory, memory)) {
            Files.createSymbolicLink(killed.directory().resolve("link"), foreign);
            final Path mine = Files.createDirectory(own.get());
            assertEquals(List.of(), DriverLock.deleteAbandoned(memory), "something of the living went");
            killed.kill();
            assertEquals(List.of(killed.directory()), DriverLock.deleteAbandoned(memory));
            assertFalse(Files.exists(killed.directory()));
            assertEquals(List.of(), DriverLock.deleteAbandoned(memory));
            assertTrue(Files.exists(living.directory()) && Files.exists(mine) && Files.exists(unlocked) && Files.exists(kept));
            // Sweeping must not have given back the locks of this process.
            try (Holder another = holder()) {
                assertTrue(Files.exists(mine) && Files.exists(another.directory()));
            }
        }
    }

    @Test
    void shouldLeaveDirectoriesOfOtherNamesAlone(@TempDir final Path data) throws IOException {
        final Path directory = Files.createDirectory(data.resolve("aeron"));
        final DriverLock lock = DriverLock.acquire(directory, "media driver");
        try (lock) {
            assertEquals(List.of(), DriverLock.deleteAbandoned(directory.getParent()));
        }
        assertTrue(Files.exists(directory));
        assertEquals(1, data.toFile().list().length);
    }
}
