package io.cairn.engine.transaction;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.transaction.ChainRig.Task;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The rules of docs/decisions/hot-keys.md, for any store. Each test begins with an absent key, and with the fsync held up. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class HotKeyRules {
    static final byte[] HOT = bytes("hot");
    static final byte[] OTHER = bytes("other");

    final HeldDisk disk = new HeldDisk();
    KeyValueStore store;
    ChainRig rig;

    /** Its asynchronous writes do not delay the reads of the other store. */
    private KeyValueStore rival;

    abstract KeyValueStore newStore();

    abstract StorageEngine engine();

    abstract Leases newLeases();

    @BeforeEach
    void reset() {
        store = newStore();
        rival = newStore();
        store.write(new WriteBatch().delete(HOT).delete(OTHER));
        rig = new ChainRig(store, HOT);
        disk.hold();
    }

    @AfterEach
    void release() {
        disk.release();
        CloseHelper.closeAll(rival, store);
    }

    private <T> T prepare(final Supplier<T> task) {
        disk.release();
        final T result = task.get();
        disk.hold();
        return result;
    }

    /** Leaves a batch in flight that sets the key to 1. If it is to fail, the key becomes 7 instead. */
    private void sendOne(final boolean fails) {
        if (fails) {
            rival.putAsync(HOT, bytes(7));
        }
        rig.send(tx -> tx.get(HOT) == null ? rig.increment(tx) : 0);
    }

    /** Runs a transaction that queues for the key, then meets the value in flight and must wait. Releases the fsync after that. */
    private <T> Task<T> follow(final BiFunction<Transaction, Integer, T> onValue) {
        final Task<T> task = ChainRig.block(() -> store.speculativeTransaction(tx -> {
            if (tx.get(HOT) != null) {
                return onValue.apply(tx, number(tx.get(HOT)));
            }
            tx.put(HOT, bytes(-1));
            return null;
        }));
        disk.release();
        return task;
    }

    @Test
    void shouldShareFsyncsAndRunNoBodyMoreThanTwice() throws Exception {
        final int fsyncs = disk.fsyncCount.get();
        final AtomicInteger attempts = new AtomicInteger();
        final List<Task<Integer>> tasks = IntStream.range(0, 32).mapToObj(i -> rig.send(tx -> {
            attempts.incrementAndGet();
            tx.multiGet(List.of(OTHER, HOT, bytes(attempts)));
            return rig.increment(tx);
        })).toList();
        // A query of the same connection follows the batches to the node.
        assertNull(store.get(HOT));
        assertTrue(tasks.stream().noneMatch(task -> task.future().isDone()));
        disk.release();
        for (int i = 0; i < tasks.size(); i++) {
            assertEquals(i + 1, tasks.get(i).result());
        }
        assertEquals(63, attempts.get());
        assertTrue(disk.fsyncCount.get() - fsyncs <= 8, () -> disk.fsyncCount.get() - fsyncs + " fsyncs");
    }

    @Test
    void shouldShowReadersAndOpenTransactionsOnlyCommittedValuesWithoutWaiting() {
        sendOne(false);
        assertNull(store.get(HOT));
        assertNull(store.transaction(tx -> tx.get(HOT)));
        assertNull(store.speculativeTransaction(tx -> tx.get(HOT)));
        try (OpenTransaction tx = store.begin()) {
            assertNull(tx.get(HOT));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReturnOnlyACommittedValueWhenTheBodyWritesNothing(final boolean fails) throws Exception {
        sendOne(fails);
        assertEquals(fails ? 7 : 1, follow((tx, value) -> value).result());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldThrowOnlyForACommittedValue(final boolean fails) {
        sendOne(fails);
        assertEquals(fails ? "7" : "1", follow((tx, value) -> {
            throw new IllegalArgumentException(value.toString());
        }).failure().getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"body", "map", "index"})
    void shouldShowNoUncommittedValueToCodeThatDidNotAsk(final String code) throws Exception {
        final Set<String> seen = ConcurrentHashMap.newKeySet();
        final UnaryOperator<String> record = value -> {
            seen.add(value);
            return value;
        };
        final List<Index<String, ?>> indexes = "index".equals(code) ? List.of(Index.of("value", KeyCodec.STRING, record)) : List.of();
        final TypedTable<String, String> table = prepare(() -> store.table(code, KeyCodec.STRING, Codec.STRING, indexes));
        prepare(() -> table.put("hot", "committed"));
        rival.putAsync(OTHER, bytes(1));
        final Task<Object> failing = rig.send(table.raw().id(), () -> store.speculativeTransaction(tx -> {
            if (tx.get(OTHER) == null) {
                tx.table(table.raw()).put(HOT, bytes("uncommitted"));
            }
            return null;
        }));
        final Task<Object> task = ChainRig.block(() -> switch (code) {
            case "map" -> table.asMap().compute("hot", (key, value) -> record.apply(value) + "!");
            case "index" -> table.put("hot", "committed");
            default -> store.transaction(tx -> {
                table.in(tx).put("hot", record.apply(table.in(tx).get("hot")));
                return null;
            });
        });
        disk.release();
        failing.result();
        task.result();
        assertEquals(Set.of("committed"), seen);
    }

    @Test
    void shouldRefuseWritesPastASpeculativeBodyEvenWithoutContention() {
        disk.release();
        final Map<String, String> map = new TypedTable<>(store, KeyCodec.STRING, Codec.STRING).asMap();
        final UnsafeBuffer other = new UnsafeBuffer(OTHER);
        try (AsyncKeyValue client = engine().newClient(); OpenTransaction open = store.begin()) {
            open.put(OTHER, OTHER);
            final List<Executable> writes = List.of(() -> store.put(OTHER, OTHER), () -> rival.putAsync(OTHER, OTHER), () -> map.put("other", ""),
                open::commit, () -> client.put(store.id(), other, 0, OTHER.length, other, 0, 1));
            store.speculativeTransaction(tx -> {
                writes.forEach(write -> assertTrue(assertThrows(IllegalStateException.class, write).getMessage().contains("speculative")));
                CompletableFuture.runAsync(() -> store.put(bytes("of another thread"), OTHER)).join();
                return rig.increment(tx);
            });
        }
        assertEquals(1, number(store.get(HOT)));
        assertNull(store.get(OTHER));
    }

    @Test
    void shouldWaitForTheCommitBeforeAReadView() throws Exception {
        sendOne(false);
        follow((tx, value) -> {
            engine().readView().close();
            return rig.increment(tx);
        }).result();
    }

    @Test
    void shouldWaitForTheCommitBeforeAReadOfTheAllocationFreeClient() throws Exception {
        try (AsyncKeyValue client = engine().newClient()) {
            sendOne(false);
            follow((tx, value) -> {
                client.get(store.id(), new UnsafeBuffer(OTHER), 0, OTHER.length);
                return rig.increment(tx);
            }).result();
        }
    }

    @Test
    void shouldNotReturnAGuessedExpiryWhenOnlyTheValueCameTrue() throws Exception {
        rival.putAsync(HOT, bytes(1), Duration.ofHours(1));
        sendOne(false);
        final long expiryMs = follow((tx, value) -> tx.getRow(HOT).expiryMs()).result();
        assertEquals(store.getRow(HOT).expiryMs(), expiryMs);
    }

    @ParameterizedTest
    @ValueSource(strings = {"scan", "unchecked"})
    void shouldSeeTheWholeBatchWhenAnotherThreadUsesTheTransaction(final String way) throws Exception {
        rig.send(tx -> {
            tx.put(OTHER, bytes(5));
            return rig.increment(tx);
        });
        assertEquals(5, store.<Integer>speculativeTransaction(tx -> {
            if (rig.increment(tx) == 1) {
                return 0;
            }
            final Task<byte[]> read;
            try {
                read = ChainRig.block(() -> readOther(tx, way));
            } finally {
                disk.release();
            }
            return number(assertDoesNotThrow(read::result));
        }));
    }

    @ParameterizedTest
    @ValueSource(strings = {"store", "scan", "iterator", "unchecked", "begin"})
    void shouldSeeTheWholeBatchWhenItReadsInAnotherWay(final String way) throws Exception {
        rig.send(tx -> {
            tx.put(OTHER, bytes(5));
            return rig.increment(tx);
        });
        assertEquals(5, follow((tx, value) -> {
            rig.increment(tx);
            return number(readOther(tx, way));
        }).result());
    }

    private byte[] readOther(final Transaction tx, final String way) {
        if ("begin".equals(way)) {
            try (OpenTransaction open = store.begin()) {
                return open.get(OTHER);
            }
        }
        if ("iterator".equals(way)) {
            try (var rows = tx.iterate(KeyRange.all().from(OTHER))) {
                return rows.next().value();
            }
        }
        return switch (way) {
            case "scan" -> tx.scan(KeyRange.all().from(OTHER)).get(0).value();
            case "unchecked" -> tx.unchecked().get(OTHER);
            default -> store.get(OTHER);
        };
    }

    @Test
    void shouldRunAllAgainWhenTheFirstOfAChainConflicts() throws Exception {
        rival.putAsync(HOT, bytes(100));
        final List<Task<Integer>> tasks = IntStream.range(0, 4).mapToObj(i -> rig.send(rig::increment)).toList();
        disk.release();
        final Set<Integer> results = new HashSet<>();
        for (final Task<Integer> task : tasks) {
            results.add(task.result());
        }
        assertEquals(Set.of(101, 102, 103, 104), results);
    }

    @Test
    void shouldCommitAGuessThatAnotherWriterMadeTrue() throws Exception {
        rival.putAsync(HOT, bytes(1));
        final Task<Integer> first = rig.send(rig::increment);
        final Task<Integer> second = rig.send(rig::increment);
        disk.release();
        assertEquals(2, second.result());
        assertEquals(3, first.result());
    }

    @Test
    void shouldNotCommitWhenOnlySomeGuessesCameTrue() throws Exception {
        rival.putAsync(HOT, bytes(1));
        rig.send(tx -> {
            if (tx.get(HOT) == null) {
                tx.put(OTHER, bytes(rig.increment(tx)));
            }
            return null;
        });
        final Task<String> second = rig.send(tx -> rig.increment(tx) + " " + number(tx.get(OTHER)));
        disk.release();
        assertEquals("2 0", second.result());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReportAnUnknownOutcomeOnlyToItsOwnCaller(final boolean fails) throws Exception {
        // This write makes another thread wait in the fsync.
        rival.putAsync(fails ? HOT : OTHER, bytes(7));
        Members.await(disk::isHoldingFsync);
        final Task<Integer> first = rig.send(rig::increment);
        final Task<Integer> second = rig.send(rig::increment);
        first.thread().interrupt();
        assertEquals(ReplyStatus.UNKNOWN, ((KeyValueException)first.failure()).status());
        disk.release();
        assertEquals(fails ? 8 : 2, second.result());
        assertEquals(fails ? 8 : 2, number(store.get(HOT)));
    }

    @Test
    void shouldNotReportAnInvalidBatchThatAWrongGuessCaused() throws Exception {
        sendOne(true);
        assertEquals(8, follow((tx, value) -> {
            tx.put(value == 1 ? new byte[0] : OTHER, bytes(value));
            return rig.increment(tx);
        }).result());
    }

    @Test
    void shouldChainPutsWithATimeToLiveButWaitForTheirExpiry() throws Exception {
        for (int i = 0; i < 2; i++) {
            rig.send(tx -> {
                tx.put(HOT, bytes(number(tx.get(HOT)) + 1), Duration.ofHours(1));
                return null;
            });
        }
        final List<Long> expiries = new ArrayList<>();
        follow((tx, value) -> {
            expiries.add(tx.getRow(HOT).expiryMs());
            tx.putKeepingExpiry(HOT, bytes(value + 1));
            return null;
        }).result();
        assertEquals(3, number(store.get(HOT)));
        assertEquals(List.of(store.getRow(HOT).expiryMs()), expiries);
        assertTrue(expiries.get(0) > System.currentTimeMillis());
    }

    @Test
    void shouldReportALostLeaseOnlyToTheTransactionThatReallyNeedsIt() throws Exception {
        final long ended = prepare(() -> {
            try (Leases leases = newLeases(); Lease lease = leases.grant(Duration.ofMinutes(10))) {
                leases.revoke(lease.id());
                return lease.id();
            }
        });
        final Task<Integer> first = rig.send(tx -> {
            tx.requireLease(ended);
            return rig.increment(tx);
        });
        final Task<Integer> second = rig.send(tx -> {
            if (tx.get(HOT) != null) {
                tx.requireLease(ended);
            }
            return rig.increment(tx);
        });
        disk.release();
        assertInstanceOf(LeaseLostException.class, first.failure());
        assertEquals(1, second.result());
    }

    @Test
    void shouldChainUpdatesOfAnIndexedRowAndLookItUp() throws Exception {
        final Index<String, String> byValue = Index.of("value", KeyCodec.STRING, value -> value);
        final TypedTable<String, String> table = prepare(() -> store.table("indexed", KeyCodec.STRING, Codec.STRING, List.of(byValue)));
        prepare(() -> table.asMap().put("hot", ""));
        final List<Task<String>> tasks = Stream.of("a", "b", "c").map(letter -> rig.send(table.raw().id(), () -> store.speculativeTransaction(tx -> {
            table.in(tx).put("hot", table.in(tx).get("hot") + letter);
            return table.in(tx).get("hot");
        }))).toList();
        sendOne(false);
        assertEquals(List.of(Map.entry("hot", "abc")), follow((tx, value) -> {
            rig.increment(tx);
            return table.by(byValue).in(tx).findAll(table.in(tx).get("hot"));
        }).result());
        assertEquals(List.of("a", "ab", "abc"), List.of(tasks.get(0).result(), tasks.get(1).result(), tasks.get(2).result()));
        assertEquals(List.of(0, 0, 1), Stream.of("a", "ab", "abc").map(value -> table.by(byValue).scan(byValue.equalTo(value)).size()).toList());
    }

    @Test
    void shouldNotReportADuplicateThatAWrongGuessCaused() throws Exception {
        final Index<String, String> byValue = Index.unique("value", KeyCodec.STRING, value -> value);
        final TypedTable<String, String> table = prepare(() -> store.table("unique", KeyCodec.STRING, Codec.STRING, List.of(byValue)));
        prepare(() -> table.asMap().put("old", "1"));
        sendOne(true);
        follow((tx, value) -> {
            table.in(tx).put("new", value.toString());
            return null;
        }).result();
        assertEquals("7", table.get("new"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLetAFunctionOfAMapWriteOnlyACommittedValue(final boolean fails) throws Exception {
        final Map<String, String> map = new TypedTable<>(store, KeyCodec.STRING, Codec.STRING).asMap();
        sendOne(fails);
        final Task<String> task = ChainRig.block(() -> map.merge("hot", "-1", (old, unused) -> map.merge("other", old, String::concat)));
        disk.release();
        assertEquals(fails ? "7" : "1", task.result());
        assertEquals(task.result(), map.get("other"));
    }
}
