package io.cairn.engine.cli.doctor;

import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.cli.CliRun;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * File systems that overwrite elsewhere, or that a container's image lies in: real ones, where they can be made and mounted.
 */
@Timeout(300)
@Tag("full")
class ForeignFileSystemTest {
    @TempDir
    private Path dir;

    private String shell(final String script) throws IOException, InterruptedException {
        final String launcher = Path.of("..", "bin", "cairn").toAbsolutePath().toString();
        final ProcessBuilder builder = new ProcessBuilder("bash", "-c", "cairn() { '" + launcher + "' \"$@\"; }; " + script)
            .directory(dir.toFile()).redirectErrorStream(true).redirectOutput(dir.resolve("out").toFile());
        builder.environment().putAll(CairnProcess.environment());
        final Process process = builder.start();
        assertTrue(process.waitFor(120, TimeUnit.SECONDS), "still running");
        return Files.readString(dir.resolve("out"), StandardCharsets.UTF_8) + (process.exitValue() == 0 ? "" : "exit " + process.exitValue());
    }

    private void mount(final String script) throws IOException, InterruptedException {
        final String problem = shell("mkdir -p mounted && { " + script + "; } >/dev/null");
        Assumptions.assumeTrue(problem.isEmpty(), "this file system cannot be had here: " + problem);
    }

    @AfterEach
    void unmount() throws IOException, InterruptedException {
        shell("umount -l mounted; umount -l layers; true");
    }

    @Test
    void shouldRefusePutsAndLogDeletesWhereBtrfsIsFullOfOtherFiles() throws IOException, InterruptedException {
        mount("truncate -s 256m image && mkfs.btrfs -q image && mount -o loop image mounted");
        final String out = shell("kv() { cairn kv \"$@\" --data-dir mounted/data --profile small; }; " +
            "printf 'key-%d\\tvalue\\n' $(seq 100) >lines; kv load lines 2>rows | tail -n 1; cat /dev/zero >mounted/others 2>/dev/null; sync; " +
            "printf 'put\\ta\\tb\\ndelete\\tkey-100\\n' | kv batch; printf 'delete\\tkey-%d\\n' $(seq 99) | kv batch | grep -c OK; kv scan");
        assertTrue(out.matches("(?s)acked 100\\n.*ERR\\tNO_SPACE.*ERR\\tNO_SPACE[^\\n]*an earlier line.*\\n99\\nkey-100\\tvalue\\n"), out);
        assertNull(FileSystemAdvice.forDirectory(dir.resolve("mounted").resolve("data"), "btrfs"));
    }

    @Test
    void shouldDisableCopyOnWriteOnlyForTheFilesThatAreOverwritten() throws IOException, InterruptedException {
        mount("truncate -s 512m image && mkfs.btrfs -q image && mount -o loop image mounted");
        final String data = dir.resolve("mounted/data").toString();
        final String withAttribute = "cd mounted/data; lsattr -d . * snapshots/*/* | awk '$1 ~ /C/ { print $2 }' | xargs";
        CliRun.success("kv", "put", "a", "b", "--data-dir", data, "--profile", "small");
        CliRun.success("compact", data, "--profile", "small");
        assertEquals("counters.dat wal\n", shell(withAttribute));

        // As release 0.2.1 left a store.
        assertEquals("", shell("cd mounted/data && chattr +C . && mv snapshots .. && cp -r --reflink=never ../snapshots ."));
        assertTrue(shell(withAttribute).contains("pages.dat"));
        CliRun.success("compact", data, "--profile", "small");
        assertEquals("counters.dat wal\n", shell(withAttribute));
    }

    @Test
    void shouldRemoveTheSnapshotsOfAContainersImage() throws IOException, InterruptedException {
        mount("mkdir layers && mount -t tmpfs tmpfs layers && mkdir layers/lower layers/upper layers/work");
        final String take = "cairn kv put a $i --data-dir DIR --profile small; " +
            "cairn snapshot take DIR --profile small --set snapshot.incremental=false";
        shell("for i in 1 2; do " + take.replace("DIR", "layers/lower/data") + "; done");
        mount("mount -t overlay overlay -o lowerdir=layers/lower,upperdir=layers/upper,workdir=layers/work mounted");
        final String image = Files.list(dir.resolve("mounted/data/snapshots")).sorted().findFirst().orElseThrow().getFileName().toString();
        final String out = shell("for i in $(seq 3 20); do " + take.replace("DIR", "mounted/data") + "; [ -e mounted/data/snapshots/" + image +
            " ] || break; done; cairn kv get a --data-dir mounted/data --profile small");
        assertTrue(out.matches("(?s).*\\n\\d+\\n"), out);
        assertFalse(Files.exists(dir.resolve("mounted/data/snapshots").resolve(image)), out);
    }

    @Test
    void shouldSayWhatAFileSystemMeans() {
        assertNull(FileSystemAdvice.forDirectory(dir, "ext4"));
        assertNull(FileSystemAdvice.forDirectory(dir, "xfs"));
        assertTrue(FileSystemAdvice.forDirectory(dir, "tmpfs").contains("gone after a restart"));
        assertTrue(FileSystemAdvice.forDirectory(dir, "overlay").contains("gone with the container"));
        assertTrue(FileSystemAdvice.forDirectory(dir, "btrfs").startsWith("chattr +C on the log's directory"));
        assertTrue(FileSystemAdvice.forDirectory(dir, "nfs4").contains("local disk"));
        assertEquals(FileSystemAdvice.forDirectory(dir, "NTFS"), FileSystemAdvice.forDirectory(dir, "fuseblk"));
    }
}
