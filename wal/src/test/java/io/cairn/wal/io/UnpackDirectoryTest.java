package io.cairn.wal.io;

import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.platform.UnpackDirectory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
    void shouldAdviseAnotherDirectoryOnlyForAFault() {
        final String property = "cairn-test.unpack";
        try {
            System.setProperty(property, dir.toString());
            assertEquals("", Fallbacks.unpackAdvice(property));
            System.setProperty(property, dir.resolve("missing").toString());
            assertTrue(Fallbacks.unpackAdvice(property).endsWith("is not a directory, so set -D" + property + " to another directory"));
        } finally {
            System.clearProperty(property);
        }
    }

    @Test
    void shouldNameAFullDirectory() throws IOException {
        try (SmallDisk disk = new SmallDisk(dir, 2 << 20)) {
            disk.fill();
            assertEquals(dir + " has less than 1 MiB free", UnpackDirectory.fault(dir));
        }
    }
}
