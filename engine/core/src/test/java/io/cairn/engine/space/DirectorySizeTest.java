package io.cairn.engine.space;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What a store with the default settings keeps in a real directory. */
@Tag("full")
final class DirectorySizeTest {
    private static final int VALUE_BYTES = 32 << 10;
    private static final int ROWS = 1_500;
    private static final long DATA_BYTES = (long)ROWS * VALUE_BYTES;
    /** The newest 16 MiB, and the rest of the segments at both ends. */
    private static final long RECENT_LOG_BYTES = (16 + 2 * 8) << 20;
    private static final long WAIT_NS = TimeUnit.SECONDS.toNanos(60);

    @TempDir
    private Path scratch;

    private Cairn open(final String fallback) {
        return Cairn.open(new EngineContext().dataDirectory(scratch.resolve("data")).set("durability", "os").set("snapshot.fallback", fallback));
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static void load(final KeyValueTable table) {
        final SplittableRandom random = new SplittableRandom(1);
        final byte[] value = new byte[VALUE_BYTES];
        for (int row = 0; row < ROWS; row++) {
            random.nextBytes(value);
            table.put(key(row), value);
        }
    }

    private static long sizeOf(final File file) {
        final File[] children = file.listFiles();
        return children == null ? file.length() : Arrays.stream(children).mapToLong(DirectorySizeTest::sizeOf).sum();
    }

    @Test
    void shouldKeepOneCopyAfterACloseWithoutAFallback() {
        try (Cairn store = open("false")) {
            load(store.createTable("rows"));
            store.engine().takeSnapshot().join();
            load(store.table("rows"));
        }
        assertTrue(sizeOf(scratch.resolve("data/snapshots").toFile()) < 1.3 * DATA_BYTES);
        assertTrue(sizeOf(scratch.toFile()) < 1.4 * DATA_BYTES + RECENT_LOG_BYTES, () -> sizeOf(scratch.toFile()) + " bytes");
        try (Cairn store = open("false")) {
            assertEquals(ROWS, store.table("rows").count());
        }
    }

    @ParameterizedTest
    @CsvSource({"log.trailing.entries, 10000", "log.trailing.bytes, 64m"})
    void shouldKeepATrailingLogThatWasAskedForAcrossAClose(final String key, final String value) {
        for (int start = 0; start < 2; start++) {
            try (Cairn store = Cairn.open(
                new EngineContext().dataDirectory(scratch).set("durability", "os").set("snapshot.fallback", "false").set(key, value))) {
                if (start == 0) {
                    load(store.createTable("rows"));
                }
                assertEquals(1, store.engine().firstIndex());
            }
        }
        assertTrue(sizeOf(scratch.resolve("snapshots").toFile()) > DATA_BYTES, "the close took a snapshot that covers the log");
    }

    @Test
    void shouldTakeRoomForALongRecordOnlyWhenOneIsWritten() {
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(scratch).set("wal.record.max", "8m"))) {
            store.put(key(0), key(0));
            assertTrue(sizeOf(scratch.toFile()) < 8 << 20, () -> sizeOf(scratch.toFile()) + " bytes");
            store.put(key(1), new byte[7 << 20]);
            store.put(key(2), new byte[7 << 20]);
        }
        try (Cairn store = Cairn.open(scratch)) {
            assertEquals(3, store.count());
        }
    }

    @Test
    void shouldFreeADroppedTableBesideABusyWriter() {
        try (Cairn store = open("true")) {
            load(store.createTable("rows"));
            store.engine().takeSnapshot().join();
            store.dropTable("rows");
            final long startNs = System.nanoTime();
            for (int i = 0; i % 100 != 0 || sizeOf(scratch.toFile()) > DATA_BYTES / 4 + RECENT_LOG_BYTES; i++) {
                assertTrue(System.nanoTime() - startNs < WAIT_NS, () -> sizeOf(scratch.toFile()) + " bytes");
                store.put(key(i % 100), new byte[100]);
                LockSupport.parkNanos(100_000);
            }
        }
    }

    /** A store through a mapping into a hole is a SIGBUS if the disk is full. */
    @Test
    void shouldAllocateTheSegmentsOfASparseCopy() throws IOException, InterruptedException {
        try (Cairn store = open("true")) {
            store.put(key(1), key(1));
        }
        final Path copy = scratch.resolve("copy");
        run("cp", "-r", "--sparse=always", scratch.resolve("data").toString(), copy.toString());
        assertTrue(allocatedBytes(copy.resolve("wal")) < sizeOf(copy.resolve("wal").toFile()) / 2);
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(copy).set("durability", "os"))) {
            assertEquals(1, store.count());
        }
        assertTrue(allocatedBytes(copy.resolve("wal")) >= sizeOf(copy.resolve("wal").toFile()));
    }

    private static long allocatedBytes(final Path dir) throws IOException, InterruptedException {
        return Long.parseLong(run("du", "-s", "-B1", dir.toString()).split("\\s")[0]);
    }

    private static String run(final String... command) throws IOException, InterruptedException {
        final Process process = new ProcessBuilder(command).start();
        final String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor());
        return output;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldStopOnceItsDirectoryIsGone(final boolean isReplaced) throws IOException, InterruptedException {
        final Cairn store = open("true");
        store.put(key(1), key(1));
        // A segment that is still being prepared would stop the node first, with an error of its own.
        final long openedNs = System.nanoTime();
        while (EngineAccess.log(store.engine()).allocator().readyCount() == 0) {
            assertTrue(System.nanoTime() - openedNs < WAIT_NS);
            LockSupport.parkNanos(1_000_000);
        }
        if (isReplaced) {
            Files.move(scratch.resolve("data"), scratch.resolve("moved"));
            open("true").close();
        } else {
            // This may fail to remove a directory in which the node has just created a file.
            new ProcessBuilder("rm", "-rf", scratch.resolve("data").toString()).start().waitFor();
        }
        final long startNs = System.nanoTime();
        assertThrows(KeyValueException.class, () -> {
            while (System.nanoTime() - startNs < WAIT_NS) {
                store.put(key(1), key(1));
                LockSupport.parkNanos(10_000_000);
            }
        });
        assertFalse(store.engine().isServing());
        final String cause = String.valueOf(store.engine().failure());
        assertTrue(cause.contains("was deleted, moved or replaced"), cause);
        store.close();
    }
}
