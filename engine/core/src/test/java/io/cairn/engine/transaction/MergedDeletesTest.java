package io.cairn.engine.transaction;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A commit whose deletes become range deletes removes no row that the transaction has not deleted. */
@Tag("full")
@Timeout(120)
final class MergedDeletesTest {
    /** The deletes of so many keys of this length exceed a command. */
    private static final int ROWS = 5_000;
    private static final int KEY_BYTES = 400;
    private static final int MIDDLE = ROWS / 2;
    private static final byte[] VALUE = {1};

    @TempDir
    private Path dir;

    @Test
    void shouldKeepARowBetweenTwoScans() {
        try (Cairn store = openFilled()) {
            store.runTransaction(tx -> {
                tx.scan(KeyRange.all().to(key(MIDDLE))).forEach(row -> tx.delete(row.key()));
                tx.scan(KeyRange.all().from(key(MIDDLE + 1))).forEach(row -> tx.delete(row.key()));
            });
            assertEquals(List.of(MIDDLE), numbers(store));
        }
    }

    @Test
    void shouldKeepARowThatAnotherPutsAmongThoseOfAnUncheckedRead() {
        try (Cairn store = openFilled()) {
            store.delete(key(MIDDLE));
            store.runTransaction(tx -> {
                try (RowIterator rows = tx.iterate(KeyRange.all())) {
                    for (int i = 0; i < MIDDLE - 5; i++) {
                        tx.delete(rows.next().key());
                    }
                    rows.seek(key(MIDDLE + 5));
                    rows.forEachRemaining(row -> tx.delete(row.key()));
                }
                tx.unchecked().scan(KeyRange.between(key(MIDDLE - 5), key(MIDDLE + 5))).forEach(row -> tx.delete(row.key()));
                asAnotherCaller(() -> store.put(key(MIDDLE), VALUE));
            });
            assertEquals(List.of(MIDDLE), numbers(store));
        }
    }

    private Cairn openFilled() {
        final Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).set("durability", "os"));
        final WriteBatch batch = new WriteBatch();
        for (int i = 1; i <= ROWS; i++) {
            batch.put(key(i - 1), VALUE);
            if (i % 1_000 == 0) {
                store.write(batch);
                batch.clear();
            }
        }
        return store;
    }

    private static List<Integer> numbers(final KeyValueStore store) {
        return store.scanKeys(KeyRange.all()).stream().map(key -> ByteBuffer.wrap(key).getInt()).toList();
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(KEY_BYTES).putInt(number).array();
    }
}
