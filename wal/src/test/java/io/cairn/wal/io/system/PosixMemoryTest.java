package io.cairn.wal.io.system;

import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

final class PosixMemoryTest {
    private static final int LENGTH = 64 << 10;
    private static final int PROT_NONE = 0;
    private static final int MAP_PRIVATE_ANONYMOUS = 0x22;

    @BeforeEach
    void requireNativeCode() {
        assumeTrue(PosixMemory.isAvailable());
    }

    /** Linux answers for this mapping as gVisor does for any: it accepts an empty range, and refuses others with EINVAL. */
    @Test
    void shouldNotTakeARefusedAdviceForABadSector() {
        final long address = PosixMemory.POSIX.mmap(0, LENGTH, PROT_NONE, MAP_PRIVATE_ANONYMOUS, -1);
        try {
            assertTrue(PosixMemory.tryLoad(address, LENGTH));
        } finally {
            PosixMemory.unmap(address, LENGTH);
        }
    }

    /** An unmapped range gives ENOMEM, as a lack of memory does. */
    @Test
    void shouldNotTakeALackOfMemoryForABadSector() {
        assertTrue(PosixMemory.tryLoad(0, LENGTH));
    }

    @Test
    void shouldReportAPageWhoseAccessWouldEndTheProcess(@TempDir final Path dir) {
        try (StorageFile file = new MappedStorageIo().open(dir.resolve("file"), OpenMode.CREATE_NEW)) {
            file.truncate(LENGTH);
            try (MappedRegion region = file.map(0, LENGTH, true)) {
                assumeTrue(region.populate(0, LENGTH), "needs Linux 5.14");
                assertTrue(region.tryLoad(0, LENGTH));
                file.truncate(0);
                assertFalse(region.tryLoad(0, LENGTH));
            }
        }
    }
}
