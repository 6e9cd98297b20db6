package io.cairn.engine.space;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.page.PageArena;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Retired pages keep removed files open, so they must be freed even if no page is allocated. */
@Timeout(60)
final class RetiredPagesTest {
    private static final int KEYS = 100;

    @Test
    void shouldFreeThePagesOfAClosedIteratorWhileDeletesKeepTheApplierBusy(@TempDir final Path dir) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "invoker")
            .set("durability", "os");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore();
            AsyncKeyValue client = engine.newClient()) {
            final PageArena arena = EngineInternals.storage(engine).state().tables().arena();
            final WriteBatch all = new WriteBatch();
            for (int i = 0; i < KEYS; i++) {
                all.put(bytes("key-" + i), new byte[500]);
            }
            store.write(all);
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                store.write(all);
                assertTrue(rows.hasNext());
            }
            assertTrue(arena.retiredPages() > 10);

            final long index = engine.committedIndex();
            final WriteBatch delete = new WriteBatch().delete(bytes("key-0"));
            assertTrue(client.command(delete.buffer(), 0, delete.lengthBytes()) >= 0);
            engine.doWork();
            assertTrue(engine.committedIndex() > index, "the Applier had a batch in this cycle");
            assertEquals(0, arena.retiredPages());
        }
    }
}
