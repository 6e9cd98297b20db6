package io.cairn.engine.damage;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Runs {@link StuckVolumeProgram} on two real volumes. It is skipped where they cannot be mounted. */
@Tag("full")
@EnabledOnOs(OS.LINUX)
final class StuckVolumeTest {
    /** It thaws and unmounts when its standard input ends, so also if the test's process dies. */
    private static final String SCRIPT = """
        set -e
        thaw() { for v in a b; do mountpoint -q $v && fsfreeze -u $v; done 2>/dev/null; }
        trap 'set +e; kill -9 $program; thaw; wait; thaw; umount -l a b' EXIT
        hash fsfreeze fallocate mountpoint
        for v in a b; do
            mkdir $v
            truncate -s 128m $v.image
            mkfs.ext4 -q -b 4096 -m 0 $v.image
            mount -o loop $v.image $v
        done
        "$@" >&2 &
        program=$!
        echo $program
        read -r
        """;

    @TempDir
    Path dir;

    @Test
    void shouldKeepOtherStoresRunningWhenAVolumeIsFrozenOrFull() throws IOException, InterruptedException {
        final Path output = dir.resolve("output");
        final Process script = new ProcessBuilder("bash", "-c", SCRIPT, "volumes", Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED",
            "-cp", System.getProperty("java.class.path"), StuckVolumeProgram.class.getName(), "os", "interval")
            .directory(dir.toFile()).redirectError(output.toFile()).start();
        try {
            final String pid = script.inputReader().readLine();
            assumeTrue(pid != null, "no volume can be mounted here (needs root, loop devices and e2fsprogs): " + Files.readString(output));
            ProcessHandle.of(Long.parseLong(pid)).ifPresent(program -> program.onExit().completeOnTimeout(program, 1, TimeUnit.MINUTES).join());
            assertTrue(Files.readAllLines(output).contains(StuckVolumeProgram.DONE), "the program stopped early: " + Files.readString(output));
        } finally {
            script.getOutputStream().close();
            script.waitFor(1, TimeUnit.MINUTES);
        }
    }
}
