package io.cairn.engine.memory;

import io.cairn.snapshot.format.Lz4;
import io.cairn.wal.io.SmallDisk;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.UnpackedLibraries;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A JVM loads every native library of Cairn, and then ends without its shutdown hooks, as after a kill. */
@Timeout(300)
final class UnpackedLibrariesTest {
    @TempDir
    private Path dir;

    /** Prints which libraries have loaded. */
    static final class Program {
        private Program() {
        }

        public static void main(final String[] arguments) throws ClassNotFoundException {
            System.out.print(PosixMemory.POSIX == null ? "" : "jffi ");
            System.out.print(Lz4.COMPRESSOR.toString().contains("JNI") ? "lz4 " : "");
            try {
                Class.forName("io.cairn.engine.machine.RocksDbStore");
                System.out.print("rocksdb");
            } catch (final UnsatisfiedLinkError ex) {
                System.err.println(ex);
            }
            System.out.flush();
            Runtime.getRuntime().halt(0);
        }
    }

    @Test
    @Tag("full")
    void shouldLeaveNoFileOfALibraryThatHasLoaded() throws IOException, InterruptedException {
        final Path temporary = Files.createDirectory(dir.resolve("shared tmp"));

        assertEquals("jffi lz4 rocksdb", run(Files.createSymbolicLink(dir.resolve("link"), temporary)));
        assertEquals(List.of(), List.of(temporary.toFile().list()));
    }

    @Test
    @Tag("full")
    void shouldLeaveNoFileOfALibraryThatCannotLoad() throws IOException, InterruptedException {
        final Path temporary = dir.resolve("tmp");
        try (SmallDisk disk = new SmallDisk(temporary, 64 << 20)) {
            assertEquals(0, new ProcessBuilder("mount", "-o", "remount,noexec", temporary.toString()).start().waitFor(), disk::toString);
            Files.createFile(temporary.resolve("jffi-1.2.so"));

            // jffi falls back to the working directory.
            assertEquals("jffi", run(temporary));
            assertEquals(List.of("jffi-1.2.so"), List.of(temporary.toFile().list()));
        }
    }

    @Test
    void shouldKeepAFileThatAnotherProcessIsAboutToLoad() throws IOException {
        final Path other = Files.createFile(dir.resolve("jffi1234567890123456789.so"));

        UnpackedLibraries.delete("jffi", dir.toString());

        assertTrue(Files.exists(other));
    }

    private String run(final Path temporary) throws IOException, InterruptedException {
        final Path working = Files.createDirectory(dir.resolve("working"));
        final Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + temporary,
            "-cp", System.getProperty("java.class.path"), Program.class.getName())
            .directory(working.toFile()).redirectError(dir.resolve("errors").toFile()).start();
        try {
            final String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), Files.readString(dir.resolve("errors")));
            assertEquals(List.of(), List.of(working.toFile().list()));
            return output.strip();
        } finally {
            process.destroyForcibly();
        }
    }
}
