package io.cairn.engine.transaction;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.StoreGroups;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What the reads of a transaction add to its commit, with digests and on a store that lacks them. */
@Timeout(300)
final class ReadConditionsTest {
    private static final byte[] OUTSIDE = bytes("z");
    private static final KeyRange ROWS = KeyRange.all().to(OUTSIDE);
    private static final int VALUE_BYTES = 4_000;

    private final Machine machine = new Machine();
    @TempDir
    private Path dir;

    @Tag("full")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeleteThirtyThousandLongRowsWhileItIterates(final boolean isRemote) {
        try (StoreRig rig = isRemote ? StoreRig.remote(dir, 1) : null;
             StorageEngine engine = isRemote ? null : StorageEngine.launch(new EngineContext().dataDirectory(dir).set("durability", "os"));
             KeyValueStore store = isRemote ? rig.store() : engine.keyValueStore()) {
            fill(store, 30_002);
            final List<byte[]> spared = List.of(key(7), key(20_000));
            store.runTransaction(tx -> {
                try (RowIterator rows = tx.iterate(ROWS)) {
                    rows.forEachRemaining(row -> {
                        if (spared.stream().noneMatch(key -> Arrays.equals(key, row.key()))) {
                            tx.delete(row.key());
                        }
                    });
                }
                tx.put(bytes("100100 and a half"), OUTSIDE);
                final int keptCount = ((TransactionTable)tx).reads().scans().stream().mapToInt(scan -> scan.kept().size()).sum();
                assertTrue(keptCount <= ReadSet.SCANNED_BYTES_MAX / VALUE_BYTES, keptCount + " rows are on the heap");
            });
            assertArrayEquals(new byte[][] {key(7), bytes("100100 and a half"), key(20_000)}, store.scanKeys(KeyRange.all()).toArray());
        }
    }

    @Test
    void shouldLogAFewBytesForAValueAndForARange() {
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            fill(store, 100);
            store.runTransaction(tx -> {
                tx.get(key(99));
                tx.scan(ROWS.atMost(90)).forEach(row -> assertArrayEquals(row.value(), tx.get(row.key())));
                tx.delete(OUTSIDE);
            });
            assertTrue(machine.lastLength < 200, machine.lastLength + " bytes");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldConflictWithEveryChangeOfWhatItRead(final boolean hasDigests) {
        machine.hasDigests = hasDigests;
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            fill(store, 5);
            final Consumer<Transaction> iterate = tx -> tx.iterate(ROWS.reversed()).forEachRemaining(row -> Arrays.fill(row.key(), (byte)0));
            assertConflict(store, tx -> tx.get(key(1)), () -> store.put(key(1), value(11)));
            assertConflict(store, tx -> tx.scan(ROWS), () -> store.put(key(1), value(12)));
            assertConflict(store, tx -> tx.scan(ROWS), () -> store.write(new WriteBatch().delete(key(4)).put(key(5), value(4))));
            assertConflict(store, iterate, () -> store.put(key(2), value(2), Duration.ofDays(1)));
            assertConflict(store, tx -> tx.getRow(tx.scan(ROWS).get(3).key()), () -> store.put(key(3), value(3), Duration.ofDays(1)));
            commit(store, tx -> tx.scan(ROWS), () -> store.put(key(0), value(0), Duration.ofDays(1)));
            commit(store, iterate, () -> store.put(OUTSIDE, OUTSIDE));
        }
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCheckRowsThatItNoLongerKeeps(final boolean hasDigests) {
        machine.hasDigests = hasDigests;
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            fill(store, ReadSet.SCANNED_BYTES_MAX / VALUE_BYTES + 10);
            assertConflict(store, tx -> tx.scan(ROWS), () -> store.put(key(1), value(2)));
            commit(store, tx -> tx.scan(ROWS), () -> store.put(OUTSIDE, OUTSIDE));
        }
    }

    @Tag("full")
    @Test
    void shouldCommitWhenItScansTheSameRowsHundredsOfTimesInACluster() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            fill(store, 240);
            store.runTransaction(tx -> {
                for (int i = 0; i < 300; i++) {
                    tx.scan(KeyRange.between(key(i % 3), key(1_000 + i)));
                }
                tx.put(OUTSIDE, OUTSIDE);
            });
            assertArrayEquals(OUTSIDE, store.get(OUTSIDE));
        }
    }

    @Test
    void shouldConflictWithEveryChangeOfScansThatWereMerged() {
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            fill(store, 12);
            final Consumer<Transaction> reads = tx -> {
                for (int i = 0; i < 10; i++) {
                    tx.scan(KeyRange.between(key(i % 3), key(3 + i % 4)));
                    tx.scan(KeyRange.all().from(key(8 + i % 3)).atMost(1 + i));
                }
                tx.iterate(KeyRange.between(key(1), key(2))).forEachRemaining(row -> { });
                tx.count(KeyRange.between(key(0), key(7)));
            };
            machine.lengthMax = 400;
            commit(store, reads, () -> store.delete(key(7)));
            assertEquals(1, machine.refusals);
            commit(store, reads, () -> store.write(new WriteBatch().put(key(6), OUTSIDE)));
            assertConflict(store, reads, () -> store.delete(key(6)));
            for (final int number : new int[] {0, 2, 5, 8, 11, 12}) {
                assertConflict(store, reads, () -> store.put(key(number), OUTSIDE));
            }
            assertConflict(store, reads, () -> store.delete(key(3)));
            store.put(key(1), OUTSIDE);
            assertConflict(store, reads, () -> store.put(key(1), OUTSIDE, Duration.ofDays(1)));
        }
    }

    @Test
    void shouldPayForOneRefusalAndLaterTryDigestsAgain() {
        machine.hasDigests = false;
        final SkippingScheduler scheduler = new SkippingScheduler();
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            StoreGroups.transactWith(store, new TransactionGroup(scheduler, () -> 0, true, false));
            fill(store, 1);
            for (int i = 0; i < 5; i++) {
                commit(store, tx -> tx.get(key(0)), () -> { });
            }
            assertEquals(1, machine.refusals);
            assertTrue(machine.lastLength > VALUE_BYTES);
            machine.hasDigests = true;
            scheduler.park(DigestSupport.RETRY_NS);
            commit(store, tx -> tx.get(key(0)), () -> { });
            assertTrue(machine.lastLength < 200);
        }
    }

    @Test
    void shouldSendTheValuesWhenDigestsAreRefusedOnlyAsTheyAreApplied() {
        machine.appliesDigests = false;
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            fill(store, 1);
            store.runTransaction(tx -> tx.put(OUTSIDE, tx.get(key(0))));
            assertArrayEquals(value(0), store.get(OUTSIDE));
        }
    }

    private static void assertConflict(final KeyValueStore store, final Consumer<Transaction> reads, final Runnable write) {
        assertThrows(TransactionConflictException.class, () -> commit(store, reads, write));
    }

    private static void commit(final KeyValueStore store, final Consumer<Transaction> reads, final Runnable write) {
        try (OpenTransaction tx = store.begin()) {
            reads.accept(tx);
            tx.delete(OUTSIDE);
            asAnotherCaller(write);
            tx.commit();
        }
    }

    private StorageEngine launch() {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).set("durability", "os").set("threading.mode", "invoker")
            .set("wal.record.max", "8m").stateMachine("rows", () -> machine));
    }

    private static void fill(final KeyValueStore store, final int count) {
        final WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            batch.put(key(i), value(i));
            if (batch.operations() == 12 || i == count - 1) {
                store.write(batch);
                batch.clear();
            }
        }
    }

    private static byte[] key(final int number) {
        return bytes(100_000 + number);
    }

    private static byte[] value(final int number) {
        return Arrays.copyOf(bytes(number), VALUE_BYTES);
    }

    /** Without digests, it refuses them like a store below their feature level. */
    private static final class Machine implements StateMachine {
        private static final int DIGESTS_LEVEL = 8;

        private final KeyValueStateMachine rows = new KeyValueStateMachine();
        private boolean hasDigests = true;
        /** If false, it logs them and then refuses them, as below their level if a machine does not delegate {@code featureLevel}. */
        private boolean appliesDigests = true;
        private int lengthMax = Integer.MAX_VALUE;
        private int refusals;
        private int lastLength;

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            final int status = rows.validate(command, offset, length);
            if (status == ApplyStatus.OK && !hasDigests && rows.featureLevel(command, offset, length) >= DIGESTS_LEVEL) {
                refusals++;
                return ReplyStatus.UNSUPPORTED;
            }
            if (length > lengthMax) {
                refusals++;
                return ApplyStatus.BATCH_TOO_LARGE;
            }
            lastLength = length;
            return status;
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            rows.query(request, offset, length, logTimeMs, reply);
        }

        @Override
        public void open(final StateMachineContext context) {
            rows.open(context);
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            if (appliesDigests || rows.featureLevel(entry.buffer(), entry.offset(), entry.length()) < DIGESTS_LEVEL) {
                rows.apply(entry, reply);
            } else {
                reply.only(ApplyStatus.BAD_COMMAND);
            }
        }

        @Override
        public MachineSnapshot snapshot() {
            return rows.snapshot();
        }

        @Override
        public void restore(final SnapshotSource source) {
            rows.restore(source);
        }

        @Override
        public void close() {
            rows.close();
        }
    }
}
