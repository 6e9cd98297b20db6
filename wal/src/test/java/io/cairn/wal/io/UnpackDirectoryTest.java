package io.cairn.wal.io;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

final class UnpackDirectoryTest {
    @TempDir
    private Path dir;

    @Test
    void shouldFindNoFaultInASoundDirectoryAndLeaveNoFile() {
        assertNull(UnpackDirectory.fault(dir));
        assertEquals(0, dir.toFile().list().length);
    }

    @Test
    void shouldNameAMissingDirectory() {
        assertEquals(dir.resolve("missing") + " is not a directory", UnpackDirectory.fault(dir.resolve("missing")));
    }

    @Test
    void shouldNameAFullDirectory() throws IOException {
        try (SmallDisk disk = new SmallDisk(dir, 2 << 20)) {
            disk.fill();
            assertEquals(dir + " has less than 1 MiB free", UnpackDirectory.fault(dir));
        }
    }
}
