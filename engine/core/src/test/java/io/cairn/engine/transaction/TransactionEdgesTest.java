package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.fixture.StoreRig;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Cases that the transactions of other stores have got wrong. Each begins with the keys 3 and 5. */
@Tag("full")
final class TransactionEdgesTest {
    private static final byte[] VALUE = new byte[0];

    private StoreRig rig;
    private KeyValueStore store;
    private OpenTransaction tx;

    @BeforeEach
    void begin(@TempDir final Path dir) {
        rig = StoreRig.embedded(dir, "invoker");
        store = rig.store();
        List.of(3, 5).forEach(key -> store.put(bytes(key), VALUE));
        tx = store.begin();
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(tx, store, rig);
    }

    private List<Integer> keys(final KeyRange range) {
        final List<Integer> keys = new ArrayList<>();
        tx.iterate(range).forEachRemaining(row -> keys.add(number(row.key())));
        return keys;
    }

    @Test
    void shouldShowNoOwnPutOrDeleteBeyondTheBounds() {
        List.of(1, 2, 6).forEach(key -> tx.put(bytes(key), VALUE));
        tx.delete(bytes(5));
        assertEquals(List.of(2, 3), keys(KeyRange.between(bytes(2), bytes(5))));
        assertEquals(List.of(3, 2), keys(KeyRange.between(bytes(2), bytes(6)).reversed()));
    }

    @Test
    void shouldRefuseInsertsIntoEachOthersRanges() {
        tx.put(bytes(51), bytes(keys(KeyRange.prefix(bytes(3))).size()));
        store.runTransaction(other -> other.put(bytes(31), bytes(other.scan(KeyRange.prefix(bytes(5))).size())));
        assertThrows(TransactionConflictException.class, tx::commit);
    }

    @Test
    void shouldCheckASeekThatFoundNothing() {
        final RowIterator rows = tx.iterate(KeyRange.all());
        rows.seek(bytes(7));
        assertFalse(rows.hasNext());
        tx.put(bytes(7), VALUE);
        store.put(bytes(7), VALUE);
        assertThrows(TransactionConflictException.class, tx::commit);
    }

    @Test
    void shouldConflictWithTheDeleteOfAnEmptyValue() {
        tx.put(bytes(4), tx.get(bytes(3)));
        store.delete(bytes(3));
        assertThrows(TransactionConflictException.class, tx::commit);
    }

    @Test
    void shouldSkipNoRowWhenTheCurrentOneIsDeletedTwice() {
        tx.put(bytes(4), VALUE);
        tx.iterate(KeyRange.all()).forEachRemaining(row -> {
            tx.delete(row.key());
            tx.delete(row.key());
        });
        tx.commit();
        assertEquals(0, store.count());
    }
}
