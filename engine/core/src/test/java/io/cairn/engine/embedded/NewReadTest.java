package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.StoreRig;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A write may come between a read and the query that validates it. */
final class NewReadTest {
    @ParameterizedTest
    @CsvSource({"false, 5, 3", "true, 3, 5"})
    void shouldFailOnlyForAKeyInsertedWithinItsPage(final boolean isReversed, final int beyond, final int within, @TempDir final Path dir) {
        try (StoreRig rig = StoreRig.embedded(dir, "invoker"); KeyValueStore store = rig.store()) {
            List.of(2, 4, 6).forEach(key -> store.put(bytes(key), bytes(0)));
            final KeyRange range = (isReversed ? KeyRange.all().reversed() : KeyRange.all()).atMost(2);
            final WriteBatch conditions = new WriteBatch();
            NewRead.of((EmbeddedTable)store, range, store.page(range)).addConditions(conditions);
            store.put(bytes(beyond), bytes(0));
            assertTrue(store.write(conditions).isApplied());
            store.put(bytes(within), bytes(0));
            assertFalse(store.write(conditions).isApplied());
        }
    }
}
