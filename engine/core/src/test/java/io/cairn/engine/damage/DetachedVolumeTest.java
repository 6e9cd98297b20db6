package io.cairn.engine.damage;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Runs {@link DetachedVolumeProgram} in a mount namespace of its own. It is skipped where that is not allowed. */
@Tag("full")
@Timeout(180)
final class DetachedVolumeTest {
    @TempDir
    Path dir;

    private int inNamespace(final String... words) throws InterruptedException {
        final List<String> command = new ArrayList<>(List.of("unshare", "-r", "-m", "--propagation", "private"));
        command.addAll(List.of(words));
        final Process process;
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(dir.resolve("out").toFile()).start();
        } catch (final IOException missing) {
            return abort(missing.getMessage());
        }
        try {
            return process.waitFor();
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void shouldWriteNothingBelowAMountPointAndGoOnAfterARemount() throws IOException, InterruptedException {
        final String work = Files.createDirectory(dir.resolve("work")).toString();
        assumeTrue(inNamespace("mount", "-t", "tmpfs", "tmpfs", work) == 0, "no mount namespaces here");

        final int code = inNamespace(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m", "-XX:TieredStopAtLevel=1",
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
            DetachedVolumeProgram.class.getName(), work);
        assertEquals(0, code, Files.readString(dir.resolve("out")));
    }
}
