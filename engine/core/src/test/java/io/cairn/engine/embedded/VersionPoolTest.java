package io.cairn.engine.embedded;

import io.cairn.engine.CairnClient;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.embedded.pinned.VersionPool;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.versions.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(120)
final class VersionPoolTest {
    private static final byte[] KEY = {1};

    @Test
    void shouldShareOnlyALiveVersionThatIncludesTheIndex(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                final Version.Source source = ((EmbeddedTable)store).group().versions;
                final VersionPool pool = new VersionPool();
                final List<Version> held =
                    Stream.generate(() -> pool.borrow(source, 1, store.put(KEY, KEY), 0)).limit(VersionPool.VERSIONS_MAX).toList();
                final Version last = held.get(held.size() - 1);
                final long newer = store.put(KEY, KEY);
                assertNull(pool.borrow(source, 2, last.index(), 0), "another history");
                final Version shared = pool.borrow(source, 1, last.index(), 0);
                assertEquals(last.index(), shared.index());
                last.close();
                last.close();
                assertNull(pool.borrow(source, 1, newer, 1_000));
                Thread.currentThread().interrupt();
                assertThrows(EngineException.class, () -> pool.borrow(source, 1, newer, Long.MAX_VALUE));
                assertTrue(Thread.interrupted());

                shared.query(new byte[0]);
                members.restart(0);
                assertThrows(KeyValueException.class, () -> shared.query(new byte[0]));
                assertNull(pool.borrow(source, 1, last.index(), 0), "lost");
                shared.close();
                assertTrue(pool.borrow(source, 1, newer, 0).index() >= newer);
            }
        }
    }

    @Test
    void shouldPinOnlyThePoolsVersionsForOpenTransactions(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                final TableVersions versions = ((EmbeddedTable)store).reads.versions;
                for (int i = 0; i < VersionPool.VERSIONS_MAX; i++) {
                    assertNotNull(versions.tryPin(PinPurpose.OPEN_TRANSACTION));
                    store.put(KEY, KEY);
                }

                assertNull(versions.tryPin(PinPurpose.OPEN_TRANSACTION_IF_ROOM));
                assertNotNull(versions.tryPin(PinPurpose.TRANSACTION));
            }
        }
    }
}
