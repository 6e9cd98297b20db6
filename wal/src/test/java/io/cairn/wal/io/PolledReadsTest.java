package io.cairn.wal.io;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

final class PolledReadsTest {
    private static final int PAGE_SIZE = 4096;
    private static final int READS = 100_000;
    private static final long FAST_NS = 80_000;

    private final byte[] content = new byte[3 * PAGE_SIZE];
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(PAGE_SIZE);

    @TempDir
    private Path dir;

    @Test
    void shouldFillTheBufferOrDecline() throws IOException {
        final Path path = writeFile();
        try (StorageFile file = new MappedStorageIo().open(path, OpenMode.READ)) {
            assumeTrue(file.tryReadPolling(0, buffer), "this kernel or file system cannot be polled");
            assertEquals(ByteBuffer.wrap(content, 0, PAGE_SIZE), buffer);

            Files.delete(path);
            assertTrue(file.tryReadPolling(PAGE_SIZE + 7, buffer.position(100).limit(300)));
            assertEquals(ByteBuffer.wrap(content, PAGE_SIZE + 7, 200), buffer);

            assertFalse(file.tryReadPolling(content.length - 1, buffer.clear()));
            assertFalse(file.tryReadPolling(0, ByteBuffer.allocate(PAGE_SIZE)));
        }
    }

    @Test
    void shouldLeaveNoDescriptorOpen() throws IOException {
        final Path path = writeFile().toRealPath();
        final StorageFile file = new MappedStorageIo().open(path, OpenMode.READ);
        file.tryReadPolling(0, buffer);
        file.close();

        assertFalse(file.tryReadPolling(0, buffer));
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            assertTrue(descriptors.noneMatch(link -> isLinkTo(link, path)));
        }
    }

    /** Like overlayfs, procfs answers EOPNOTSUPP. Polling would need a second descriptor. */
    @Test
    void shouldNotPollAFileSystemThatLacksTheFlag() throws IOException {
        final Path path = Path.of("/proc/version");
        try (StorageFile file = new MappedStorageIo().open(path, OpenMode.READ)) {
            assertFalse(file.tryReadPolling(0, buffer));
            try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
                assertEquals(1, descriptors.filter(link -> isLinkTo(link, path)).count());
            }
        }
    }

    @Test
    void shouldKeepPollingAFastDeviceThatStallsNowAndThen() {
        assertEquals(READS, polls(new PollBackoff(), read -> read % 40 == 39 ? 5_000_000 : read % 5 == 0 ? 300_000 : FAST_NS));
    }

    @Test
    void shouldSeldomPollASlowDeviceOrOnBusyCoresAndResumeAfterwards() {
        assertTrue(polls(new PollBackoff(), read -> 300_000) < READS / 100);

        assertTrue(polls(new PollBackoff(), read -> read % 8 == 0 ? 3_000_000 : FAST_NS) < READS / 100);

        final PollBackoff backoff = new PollBackoff();
        assertTrue(polls(backoff, read -> 3_000_000) < READS / 1_000);
        assertTrue(polls(backoff, read -> FAST_NS) > READS * 9 / 10);
    }

    private static int polls(final PollBackoff backoff, final IntToLongFunction elapsedNs) {
        int polls = 0;
        for (int read = 0; read < READS; read++) {
            if (backoff.allows()) {
                backoff.onPolled(elapsedNs.applyAsLong(read));
                polls++;
            }
        }
        return polls;
    }

    private Path writeFile() throws IOException {
        new SplittableRandom(1).nextBytes(content);
        return Files.write(dir.resolve("pages"), content);
    }

    private static boolean isLinkTo(final Path link, final Path target) {
        try {
            return Files.readSymbolicLink(link).equals(target);
        } catch (final IOException closedMeanwhile) {
            return false;
        }
    }
}
