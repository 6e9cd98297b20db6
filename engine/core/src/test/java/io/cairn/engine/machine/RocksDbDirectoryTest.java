package io.cairn.engine.machine;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The RocksDB machine deletes only what it made. */
@Tag("full")
final class RocksDbDirectoryTest {
    private static final byte[] KEY = {1};
    private static final byte[] VALUE = {2};

    @TempDir
    private Path dir;

    private StorageEngine launch(final Path rocks) {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("data")).profile("small")
            .stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(rocks)));
    }

    private void assertRefused(final Path rocks, final String reason) {
        final RuntimeException refusal = assertThrows(RuntimeException.class, () -> launch(rocks).close());
        assertTrue(refusal.getMessage().contains(reason), refusal.getMessage());
    }

    @Test
    void shouldRefuseAnExistingDatabaseAndADirectoryOfItsCheckpoints() throws IOException, RocksDBException {
        final Path existing = Files.createDirectories(dir.resolve("mine/checkpoint-1"));
        try (RocksDB database = RocksDB.open(existing.toString())) {
            database.put(KEY, VALUE);
        }

        assertRefused(existing, "which this machine did not make");
        assertRefused(existing.getParent(), "holds checkpoint-1, which this machine did not make");

        try (RocksDB database = RocksDB.open(existing.toString())) {
            assertArrayEquals(VALUE, database.get(KEY));
        }
    }

    @Test
    void shouldRemoveOnlyItsOwnLeftoversWhenItStartsAgain() throws IOException {
        final Path rocks = dir.resolve("rocks");
        try (StorageEngine engine = launch(rocks); KeyValueStore store = engine.keyValueStore()) {
            store.put(KEY, VALUE);
            engine.takeSnapshot().join();
        }
        for (final String name : Set.of("live-1", "checkpoint-7", "checkpoint-9.tmp", "notes")) {
            Files.createFile(Files.createDirectory(rocks.resolve(name)).resolve("file"));
        }

        try (StorageEngine engine = launch(rocks); KeyValueStore store = engine.keyValueStore()) {
            assertArrayEquals(VALUE, store.get(KEY));
            assertEquals(Set.of("live-0", "notes"), Set.of(rocks.toFile().list()));
        }
    }

    @Test
    void shouldRefuseADirectoryWhoseDatabaseIsOpenElsewhere() throws IOException, RocksDBException {
        final Path live = Files.createDirectories(dir.resolve("rocks/live-0"));
        try (RocksDB database = RocksDB.open(live.toString())) {
            assertRefused(live.getParent(), "is in use by another engine");
            database.put(KEY, VALUE);
            assertTrue(Files.exists(live.resolve("CURRENT")));
        }
    }
}
