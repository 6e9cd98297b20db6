package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** An export follows the store's earlier writes to all tables. The node is driven by hand, so they are still under way when it begins. */
@Timeout(120)
final class ExportOrderTest {
    @Test
    void shouldIncludeAnAsynchronousWriteToANamedTable() throws IOException {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1); HandDrivenCluster node = new HandDrivenCluster(Path.of("/node"), 1, 1)) {
            node.disk(0, disk);
            try (KeyValueStore store = node.launchAlone(0).keyValueStore()) {
                final KeyValueTable table = store.createTable("named");
                for (int rows = 1; rows <= 10; rows++) {
                    assertFalse(table.putAsync(new byte[] {(byte)rows}, new byte[1]).isDone());
                    assertEquals(rows, store.exportTo(OutputStream.nullOutputStream()).rows());
                }
            }
        }
    }
}
