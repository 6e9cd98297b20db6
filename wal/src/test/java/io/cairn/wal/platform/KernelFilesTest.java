package io.cairn.wal.platform;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** The files of {@code /proc} and {@code /sys} as kernels show them. */
final class KernelFilesTest {
    @TempDir
    private Path system;

    private void given(final String path, final String text) throws IOException {
        Files.createDirectories(system.resolve(path).getParent());
        Files.writeString(system.resolve(path), text);
    }

    private List<Path> groups(final String controller) {
        return ControlGroup.of(system, controller).stream().map(group -> system.relativize(group.directory())).toList();
    }

    @Test
    void shouldListTheOwnGroupBeforeItsAncestorsAndVersion1First() throws IOException {
        assertEquals(List.of(), groups("cpu"));
        given("proc/self/cgroup", "0::/unit\n5:cpuset:/other\n4:cpu,cpuacct:/pod/app\n");
        given("proc/self/mountinfo", """
            30 22 0:5 / /two rw shared:1 - cgroup2 cgroup2 rw
            31 22 0:6 / /set rw - cgroup cgroup rw,cpuset
            32 22 0:7 /pod /one rw - cgroup cgroup rw,cpu,cpuacct
            """);
        assertEquals(List.of(Path.of("one/app"), Path.of("one"), Path.of("two/unit"), Path.of("two")), groups("cpu"));
    }

    @Test
    void shouldStayInsideAMountThatDoesNotShowTheOwnGroup() throws IOException {
        given("proc/self/mountinfo", "30 22 0:5 /pod /two rw - cgroup2 cgroup2 rw\n");
        for (final String path : List.of("/pod", "/pod2/app", "/", "/pod/../../app")) {
            given("proc/self/cgroup", "0::" + path + "\n");
            assertEquals(List.of(Path.of("two")), groups("memory"), path);
        }
    }

    @Test
    void shouldTakeTheLowerOfTheMemoryLimits() throws IOException {
        final ControlGroup group = new ControlGroup(system, true);
        given("memory.high", "max\n");
        assertEquals(KernelFiles.NONE, group.memoryLimitBytes());
        given("memory.max", "3000\n");
        assertEquals(3_000, group.memoryLimitBytes());
        given("memory.high", "2000\n");
        assertEquals(2_000, group.memoryLimitBytes());
    }

    @Test
    void shouldReadAProcessWithAnyName() throws IOException {
        assertNull(ProcessStat.read(system));
        given("stat", "7 (a) Z\n(b) S 1 7 7 0 -1 4194304 80 0 0 0 30 12 0 0 20 0 1 0 4711 5566464 220\n");
        assertEquals(new ProcessStat("a) Z\n(b", false, 42, 4_711), ProcessStat.read(system));
    }
}
