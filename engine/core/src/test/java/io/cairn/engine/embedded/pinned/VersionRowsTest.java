package io.cairn.engine.embedded.pinned;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class VersionRowsTest {
    private static final int ROWS = 2_000;

    private static final class CountingVersion implements Version {
        private final Version version;
        private long bytesRead;

        CountingVersion(final Version version) {
            this.version = version;
        }

        @Override
        public long index() {
            return version.index();
        }

        @Override
        public Answer query(final byte[] query) {
            final Answer answer = version.query(query);
            bytesRead += answer.body().capacity();
            return answer;
        }

        @Override
        public void close() {
            version.close();
        }
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    @Test
    void shouldReadLittleAtFirstAndAfterASeekAndStillReachEveryRow(@TempDir final Path dir) {
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"));
            KeyValueStore store = engine.keyValueStore()) {
            final WriteBatch batch = new WriteBatch();
            for (int i = 0; i < ROWS; i++) {
                batch.put(key(i), new byte[32]);
            }
            store.write(batch);
            final CountingVersion version = new CountingVersion(new ViewVersion(engine.readView()));
            try (RowIterator rows = VersionRows.owning(version, store.id(), KeyRange.all())) {
                assertTrue(version.bytesRead < 1_024, version.bytesRead + " bytes");
                version.bytesRead = 0;
                rows.seek(key(100));
                assertTrue(version.bytesRead < 1_024, version.bytesRead + " bytes");
                for (int i = 100; i < ROWS; i++) {
                    assertArrayEquals(key(i), rows.next().key());
                }
                assertFalse(rows.hasNext());
            }
        }
    }
}
