package io.cairn.engine.space;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Dropping a table or deleting a range also frees the expiry rows of its keys. */
@Tag("full")
@Timeout(120)
final class RemovedExpiriesTest {
    private static final int KEYS = 2_000;

    /** The expiry rows of all rounds together are several times the size of the state. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotFillUpWhenExpiringKeysAreRemovedInBulk(final boolean dropsTable, @TempDir final Path dir) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("durability", "os")
            .set("state.extent.size", "64k").set("state.memory.max", "8m");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            for (int round = 0; round < 40; round++) {
                final KeyValueTable table = store.createTable("cache");
                for (int from = 0; from < KEYS; from += 20) {
                    final WriteBatch batch = new WriteBatch();
                    for (int i = from; i < from + 20; i++) {
                        batch.put(table.id(), bytes(i + "x".repeat(200)), bytes(round), Duration.ofDays(30));
                    }
                    store.write(batch);
                }
                assertEquals(KEYS, table.count());
                if (dropsTable) {
                    store.dropTable("cache");
                } else {
                    assertEquals(KEYS, table.deleteRange(new byte[0], new byte[0]));
                }
            }
        }
    }
}
