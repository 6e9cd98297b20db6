package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** An iterator returns a consistent view across many pages of results while others write. */
@Timeout(180)
class RowIteratorTest {
    private static final int ROWS = 5_000;

    @TempDir
    private Path dir;
    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    private static byte[] key(final int number) {
        return String.format("key-%06d", number).getBytes(UTF_8);
    }

    private static List<String> keys(final RowIterator rows) {
        final List<String> keys = new ArrayList<>();
        while (rows.hasNext()) {
            keys.add(new String(rows.next().key(), UTF_8));
        }
        assertThrows(NoSuchElementException.class, rows::next);
        return keys;
    }

    private static List<String> expected(final int from, final int to) {
        final List<String> keys = new ArrayList<>();
        for (int i = from; i < to; i++) {
            keys.add(new String(key(i), UTF_8));
        }
        return keys;
    }

    private static void fill(final KeyValueStore store, final int longest) {
        final List<CompletableFuture<Long>> puts = new ArrayList<>();
        for (int i = 0; i < ROWS; i++) {
            puts.add(store.putAsync(key(i), new byte[i == 77 ? longest : 200]));
        }
        puts.forEach(store::await);
    }

    private static void check(final KeyValueStore store, final int longest) {
        fill(store, longest);
        try (RowIterator rows = store.iterate(KeyRange.all())) {
            store.put(key(ROWS), new byte[1]);
            store.deleteRange(key(0), key(100));
            final long index = rows.index();
            assertEquals(expected(0, ROWS), keys(rows), "as of the moment it began");
            assertEquals(index, rows.index());
        }
        try (RowIterator rows = store.iterate(KeyRange.between(key(50), key(4_000)).reversed().atMost(3_000))) {
            final List<String> keys = expected(1_000, 4_000);
            Collections.reverse(keys);
            assertEquals(keys, keys(rows));
        }
        final KeyValueTable table = store.createTable("empty");
        try (RowIterator rows = table.iterate(KeyRange.all())) {
            assertFalse(rows.hasNext());
        }
        store.dropTable("empty");
        assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, () -> table.iterate(KeyRange.all())).status());
    }

    @ParameterizedTest
    @ValueSource(strings = {"shared", "dedicated", "invoker", "callers"})
    void shouldReadOneMomentOfAnEmbeddedNode(final String mode) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("threading.mode", mode);
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            check(store, 900_000);
        }
    }

    @Test
    @Tag("full")
    void shouldReadOneMomentOfACluster() {
        members.launch(dir, false, 3);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            check(store, 100_000);
        }
        try (CairnClient client = CairnClient.connect(members.context().invoker(true)); KeyValueStore store = client.keyValueStore();
             RowIterator rows = store.iterate(KeyRange.all().atMost(10))) {
            assertEquals(expected(100, 110), keys(rows));
        }
    }

    @Test
    @Tag("full")
    void shouldSayWhenTheMemberIsLostAndBeginAnewElsewhere() {
        members.launch(dir, false, 3);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            fill(store, 100_000);
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                rows.next();
                for (int id = 0; id < members.count(); id++) {
                    members.restart(id);
                }
                final KeyValueException lost = assertThrows(KeyValueException.class, () -> keys(rows));
                assertEquals(ReplyStatus.UNAVAILABLE, lost.status());
                assertTrue(lost.getMessage().contains("begin again"), lost.getMessage());
            }
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                assertEquals(expected(0, ROWS), keys(rows));
            }
        }
    }
}
