package io.cairn.engine.transaction;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StoreRig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Transactions and batches preserve and set the expiry times of keys. */
@Timeout(120)
final class TransactionExpiryTest {
    private static final byte[] KEY = bytes("key");

    @TempDir
    private Path dir;

    @Test
    void shouldKeepAnExpiryExactlyInTheStoreAndItsChangeStream() {
        final long expiryMs;
        try (StoreRig rig = StoreRig.embedded(dir, "auto"); KeyValueStore store = rig.store()) {
            expiryMs = checkKept(store, index -> rig.engine.subscribe(index).requireHistory(rig.engine.historyId()));
        }
        try (StoreRig rig = StoreRig.embedded(dir, "auto"); KeyValueStore store = rig.store()) {
            assertEquals(expiryMs, store.getRow(KEY).expiryMs());
        }
    }

    @Test
    @Tag("full")
    void shouldKeepAnExpiryWhenTheClientIsRemote() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            checkKept(store, index -> rig.client.subscribe(index).requireHistory(rig.client.historyId()));
        }
    }

    /** The first attempt conflicts with a write that changes only the expiry. */
    private static long checkKept(final KeyValueStore store, final LongFunction<ChangeStream> streams) {
        final long index = store.put(KEY, bytes(1), Duration.ofHours(1));
        final AtomicInteger attempts = new AtomicInteger();
        final long expiryMs = store.transaction(tx -> {
            tx.putKeepingExpiry(KEY, bytes(number(tx.get(KEY)) + 1));
            if (attempts.incrementAndGet() == 1) {
                asAnotherCaller(() -> store.put(KEY, bytes(1), Duration.ofHours(2)));
            }
            return tx.getRow(KEY).expiryMs();
        });
        assertEquals(2, attempts.get());
        assertEquals(2, number(store.get(KEY)));
        assertEquals(expiryMs, store.getRow(KEY).expiryMs());

        final List<KeyValueChange> changes = new ArrayList<>();
        try (ChangeStream stream = streams.apply(index + 1)) {
            Members.await(() -> stream.poll(new KeyValueChanges(changes::add), 10) >= 0 && changes.size() == 2);
        }
        assertEquals(List.of(1, 2), changes.stream().map(change -> number(change.value())).toList());
        assertEquals(List.of(expiryMs, expiryMs), changes.stream().map(KeyValueChange::expiryMs).toList());
        return expiryMs;
    }

    @Test
    void shouldKeepWhatTheTransactionItselfSet() {
        try (StoreRig rig = StoreRig.embedded(dir, "auto"); KeyValueStore store = rig.store()) {
            store.put(bytes("deleted"), KEY, Duration.ofHours(1));
            store.transaction(tx -> {
                assertNull(tx.getRow(bytes("absent")));
                tx.delete(bytes("deleted"));
                tx.put(bytes("new"), KEY, Duration.ofHours(1));
                List.of("absent", "deleted", "new").forEach(key -> tx.putKeepingExpiry(bytes(key), bytes(1)));
                return assertThrows(IllegalStateException.class, () -> tx.getRow(bytes("new")));
            });
            assertEquals(Long.MAX_VALUE, store.getRow(bytes("absent")).expiryMs());
            assertEquals(Long.MAX_VALUE, store.getRow(bytes("deleted")).expiryMs());
            assertNotEquals(Long.MAX_VALUE, store.getRow(bytes("new")).expiryMs());
        }
    }

    @Test
    void shouldTreatAKeyAsAbsentWhenABatchGivesItAnExpiryThatHasPassed() {
        try (StoreRig rig = StoreRig.embedded(dir, "auto"); KeyValueStore store = rig.store()) {
            store.write(new WriteBatch().putUntil(store.id(), KEY, bytes("text"), 1).increment(KEY, 5)
                .putUntil(store.id(), bytes("never"), KEY, Long.MAX_VALUE));
            assertEquals(5, number(store.get(KEY)));
            assertEquals(Long.MAX_VALUE, store.getRow(bytes("never")).expiryMs());
            assertThrows(IllegalArgumentException.class, () -> new WriteBatch().putUntil(store.id(), KEY, KEY, 0));
        }
    }
}
