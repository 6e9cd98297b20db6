package io.cairn.engine.space;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A program that opens its tables with {@code createTable} must be able to start on a full store, in order to delete data. */
final class FullStoreTablesTest {
    private static final byte[] KEY = {1};

    @Test
    void shouldOpenAnExistingTableOnAFullVolume() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1);
            Cairn store = Cairn.open(context(Path.of("/data")).storageIo(disk).handDriven(1).set("threading.mode", "invoker"))) {
            store.createTable("users").put(KEY, KEY);
            disk.capacityBytes(0);
            final KeyValueException full = fill(store);
            assertTrue(full.getMessage().matches("NO_SPACE: .*\\(0 bytes free, \\d+ reserved .*, \\d+ needed\\)"), full::getMessage);
            assertArrayEquals(KEY, store.createTable("users").get(KEY));
            assertEquals(ReplyStatus.NO_SPACE, assertThrows(KeyValueException.class, () -> store.createTable("orders")).status());
        }
    }

    @Test
    void shouldOpenAnExistingTableInAFullState(@TempDir final Path dir) {
        try (Cairn store = Cairn.open(context(dir).set("durability", "os"))) {
            store.createTable("users").put(KEY, KEY);
            assertEquals(ApplyStatus.STATE_FULL, fill(store).status());
            assertArrayEquals(KEY, store.createTable("users").get(KEY));
            assertArrayEquals(KEY, store.createTableAsync("users").join().get(KEY));
            assertEquals(ApplyStatus.STATE_FULL, store.createTableAsync("orders").handle((table, ex) -> ((KeyValueException)ex).status()).join());
        }
    }

    private static KeyValueException fill(final Cairn store) {
        return assertThrows(KeyValueException.class, () -> {
            for (int i = 0; i < 100_000; i++) {
                store.put(VolumeRig.key(i), new byte[300]);
            }
        });
    }

    private static EngineContext context(final Path dir) {
        return new EngineContext().dataDirectory(dir).profile("small").set("wal.record.max", "4k").set("wal.segment.size", "64k")
            .set("state.extent.size", "64k").set("state.memory.max", "2m");
    }
}
