package io.cairn.streams;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;

class ControlGroupTest {
    @TempDir
    private Path system;

    private void given(final String path, final String text) throws IOException {
        Files.createDirectories(system.resolve(path).getParent());
        Files.writeString(system.resolve(path), text);
    }

    @Test
    void shouldTakeTheLowestLimitOfTheGroupAndItsAncestors() throws IOException {
        assertEquals(Long.MAX_VALUE, ControlGroup.memoryBytes(system));
        given("proc/self/cgroup", "4:memory:/other\n0::/pod/slice/app\n");
        given("proc/self/mountinfo", "30 22 0:5 / /proc rw - proc proc rw\n41 31 0:38 /pod /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n");
        given("sys/fs/cgroup/slice/app/memory.high", "max\n");
        assertEquals(Long.MAX_VALUE, ControlGroup.memoryBytes(system));
        given("sys/fs/cgroup/slice/app/memory.max", "3000\n");
        assertEquals(3000, ControlGroup.memoryBytes(system));
        given("sys/fs/cgroup/memory.high", "2000\n");
        assertEquals(2000, ControlGroup.memoryBytes(system));
    }
}
