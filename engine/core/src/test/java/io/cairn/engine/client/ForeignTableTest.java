package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Writes that go to another store than the one whose table they were made for. */
final class ForeignTableTest {
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;

    @Test
    void shouldRefuseTheWholeBatchWhenItWasMadeForATableOfAnotherStore() {
        try (Cairn shop = Cairn.open(dir.resolve("shop")); Cairn bank = Cairn.open(dir.resolve("bank"))) {
            final WriteBatch batch = new WriteBatch().put(KEY, KEY).put(shop.createTable("orders").id(), KEY, KEY);
            final KeyValueTable accounts = bank.createTable("accounts");
            assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, () -> bank.write(batch)).status());
            assertNull(accounts.get(KEY));
            assertNull(bank.get(KEY));
        }
    }

    @Test
    void shouldRefuseALeasedPutWhenItsTableIsAnotherStoresWithAnIdOfThisOne() {
        try (Cairn shop = Cairn.open(dir.resolve("shop")); Cairn bank = Cairn.open(dir.resolve("bank"))) {
            final KeyValueTable orders = shop.createTable(RebuiltClusterTest.ORDERS);
            final KeyValueTable audit = bank.createTable(RebuiltClusterTest.AUDIT);
            assertEquals(orders.id(), audit.id());
            try (Leases leases = Leases.of(bank.engine()); Lease lease = leases.grant(Duration.ofMinutes(1))) {
                lease.put(audit, KEY, new byte[0]);
                assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, () -> lease.put(orders, KEY, KEY)).status());
                assertArrayEquals(new byte[0], audit.get(KEY));
            }
        }
    }

    @Test
    void shouldApplyABatchWhenItsStoreWasRestartedSince() {
        final WriteBatch batch = new WriteBatch();
        try (Cairn shop = Cairn.open(dir)) {
            batch.put(shop.createTable("orders").id(), KEY, KEY);
        }
        try (Cairn shop = Cairn.open(dir)) {
            assertTrue(shop.write(batch).isApplied());
            assertArrayEquals(KEY, shop.table("orders").get(KEY));
        }
    }
}
