package io.cairn.engine.machine;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

@Tag("full")
final class RocksDbKeysTest {
    @Test
    void shouldTakeAKeyThatIsLongerThanAllBeforeItInEveryCall(@TempDir final Path dir) {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve("node")).profile("small")
            .stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(dir.resolve("rocks")));
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            store.put(new byte[1_025], new byte[] {1});
            assertNull(store.get(new byte[5_000]));
            assertFalse(store.delete(new byte[32_768]));
            assertArrayEquals(new byte[] {1}, store.get(new byte[1_025]));
        }
    }
}
