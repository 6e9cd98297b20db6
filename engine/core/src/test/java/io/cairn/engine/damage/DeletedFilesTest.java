package io.cairn.engine.damage;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Deletes real snapshot files of a store that is three times as large as its cache, and has neither a fallback nor the log that could stand in. */
@Tag("full")
@Timeout(120)
final class DeletedFilesTest {
    private static final int ROWS = 3500;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private final StorageIo io = new MappedStorageIo();
    private final SnapshotVerifier verifier = new SnapshotVerifier(io);
    private final AtomicLong skippedNs = new AtomicLong();
    private final Map<String, String> settings = new HashMap<>();
    private StorageEngine engine;
    private int rows;

    @AfterEach
    void close() {
        CloseHelper.close(engine);
    }

    private Path snapshots() {
        return dir.resolve(settings.getOrDefault("snapshot.dir", "live/snapshots"));
    }

    private EngineContext context() {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve("live")).profile("small").set("durability", "os")
            .clocks(() -> System.currentTimeMillis() + skippedNs.get() / 1_000_000, () -> System.nanoTime() + skippedNs.get())
            .set("state.cache.size", "1m").set("snapshot.trigger.interval", "0").set("snapshot.rate", "0").set("snapshot.trigger.ratio", "0")
            .set("snapshot.close.timeout", "0").set("log.trailing.entries", "0").set("wal.segment.size", "256k").set("wal.record.max", "16k");
        settings.forEach(context::set);
        return context;
    }

    private static byte[] key(final int row) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[900];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }

    private void put(final int count) {
        try (KeyValueStore store = engine.keyValueStore()) {
            IntStream.range(rows, rows + count).forEach(row -> store.put(key(row), value(row)));
        }
        rows += count;
    }

    /** Starts a store with a chain of two snapshots, and returns the directory of the older. */
    private Path create() {
        engine = StorageEngine.launch(context());
        put(ROWS);
        engine.compact().join();
        put(10);
        final String base = engine.takeSnapshot().join().base().orElseThrow().name();
        assertTrue(engine.firstIndex() > 1);
        return snapshots().resolve(base);
    }

    private boolean isWhole() {
        final List<String> names = verifier.names(snapshots());
        return !names.isEmpty() && names.stream().allMatch(name -> verifier.verify(snapshots(), name).isEmpty()) &&
            names.equals(verifier.names(snapshots()));
    }

    private void awaitRepair() {
        skippedNs.addAndGet(TimeUnit.SECONDS.toNanos(30));
        while (!isWhole()) {
            assertFalse(Thread.interrupted(), "nothing was written again");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    private void assertRows(final KeyValueStore opened) {
        try (opened) {
            IntStream.range(0, rows).forEach(row -> assertArrayEquals(value(row), opened.get(key(row))));
        }
    }

    private void closeAndReadAgain() {
        engine.close();
        assertTrue(isWhole());
        assertRows(Cairn.open(context()));
    }

    @ParameterizedTest
    @CsvSource({"pages.dat, true", "pages.dat, false", "MANIFEST, false", "pages.idx, true", "., false", ".., true", ".., false"})
    void shouldWriteAgainWhatIsDeletedUnderARunningNode(final String file, final boolean keepsRunning) {
        final Path base = create();
        IoUtil.delete(base.resolve(file).normalize().toFile(), false);

        if (keepsRunning) {
            awaitRepair();
            put(10);
            assertRows(engine.keyValueStore());
        }
        closeAndReadAgain();
        final boolean isCopied = List.of("pages.dat", "MANIFEST").contains(file);
        assertEquals(isCopied, EngineInternals.storage(engine).snapshots().damage().damagedCount() == 0, "only other files cost a full snapshot");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCreateADirectoryElsewhereAgainWithItsOwner(final boolean isLink) throws IOException {
        final Path elsewhere = Files.createDirectory(dir.resolve("elsewhere"));
        settings.put("snapshot.dir", (isLink ? Files.createSymbolicLink(dir.resolve("link"), elsewhere) : elsewhere).toString());
        create();
        IoUtil.delete(elsewhere.toFile(), false);
        put(isLink ? 10 : ROWS);

        closeAndReadAgain();
    }

    @Test
    void shouldWriteTheFilesOfACustomMachineAgain() {
        final AtomicInteger restores = new AtomicInteger();
        engine = StorageEngine.launch(context().stateMachine("blob", () -> new BlobMachine(restores::incrementAndGet)));
        io.delete(snapshots().resolve(engine.takeSnapshot().join().name()).resolve("machine/blob"));
        awaitRepair();
        engine.close();

        engine = StorageEngine.launch(context().stateMachine("blob", () -> new BlobMachine(restores::incrementAndGet)));
        assertEquals(1, restores.get());
    }

    @Test
    void shouldFailACloseThatCannotSaveTheState() throws IOException {
        create();
        Files.move(snapshots(), dir.resolve("aside"));
        Files.createFile(snapshots());

        final String message = assertThrows(EngineException.class, engine::close).getMessage();
        assertTrue(message.contains("bring them back"), message);
        Files.delete(snapshots());
        Files.move(dir.resolve("aside"), snapshots());
        assertRows(Cairn.open(context()));
    }

    @Test
    void shouldRepairAMissingManifestInEveryReader() {
        final Path manifest = create().resolve("MANIFEST");
        engine.close();
        io.delete(manifest);
        final Backup backup = new Backup(dir.resolve("backup"));

        assertRows(Cairn.openReadOnly(context()));
        backup.take(dir.resolve("live"));
        assertFalse(isWhole(), "a reader changes nothing");
        assertRows(Cairn.open(context()));
        assertTrue(isWhole());

        io.delete(dir.resolve("backup").resolve(snapshots().relativize(manifest)));
        assertEquals(1, backup.verify().size());
        backup.restore(context().dataDirectory(dir.resolve("restored")));
        assertRows(Cairn.open(context().dataDirectory(dir.resolve("restored"))));
        backup.take(dir.resolve("live"));
        assertEquals(List.of(), backup.verify());
    }
}
