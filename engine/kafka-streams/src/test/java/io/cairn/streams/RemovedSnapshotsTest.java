package io.cairn.streams;

import io.cairn.fsm.page.Pin;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The deleted files that an iterator keeps open. */
@Tag("full")
@EnabledOnOs(OS.LINUX)
class RemovedSnapshotsTest {
    private static final int KEYS = 2_000;
    private static final int VALUE_BYTES = 400;

    @TempDir
    private Path directory;

    private final Random random = new Random(1);
    private StoreDirectory files;
    private StoreSnapshots snapshots;
    private StorePages pages;
    private Table table;
    private Pin iterator;

    @BeforeEach
    void open() {
        files = new StoreDirectory(directory, "store");
        snapshots = StoreSnapshots.open("store", files, StreamsSettings.fromConfig(Map.of(StreamsSettings.CHANGED_BYTES_KEY, "1")), true);
        pages = snapshots.pages();
        table = pages.table("$rows");
        write(KEYS);
        iterator = pages.pin(false);
    }

    @AfterEach
    void close() {
        iterator.release();
        snapshots.close();
    }

    @Test
    void shouldBoundWhatALongIteratorHolds() throws IOException {
        final byte[] first = pages.get(table, key(0), iterator);
        final long neededBytes = (long)pages.arena().livePages() * pages.arena().pageSize();
        for (int end = KEYS / 10; end <= KEYS; end += KEYS / 10) {
            write(end);
        }
        awaitHeldAtMost(2 * neededBytes);
        assertArrayEquals(first, pages.get(table, key(0), iterator));
    }

    @Test
    void shouldFreeWhatAnIteratorHeldWhileSnapshotsFail() throws IOException {
        write(KEYS);
        write(KEYS);
        assertTrue(heldBytes() > 0);
        Files.move(files.snapshots(), directory.resolve("away"));
        Files.createFile(files.snapshots());
        assertThrows(ProcessorStateException.class, () -> write(1));
        iterator.release();
        awaitHeldAtMost(0);
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private void write(final int count) {
        for (int number = 0; number < count; number++) {
            final byte[] value = new byte[VALUE_BYTES];
            random.nextBytes(value);
            pages.put(table, key(number), value);
        }
        pages.commit(Map.of(), new byte[0]);
        snapshots.save(StorePages.SnapshotMode.COMMITTED);
    }

    private void awaitHeldAtMost(final long bytes) throws IOException {
        final long deadlineNs = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        for (long held = heldBytes(); held > bytes; held = heldBytes()) {
            assertTrue(System.nanoTime() < deadlineNs, "deleted files hold " + held + " bytes");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }

    private long heldBytes() throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(this::isDeleted).mapToLong(link -> link.toFile().length()).sum();
        }
    }

    private boolean isDeleted(final Path link) {
        try {
            final Path target = Files.readSymbolicLink(link);
            return target.startsWith(directory.toRealPath()) && target.toString().endsWith(" (deleted)");
        } catch (final IOException closedMeanwhile) {
            return false;
        }
    }
}
