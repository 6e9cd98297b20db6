package io.cairn.engine.lease;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.AllCommands;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.fsm.lease.LeaseCommands;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Leases and recipes on a single node in the default threading mode. */
@Tag("full")
@Timeout(120)
final class LeasesTest {
    private static final Duration LONG = Duration.ofHours(1);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    @TempDir
    private Path dir;
    private Cairn cairn;
    private Leases leases;

    @BeforeEach
    void open() {
        open("data");
    }

    private void open(final String name) {
        cairn = Cairn.open(context(name));
        leases = Leases.of(cairn.engine());
    }

    private EngineContext context(final String name) {
        return new EngineContext().dataDirectory(dir.resolve(name)).profile("small").set("durability", "os");
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        leases.close();
        cairn.close();
    }

    /** A key that is written again moves to the end of its lease's keys, where a later page would show it a second time. */
    @Test
    void shouldListTheKeysOfALeaseFromOneState() throws Exception {
        final Lease lease = leases.grant(LONG);
        final int count = 5_000;
        IntStream.range(0, count).forEach(i -> lease.put(cairn, bytes(i), bytes(i)));
        final Future<?> writes = threads.submit(() -> IntStream.range(0, 4 * count).forEach(i -> lease.put(cairn, bytes(i % count), bytes(i))));
        while (!writes.isDone()) {
            final List<byte[]> keys = new ArrayList<>();
            leases.forEachKey(lease.id(), (key, tableId) -> keys.add(key));
            assertEquals(count, keys.size());
        }
        writes.get();
    }

    @Test
    void shouldListMoreLeasesThanOneReplyHolds() {
        final List<Long> ids = IntStream.range(0, 1_100).mapToObj(i -> leases.grant(LONG).id()).sorted().toList();
        assertEquals(ids, leases.list().stream().map(Leases.Status::id).toList());
    }

    @Test
    void shouldCopyTheKeysOfALeaseOnlyWhileTheStoreHasIt() {
        final KeyValueTable copy = cairn.createTable("copy");
        final Lease lease = leases.grant(LONG);
        lease.put(cairn, bytes(1), bytes(1));
        cairn.put(bytes(0), bytes(0));
        final List<KeyValueTable.Row> rows = cairn.scan(KeyRange.all());
        copy.putAll(rows);
        assertEquals(rows, copy.scan(KeyRange.all()));
        try (Cairn other = Cairn.open(context("other"))) {
            assertThrows(LeaseLostException.class, () -> other.putAll(rows));
            assertNull(other.get(bytes(1)));
        }

        lease.close();
        assertThrows(LeaseLostException.class, () -> copy.putAll(rows));
        assertNull(copy.get(bytes(1)));
    }

    @Test
    void shouldRemoveAllKeysOfAClosedLeaseButNotThoseWrittenAgain() {
        final KeyValueTable table = cairn.createTable("services");
        final Lease lease = leases.grant(LONG);
        final WriteBatch batch = new WriteBatch().put(bytes("plain"), bytes(1));
        for (int i = 0; i < 3_000; i++) {
            batch.putLeased(table.id(), bytes(i), bytes(i), lease.id());
        }
        assertEquals(1, batch.conditions());
        assertTrue(cairn.write(batch).isApplied());
        table.put(bytes(0), bytes("detached"));
        assertEquals(2, table.increment(bytes(1), 1));
        assertEquals(lease.id(), Leases.leaseOf(table.getRow(bytes(1))));
        final List<Integer> tableIds = new ArrayList<>();
        leases.forEachKey(lease.id(), (key, tableId) -> tableIds.add(tableId));
        assertEquals(2_999, tableIds.stream().filter(id -> id == table.id()).count());
        assertEquals(List.of(lease.id()), leases.list().stream().map(Leases.Status::id).toList());

        lease.close();
        assertEquals(1, table.count());
        assertEquals(List.of(), leases.list());
        assertFalse(cairn.write(batch).isApplied());
        assertThrows(LeaseLostException.class, () -> lease.put(table, bytes("late"), bytes(1)));
        assertThrows(IllegalArgumentException.class, () -> leases.grant(Duration.ofMillis(1_999)));
    }

    @Test
    void shouldRefuseTheWritesOfAFormerHolderAndTellIt() throws InterruptedException {
        final BlockingQueue<Lease.State> states = new LinkedBlockingQueue<>();
        final Lease lease = leases.grant(Duration.ofSeconds(8)).onStateChange(states::add);
        final FencedLock former = lease.lock("job");
        assertTrue(cairn.write(former.fence(new WriteBatch()).put(bytes("k"), bytes(1))).isApplied());
        cairn.transaction(tx -> {
            former.fence(tx);
            tx.putLeased(bytes("mine"), bytes(1), lease.id());
            return null;
        });
        assertTrue(leases.revoke(lease.id()));
        assertNull(cairn.get(bytes("mine")));
        assertTrue(leases.grant(LONG).lock("job").token() > former.token());
        assertFalse(cairn.write(former.fence(new WriteBatch()).put(bytes("k"), bytes(2))).isApplied());
        assertThrows(LeaseLostException.class, () -> cairn.transaction(tx -> {
            former.fence(tx);
            return null;
        }));
        assertThrows(LeaseLostException.class, () -> cairn.transaction(tx -> {
            tx.requireLease(lease.id());
            tx.put(bytes("k"), bytes(tx.get(bytes("k")).length + 2));
            return null;
        }));
        assertArrayEquals(bytes(1), cairn.get(bytes("k")));
        assertEquals(Lease.State.LOST, states.take());
    }

    @Test
    void shouldHandALockOverInTheOrderOfTheRequests() throws Exception {
        final FencedLock first = leases.grant(LONG).lock("job");
        final List<Integer> order = new CopyOnWriteArrayList<>();
        final List<Future<Long>> tokens = new ArrayList<>();
        final List<Lease> waiting = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            final int number = i;
            final Lease lease = leases.grant(LONG);
            waiting.add(lease);
            tokens.add(threads.submit(() -> {
                try (FencedLock lock = lease.lock("job")) {
                    order.add(number);
                    return lock.token();
                }
            }));
            Members.await(() -> cairn.table(Leases.LOCKS_TABLE).count() == number + 2);
        }
        assertNull(first.lease().tryLock("job", Duration.ZERO));
        assertNotNull(first.lease().tryLock("job/other", Duration.ZERO));
        tokens.get(1).cancel(true);
        waiting.get(3).close();
        assertInstanceOf(LeaseLostException.class, assertThrows(ExecutionException.class, tokens.get(3)::get).getCause());
        Members.await(() -> cairn.table(Leases.LOCKS_TABLE).count() == 6);
        assertEquals(List.of(), order);
        first.close();
        assertTrue(first.token() < tokens.get(0).get() && tokens.get(4).get() < tokens.get(5).get());
        assertEquals(List.of(0, 2, 4, 5), order);
        assertFalse(cairn.write(first.fence(new WriteBatch())).isApplied());
    }

    @Test
    void shouldRemoveAnAbandonedEntryThatArrivesAfterItsDelete() throws InterruptedException {
        final Lease lease = leases.grant(LONG);
        final QueueEntry late = new QueueEntry(cairn.createTable(Leases.LOCKS_TABLE).id(), QueueEntry.prefix("job"), 1, 1, lease.id());
        final long index = cairn.engine().appliedIndex();
        final List<Long> deletes = new ArrayList<>();
        lease.locksTable().deleteOnceWritten(late);
        try (ChangeStream commands = cairn.engine().subscribe(index + 1).requireHistory(cairn.engine().historyId())) {
            while (deletes.isEmpty()) {
                commands.poll(new AllCommands((at, term, timeMs, command, offset, length) -> deletes.add(at)), 10, Duration.ofSeconds(1));
            }
        }
        assertTrue(cairn.write(late.enqueue(bytes(""))).isApplied());
        assertNotNull(leases.grant(LONG).tryLock("job", Duration.ofMinutes(1)));
    }

    @Test
    void shouldTellTheHolderOfABrokenLockAndKeepItsOtherLocks() throws InterruptedException {
        final BlockingQueue<Lease.State> ofLease = new LinkedBlockingQueue<>();
        final BlockingQueue<Lease.State> ofLock = new LinkedBlockingQueue<>();
        final Lease lease = leases.grant(LONG).onStateChange(ofLease::add);
        final FencedLock broken = lease.campaign("a", bytes("me")).onStateChange(ofLock::add);
        final FencedLock other = lease.lock("b");
        final KeyValueTable table = cairn.table(Leases.LOCKS_TABLE);
        table.delete(table.scan(KeyRange.all()).get(0).key());
        assertEquals(Lease.State.LOST, ofLock.take());
        assertEquals(Lease.State.IN_DOUBT, ofLease.take());
        assertEquals(Lease.State.VALID, other.state());
        broken.close();
        assertEquals(Lease.State.VALID, ofLease.take());

        cairn.dropTable(Leases.LOCKS_TABLE);
        assertEquals(Lease.State.IN_DOUBT, ofLease.take());
        assertEquals(Lease.State.LOST, other.state());
        lease.tryLock("b", Duration.ofMinutes(1)).onStateChange(ofLock::add);
        assertEquals(Lease.State.VALID, ofLease.take());

        leases.revoke(lease.id());
        assertEquals(Lease.State.LOST, ofLock.take());
        assertEquals(Lease.State.LOST, ofLease.take());
    }

    @Test
    void shouldFenceThroughTheUncheckedView() throws InterruptedException {
        final FencedLock former = leases.grant(LONG).lock("job");
        try (OpenTransaction late = cairn.begin()) {
            former.fence(late.unchecked());
            late.put(bytes("k"), bytes(1));
            former.close();
            final FencedLock current = leases.grant(LONG).lock("job");
            cairn.speculativeTransaction(tx -> {
                current.fence(tx.unchecked());
                tx.put(bytes("k"), bytes(2));
                return null;
            });
            assertThrows(TransactionConflictException.class, late::commit);
        }
        assertArrayEquals(bytes(2), cairn.get(bytes("k")));
    }

    @Test
    void shouldDoubtAndFenceABrokenLockWhoseKeyWasNotReadAgain() {
        final Lease lease = leases.grant(LONG);
        final QueueEntry deleted = new QueueEntry(cairn.createTable(Leases.LOCKS_TABLE).id(), QueueEntry.prefix("job"), 1, 1, lease.id());
        final FencedLock lock = new FencedLock(lease, "job", deleted, 1, System.nanoTime() - LONG.toNanos() * 7 / 10);
        assertEquals(Lease.State.VALID, lease.state());
        assertEquals(Lease.State.IN_DOUBT, lock.state());
        assertThrows(LeaseLostException.class, () -> cairn.transaction(tx -> {
            lock.fence(tx);
            return null;
        }));
    }

    @Test
    void shouldNotAcquireForARevokedLeaseThatStillHasKeys() throws InterruptedException {
        final FencedLock first = leases.grant(LONG).lock("job");
        final Lease revoked = leases.grant(LONG);
        for (int from = 0; from < 100_000; from += 2_000) {
            final WriteBatch batch = new WriteBatch();
            IntStream.range(from, from + 2_000).forEach(i -> batch.putLeased(0, bytes(i), bytes(""), revoked.id()));
            cairn.write(batch);
        }
        final Future<FencedLock> waiter = threads.submit(() -> revoked.lock("job"));
        Members.await(() -> cairn.table(Leases.LOCKS_TABLE).count() == 2);
        leases.backend().ordered().commandAsync(LeaseCommands.revoke(revoked.id()));
        first.close();
        assertInstanceOf(LeaseLostException.class, assertThrows(ExecutionException.class, waiter::get).getCause());
        assertEquals(Lease.State.LOST, revoked.state());
    }

    @Test
    void shouldReleaseALockAfterTheWritesThatWereSentUnderIt() throws InterruptedException {
        final Lease lease = leases.grant(LONG);
        for (int round = 1; round <= 20; round++) {
            try (FencedLock lock = lease.lock("job")) {
                IntStream.range(0, 200).forEach(i -> cairn.writeAsync(lock.fence(new WriteBatch()).increment(0, bytes("n"), 1)));
            }
            assertArrayEquals(bytes(200 * round), cairn.get(bytes("n")));
        }
    }

    @Test
    void shouldShowAnObserverEachLeader() throws Exception {
        final BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        try (ElectionObserver observer = leases.observe("primary", now -> seen.add(now.leader() == null ? "" : new String(now.leader(), UTF_8)))) {
            assertEquals("", seen.take());
            final Lease first = leases.grant(LONG);
            first.campaign("primary", bytes("a"));
            final Future<FencedLock> second = threads.submit(() -> leases.grant(LONG).campaign("primary", bytes("b")));
            Members.await(() -> seen.contains("a"));
            first.close();
            Members.await(() -> seen.contains("b"));
            second.get().close();
            Members.await(() -> observer.leader() == null);
        }
    }

    @Test
    void shouldKeepACacheEqualToItsPrefix() {
        final KeyValueTable table = cairn.createTable("services");
        table.put(bytes("s/old"), bytes(1));
        try (PrefixCache cache = PrefixCache.open(cairn.engine(), table, bytes("s/"), changed -> { })) {
            assertArrayEquals(bytes(1), cache.get(bytes("s/old")));
            final Lease lease = leases.grant(LONG);
            lease.put(table, bytes("s/leased"), bytes(1));
            table.put(bytes("other"), bytes(1));
            table.put(bytes("s/range"), bytes(1));
            table.deleteRange(bytes("s/r"), new byte[0]);
            cairn.createTable("unrelated").put(bytes("s/old"), bytes(9));
            cairn.dropTable("unrelated");
            lease.close();
            table.increment(bytes("s/old"), 4);
            final long writtenNs = System.nanoTime();
            Members.await(() -> System.nanoTime() - writtenNs > cache.staleness().toNanos());
            assertEquals(1, cache.toMap().size());
            assertArrayEquals(bytes(5), cache.get(bytes("s/old")));

            cairn.dropTable("services");
            Members.await(() -> cache.failure() != null);
            assertNull(cache.get(bytes("s/old")));
            cairn.createTable("services").put(bytes("s/new"), bytes(1));
            Members.await(() -> cache.get(bytes("s/new")) != null);
        }
    }

    @Test
    void shouldExportNoKeyOfALease() throws Exception {
        final Lease lease = leases.grant(LONG);
        lease.put(cairn, bytes("leased"), bytes(1));
        cairn.write(new WriteBatch().putUntil(0, bytes("distant"), bytes(1), lease.id() ^ 1));
        final ByteArrayOutputStream export = new ByteArrayOutputStream();
        cairn.exportTo(export);
        try (KeyValueStore other = Cairn.temporary()) {
            other.importFrom(new ByteArrayInputStream(export.toByteArray()), false);
            assertEquals(List.of("distant"), other.scan(KeyRange.all()).stream().map(row -> new String(row.key(), UTF_8)).toList());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"restored", "checkpoint"})
    void shouldLetTheLeasesOfACopyRunOutAndRaiseTokens(final String copy) throws Exception {
        final Lease lease = leases.grant(Duration.ofSeconds(2));
        lease.put(cairn, bytes("leased"), bytes(1));
        lease.lock("job");
        cairn.engine().backup(dir.resolve("backup")).get();
        cairn.engine().checkpoint(dir.resolve("checkpoint")).get();
        for (int i = 0; i < 100; i++) {
            cairn.put(bytes("filler"), bytes(i));
        }
        final long token = leases.grant(LONG).lock("later").token();
        leases.close();
        cairn.close();
        new Backup(dir.resolve("backup")).restore(context("restored"));
        open(copy);
        assertTrue(leases.grant(LONG).lock("job").token() > token);
        assertNull(leases.status(lease.id()));
        assertNull(cairn.get(bytes("leased")));
    }
}
