package io.cairn.engine.transaction;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.StoreGroups;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.transaction.ChainRig.Task;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

import static io.cairn.engine.embedded.StoreGroups.SCHEDULER;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class EmbeddedHotKeyTest extends HotKeyRules {
    private StorageEngine engine;

    @BeforeAll
    void launch(@TempDir final Path dir) {
        engine = StorageEngine.launch(disk.under(context(dir)));
    }

    private static EngineContext context(final Path dir) {
        return new EngineContext().dataDirectory(dir).profile("small");
    }

    @AfterAll
    void close() {
        engine.close();
    }

    @Override
    KeyValueStore newStore() {
        return engine.keyValueStore();
    }

    @Override
    StorageEngine engine() {
        return engine;
    }

    @Override
    Leases newLeases() {
        return Leases.of(engine);
    }

    @Test
    void shouldRecordNothingUntilATransactionHasToQueue() throws Exception {
        final CommitChains chains = new CommitChains(SCHEDULER);
        ChainRig.queueWith(store, new KeyQueues(SCHEDULER), chains);
        disk.release();
        store.speculativeTransaction(rig::increment);
        assertEquals(0, chains.clock());
        assertFalse(chains.isActive());

        disk.hold();
        final List<Task<Integer>> tasks =
            IntStream.range(0, 2).mapToObj(i -> ChainRig.start(() -> store.speculativeTransaction(rig::increment))).toList();
        Members.await(chains::isActive);
        disk.release();
        assertEquals(Set.of(2, 3), Set.of(tasks.get(0).result(), tasks.get(1).result()));
    }

    @Test
    void shouldRecordNothingWhenOnlyOrdinaryTransactionsQueue() throws Exception {
        final CommitChains chains = new CommitChains(SCHEDULER);
        ChainRig.queueWith(store, queues(), chains);
        disk.release();
        final Task<Integer> task;
        try (KeyQueues.Locker holder = queues().newLocker()) {
            holder.acquire(reads(HOT));
            task = ChainRig.queue(() -> store.transaction(rig::increment));
        }
        assertEquals(1, task.result());
        assertEquals(0, chains.clock());
        assertFalse(chains.isActive());
    }

    @Test
    void shouldLetOnlyASpeculativeTransactionOvertake() throws Exception {
        disk.release();
        final Task<Integer> ordinary;
        try (KeyQueues.Locker holder = queues().newLocker()) {
            holder.acquire(reads(OTHER));
            ChainRig.queue(() -> store.transaction(tx -> {
                tx.put(OTHER, bytes(tx.get(OTHER) == null));
                return rig.increment(tx);
            }));
            ordinary = ChainRig.queue(() -> store.transaction(rig::increment));
            assertEquals(1, store.speculativeTransaction(rig::increment));
        }
        assertEquals(3, ordinary.result());
    }

    @Test
    void shouldLetOnlyASpeculativeTransactionYieldBeforeItQueues() {
        final SkippingScheduler scheduler = new SkippingScheduler();
        final TransactionGroup transactions = new TransactionGroup(scheduler, () -> 0, false, true);
        StoreGroups.transactWith(store, transactions);
        transactions.chains.onContention();
        disk.release();
        queues().newLocker().acquire(reads(HOT));
        assertEquals(1, store.transaction(rig::increment));
        assertEquals(0, scheduler.yieldCount);
        queues().newLocker().acquire(reads(HOT));
        assertEquals(2, store.speculativeTransaction(rig::increment));
        assertEquals(32, scheduler.yieldCount);
    }

    @Test
    void shouldRefuseAWriteOrABodyOnAnotherEngine(@TempDir final Path dir) {
        try (StoreRig second = StoreRig.embedded(dir, "auto"); KeyValueStore other = second.store()) {
            assertThrows(IllegalStateException.class, () -> store.speculativeTransaction(tx -> other.put(HOT, HOT)));
            assertThrows(IllegalStateException.class, () -> store.speculativeTransaction(tx -> other.transaction(rig::increment)));
            assertThrows(IllegalStateException.class, () -> other.speculativeTransaction(tx -> other.put(HOT, HOT)));
            assertNull(other.get(HOT));
        }
    }

    private KeyQueues queues() {
        return StoreGroups.transactions(store).queues;
    }

    private Map<KeyQueues.Key, KeyQueues.Access> reads(final byte[] key) {
        return Map.of(new KeyQueues.Key(store.id(), key, null), KeyQueues.Access.READ);
    }

    @Test
    void shouldHaveNoChainsWithoutFsync(@TempDir final Path dir) {
        try (StoreRig unsynced = StoreRig.embedded(dir, "auto"); KeyValueStore own = unsynced.store()) {
            assertNull(StoreGroups.transactions(own).chains);
        }
    }

    @Test
    void shouldReportAFullDiskOnlyIfCommittedValuesLeadToThePut(@TempDir final Path dir) throws Exception {
        final HeldDisk full = new HeldDisk();
        try (StorageEngine node = StorageEngine.launch(full.under(context(dir))); KeyValueStore own = node.keyValueStore();
            KeyValueStore rival = node.keyValueStore()) {
            own.write(new WriteBatch().put(HOT, bytes(1)).put(OTHER, bytes(1)));
            full.isFull = true;
            Members.await(() -> own.putAsync(OTHER, bytes(1)).handle((index, refusal) -> refusal != null).join());
            final Function<Transaction, Boolean> toggle = tx -> {
                if (tx.get(HOT) == null) {
                    tx.put(HOT, bytes(1));
                    return false;
                }
                tx.delete(HOT);
                return true;
            };
            final ChainRig chain = new ChainRig(own, HOT);
            final Task<Boolean> second;
            full.hold();
            try {
                rival.deleteAsync(OTHER);
                chain.send(tx -> tx.get(OTHER) != null && toggle.apply(tx));
                second = chain.send(toggle);
            } finally {
                full.release();
            }
            assertTrue(second.result());
            assertEquals(ReplyStatus.NO_SPACE, assertThrows(KeyValueException.class, () -> own.speculativeTransaction(toggle)).status());
            full.isFull = false;
        }
    }
}
