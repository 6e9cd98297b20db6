package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.fixture.StoreRig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Which tables and other transactions a body may use. */
@Timeout(120)
final class TransactionScopeTest {
    private static final byte[] KEY = bytes("key");

    @TempDir
    private Path dir;

    private static int increment(final Transaction tx) {
        tx.put(KEY, bytes(number(tx.get(KEY)) + 1));
        return number(tx.get(KEY));
    }

    @Test
    void shouldRefuseATransactionInsideAnotherButNotInACallback() {
        try (StoreRig rig = StoreRig.embedded(dir, "invoker"); KeyValueStore store = rig.store(); KeyValueStore second = rig.store()) {
            for (final KeyValueStore inner : List.of(store, second)) {
                assertThrows(IllegalStateException.class,
                    () -> store.transaction(tx -> increment(tx) + inner.transaction(TransactionScopeTest::increment)));
            }
            assertEquals(0, store.count());

            final CompletableFuture<Integer> callback = store.putAsync(KEY, bytes(1)).thenApply(index -> second.transaction(tx -> 7));
            assertEquals(2, store.transaction(TransactionScopeTest::increment));
            assertEquals(7, store.await(callback));

            final CompletableFuture<Integer> other = store.putAsync(KEY, bytes(1)).thenApply(index -> second.transaction(tx -> 7));
            assertEquals(7, (int)store.transaction(tx -> store.await(other)), "a body that waits outside its own reads");
        }
    }

    @Test
    void shouldRunATransactionInsideOneOfAnotherEngine() {
        try (StoreRig rig = StoreRig.embedded(dir.resolve("a"), "invoker"); KeyValueStore store = rig.store();
            StoreRig other = StoreRig.embedded(dir.resolve("b"), "auto"); KeyValueStore foreign = other.store()) {
            assertEquals(2, (int)store.transaction(tx -> increment(tx) + foreign.transaction(TransactionScopeTest::increment)));
            assertThrows(IllegalStateException.class,
                () -> store.transaction(tx -> foreign.transaction(inner -> store.transaction(TransactionScopeTest::increment))));
            assertEquals(1, number(store.get(KEY)));
            assertEquals(1, number(foreign.get(KEY)));
        }
    }

    /** Like a class of an application that implements only the abstract methods. */
    private static KeyValueTable wrap(final KeyValueTable table) {
        return (KeyValueTable)Proxy.newProxyInstance(KeyValueTable.class.getClassLoader(), new Class<?>[] {KeyValueTable.class},
            (proxy, method, arguments) ->
                method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, arguments) : method.invoke(table, arguments));
    }

    @Test
    void shouldAcceptAWrapperOfAnOwnTable() {
        try (StoreRig rig = StoreRig.embedded(dir, "invoker"); KeyValueStore store = rig.store()) {
            final KeyValueTable table = store.createTable("t");
            assertEquals(2, (int)store.transaction(tx -> increment(tx.table(wrap(table))) + increment(tx.table(wrap(store)))));
            assertEquals(1, number(table.get(KEY)));
            assertEquals(1, number(store.get(KEY)));

            store.dropTable("t");
            assertThrows(IllegalArgumentException.class, () -> store.transaction(tx -> tx.table(wrap(table))));
            store.createTable("t");
            assertThrows(IllegalArgumentException.class, () -> store.transaction(tx -> tx.table(wrap(table))));
        }
    }

    @Test
    void shouldRefuseATableOfAnotherEngine() {
        try (StoreRig rig = StoreRig.embedded(dir.resolve("a"), "auto"); KeyValueStore store = rig.store(); KeyValueStore second = rig.store();
            StoreRig other = StoreRig.embedded(dir.resolve("b"), "auto"); KeyValueStore foreign = other.store()) {
            final KeyValueTable own = second.createTable("t");
            for (final KeyValueTable table : List.of(foreign, foreign.createTable("t"))) {
                assertThrows(IllegalArgumentException.class, () -> store.transaction(tx -> increment(tx.table(own)) + increment(tx.table(table))));
            }
            assertEquals(2, (int)store.transaction(tx -> increment(tx.table(own)) + increment(tx.table(second))));
        }
    }

    @Test
    @Tag("full")
    void shouldAcceptATableOfTheSameClusterOnly() {
        try (StoreRig rig = StoreRig.remote(dir.resolve("a"), 1); KeyValueStore store = rig.store();
            KeyValueStore ofMember = rig.engine.keyValueStore();
            StoreRig other = StoreRig.remote(dir.resolve("b"), 1); KeyValueStore foreign = other.store()) {
            final KeyValueTable table = ofMember.createTable("t");
            assertEquals(1, (int)store.transaction(tx -> increment(tx.table(table))));
            assertThrows(IllegalArgumentException.class, () -> store.transaction(tx -> increment(tx.table(foreign))));
            assertEquals(1, (int)store.transaction(tx -> foreign.transaction(TransactionScopeTest::increment)));
            assertThrows(IllegalStateException.class, () -> store.transaction(tx -> ofMember.transaction(TransactionScopeTest::increment)));
        }
    }
}
