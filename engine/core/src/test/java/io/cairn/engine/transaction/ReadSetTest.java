package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.StoreGroups;
import io.cairn.engine.fixture.StoreRig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A write may come between a read and the query that validates it. */
final class ReadSetTest {
    @ParameterizedTest
    @CsvSource({"false, 5, 3, true", "true, 3, 5, true", "false, 5, 3, false", "true, 3, 5, false"})
    void shouldFailOnlyForAKeyInsertedWithinItsPage(
        final boolean isReversed, final int beyond, final int within, final boolean hasDigests, @TempDir final Path dir) {
        try (StoreRig rig = StoreRig.embedded(dir, "invoker"); KeyValueStore store = rig.store()) {
            List.of(2, 4, 6).forEach(key -> store.put(bytes(key), bytes(0)));
            final KeyRange range = (isReversed ? KeyRange.all().reversed() : KeyRange.all()).atMost(2);
            final WriteBatch conditions = new WriteBatch();
            final ReadSet read = ReadSet.of(attempt(store), StoreGroups.table(store), range, store.page(range));
            read.addConditions(conditions, hasDigests);
            store.put(bytes(beyond), bytes(0));
            assertTrue(store.write(conditions).isApplied());
            assertTrue(read.holdsIn(new LiveReads()));
            store.put(bytes(within), bytes(0));
            assertFalse(store.write(conditions).isApplied());
            assertFalse(read.holdsIn(new LiveReads()));
        }
    }

    @Test
    void shouldHaveNoConditionsForAReadWithTwoValuesOfAKey(@TempDir final Path dir) {
        try (StoreRig rig = StoreRig.embedded(dir, "invoker"); KeyValueStore store = rig.store()) {
            final byte[] key = bytes(1);
            final Row first = new Row(key, bytes(1));
            assertEquals(1, ReadSet.of(attempt(store), null, List.of(key, key), List.of(first, new Row(key, bytes(1)))).conditionCount());
            assertNull(ReadSet.of(attempt(store), null, List.of(key, key), List.of(first, new Row(key, bytes(2)))));
        }
    }

    private static OptimisticTransaction attempt(final KeyValueStore store) {
        return ((TransactionView)store.begin()).checked().transaction();
    }
}
