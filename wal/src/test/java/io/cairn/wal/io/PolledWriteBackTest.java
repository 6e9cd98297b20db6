package io.cairn.wal.io;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

final class PolledWriteBackTest {
    private final PolledWriteBack writeBack = new PolledWriteBack();

    @TempDir
    private Path dir;

    @Test
    void shouldKeepWhatIsWrittenOverPagesThatAreOnTheirWay() throws IOException {
        final byte[] content = new byte[30_000];
        new SplittableRandom(1).nextBytes(content);
        try (StorageFile file = create()) {
            for (int at = 0; at < content.length; at += 1_500) {
                file.write(at, ByteBuffer.wrap(content, at, 1_500));
                writeBack.tryWrite(file, at, 1_500);
            }
            file.force();
            assertArrayEquals(content, Files.readAllBytes(file.path()));
        }
    }

    @Test
    void shouldDeclineEmptyAndLongRangesAndAClosedFile() {
        final StorageFile file = create();
        try (file) {
            assumeTrue(writeBack.tryWrite(file, 0, 100), "this system cannot be polled");
            assertFalse(writeBack.tryWrite(file, 0, 0));
            assertFalse(writeBack.tryWrite(file, 0, 1 << 20));
        }
        assertFalse(writeBack.tryWrite(file, 0, 100));
    }

    @Test
    void shouldUseTheDescriptorOfTheFileAfterARename() throws IOException {
        try (StorageFile file = create()) {
            final Path renamed = Files.move(file.path(), dir.resolve("renamed")).toRealPath();
            assertEquals(renamed, Files.readSymbolicLink(Path.of("/proc/self/fd/" + ((ChannelStorageFile)file).descriptor())));
        }
    }

    @Test
    void shouldBeOffUnderASeccompFilterOrIfThatIsUnknown() throws IOException {
        final Path status = dir.resolve("status");
        assertFalse(PolledWriteBack.isUnfiltered(status));
        assertFalse(PolledWriteBack.isUnfiltered(Files.writeString(status, "Name:\tjava\nSeccomp:\t2\nSeccomp_filters:\t1\n")));
        assertTrue(PolledWriteBack.isUnfiltered(Files.writeString(status, "Name:\tjava\nSeccomp:\t0\nSeccomp_filters:\t0\n")));
    }

    private StorageFile create() {
        return new MappedStorageIo().open(dir.resolve("segment"), OpenMode.CREATE_NEW);
    }
}
