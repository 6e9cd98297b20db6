package io.cairn.engine.lease;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.port.Watch;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.lease.LeaseCommands;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(120)
final class ClusterLeasesTest {
    private static final Duration TTL = Duration.ofSeconds(5);

    @TempDir
    private Path dir;

    @Test
    void shouldKeepACacheStaleAtTheStoresIndexInAnEarlierTerm() {
        try (StoreRig rig = StoreRig.remote(dir, 1); Backend real = StoreBackend.of(rig.client)) {
            final AtomicInteger checks = new AtomicInteger();
            final AtomicLong index = new AtomicLong();
            final ClassLoader loader = Backend.class.getClassLoader();
            final Backend cutOff = (Backend)Proxy.newProxyInstance(loader, new Class<?>[] {Backend.class}, (self, call, args) -> {
                final Object result = call.invoke(real, args);
                return result instanceof Watch watch ? new CutOffWatch(watch, index::get, checks) : result;
            });
            try (PrefixCache cache = new PrefixCache(cutOff, false, "default", bytes("s/"), changed -> { }).start()) {
                rig.members.restart(0);
                rig.members.leader();
                Members.await(cache::isStale);
                Members.await(() -> {
                    index.set(rig.members.engine(0).appliedIndex());
                    return checks.get() >= 3 || !cache.isStale();
                });
                assertTrue(cache.isStale());
            }
        }
    }

    /** A watch that reaches no member, and stands at a chosen index, as one can after a power loss. */
    private record CutOffWatch(Watch real, LongSupplier index, AtomicInteger checks) implements Watch {
        @Override
        public boolean poll(final long timeoutNs) {
            LockSupport.parkNanos(timeoutNs);
            return true;
        }

        @Override
        public long nextIndex() {
            return index.getAsLong() + 1;
        }

        @Override
        public boolean isInEarlierTerm() {
            checks.incrementAndGet();
            return real.isInEarlierTerm();
        }

        @Override
        public void close() {
            real.close();
        }
    }

    @Test
    void shouldWarnDuringAnOutageAndKeepTheLease() throws InterruptedException {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store(); Leases leases = awaitLevel(rig)) {
            final BlockingQueue<Lease.State> states = new LinkedBlockingQueue<>();
            final Lease lease = leases.grant(TTL).onStateChange(states::add);
            lease.put(store, bytes("s/1"), bytes("here"));
            lease.lock("job").close();
            Members.await(() -> rig.members.counter(0, EngineCounter.LEASES) == 1);
            try (PrefixCache cache = PrefixCache.open(rig.client, store, bytes("s/"), changed -> { })) {
                rig.members.stop(0);
                final KeyValueStore timed = store.withTimeout(Duration.ofMillis(50));
                assertTimesOut(() -> timed.put(bytes("k"), bytes(1)));
                assertTimesOut(() -> timed.await(timed.getAsync(bytes("k"))));
                assertTimesOut(() -> timed.transaction(tx -> tx.get(bytes("k"))));
                final KeyValueException unknown = assertThrows(KeyValueException.class, () -> lease.tryLock("job", Duration.ofSeconds(1)));
                assertTrue(unknown.getMessage().contains("within the timeout of 1000 ms"), unknown.getMessage());
                assertEquals(Lease.State.IN_DOUBT, states.take());
                Members.await(() -> cache.staleness().compareTo(TTL) > 0);
                assertTrue(cache.isStale());

                rig.members.restart(0);
                assertEquals(Lease.State.VALID, states.take());
                assertNotNull(store.withTimeout(Duration.ofMinutes(1)).get(bytes("s/1")));
                assertNotNull(lease.tryLock("job", Duration.ofMinutes(1)), "the abandoned attempt has left the queue");
                lease.close();
                Members.await(() -> !cache.isStale() && cache.toMap().isEmpty());
            }
        }
    }

    @Test
    void shouldReleaseAllLocksWhenClosedOnAnInterruptedThread() throws InterruptedException {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            try (Leases leases = awaitLevel(rig)) {
                for (int i = 0; i < 10; i++) {
                    leases.grant(Duration.ofHours(1)).lock("job" + i);
                }
                Thread.currentThread().interrupt();
            }
            assertTrue(Thread.interrupted());
            assertEquals(0, store.table(Leases.LOCKS_TABLE).count());
        }
    }

    /**
     * The member stands still in its clock while the requests are made, so that all puts are queued before the renewal. After a restart, their order
     * would depend on which of the client's connections returned first.
     */
    @Test
    void shouldRenewAheadOfTheClientsOwnLargePuts() throws Exception {
        final Object pause = new Object();
        try (Members members = new Members().engine(context -> context.clocks(() -> {
            synchronized (pause) {
                return System.currentTimeMillis();
            }
        }, System::nanoTime))) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context().bufferLength(2 << 20).livenessTimeout(Duration.ofSeconds(20)));
                KeyValueStore store = client.keyValueStore(); Leases leases = Leases.of(client)) {
                Members.await(() -> isServing(leases));
                store.put(bytes("large"), new byte[200_000]);
                final Lease lease = leases.grant(Duration.ofHours(1));
                final List<Future<Long>> puts = new ArrayList<>();
                final Future<Long> renewal;
                synchronized (pause) {
                    for (int i = 0; i < 60; i++) {
                        puts.add(startUntilParked(() -> store.put(bytes("large"), new byte[200_000])));
                    }
                    renewal = startUntilParked(() -> leases.backend().urgent().command(LeaseCommands.renew(lease.id())).index());
                }
                assertTrue(renewal.get() < puts.get(puts.size() / 2).get());
            }
        }
    }

    /**
     * The member is down, so that the release is queued while the writes still are. A release on the urgent link would overtake them only if that
     * link reconnected in time. So the link is closed, and such a release leaves the lock held.
     */
    @Test
    void shouldNotReleaseAheadOfTheWritesUnderTheLock() throws Exception {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store(); Leases leases = awaitLevel(rig)) {
            final FencedLock lock = leases.grant(Duration.ofHours(1)).lock("job");
            leases.backend().urgent().close();
            rig.members.stop(0);
            for (int i = 0; i < 100; i++) {
                store.writeAsync(lock.fence(new WriteBatch()).put(bytes(i), new byte[5_000]));
            }
            final Future<Long> written = startUntilParked(() -> {
                lock.close();
                return store.count();
            });
            rig.members.restart(0);
            assertEquals(100, written.get());
            assertEquals(0, store.table(Leases.LOCKS_TABLE).count());
        }
    }

    private static Future<Long> startUntilParked(final Callable<Long> call) {
        final FutureTask<Long> task = new FutureTask<>(call);
        final Thread thread = new Thread(task);
        thread.start();
        Members.await(() -> thread.getState() == Thread.State.TIMED_WAITING || task.isDone());
        return task;
    }

    @Test
    void shouldEndAllLeasesInARestoreAndRaiseTokens() throws Exception {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store(); Leases leases = awaitLevel(rig)) {
            final Lease lease = leases.grant(Duration.ofHours(1));
            final FencedLock restored = lease.lock("job");
            rig.engine.backup(dir.resolve("backup")).get();
            restored.close();
            final FencedLock later = lease.lock("job");
            rig.members.stop(0);
            IoUtil.delete(rig.members.directory(0).toFile(), false);
            new Backup(dir.resolve("backup")).restore(new EngineContext().dataDirectory(rig.members.directory(0)).profile("small"));
            ClusterRecovery.examine(new EngineContext().dataDirectory(rig.members.directory(0)).profile("small"), 0).accept();
            rig.members.restart(0);
            Members.await(() -> rig.client.historyId() == rig.members.engine(0).historyId() && isServing(leases));

            assertNull(leases.status(lease.id()));
            assertFalse(store.write(restored.fence(new WriteBatch())).isApplied());
            assertFalse(store.write(later.fence(new WriteBatch())).isApplied());
            assertTrue(leases.grant(TTL).lock("job").token() > later.token());
        }
    }

    @Test
    void shouldSendWatchersNoCommandOfALease() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store(); Leases leases = awaitLevel(rig)) {
            final Lease lease = leases.grant(TTL);
            leases.backend().ordered().command(LeaseCommands.renew(lease.id()));
            final long index = store.put(bytes("k"), bytes(1));
            final List<Long> indices = new ArrayList<>();
            try (ChangeStream stream = rig.client.subscribe(index - 2).requireHistory(rig.client.historyId())) {
                while (stream.nextIndex() <= index) {
                    stream.poll((at, term, timeMs, command, offset, length) -> indices.add(at), 10, Duration.ofSeconds(1));
                }
            }
            assertEquals(List.of(index), indices);
            try (CairnClient local = CairnClient.connect(rig.members.context().readFrom(ReadFrom.LOCAL))) {
                assertThrows(IllegalArgumentException.class, () -> PrefixCache.open(local, store, bytes(""), changed -> { }));
            }
        }
    }

    private static Leases awaitLevel(final StoreRig rig) {
        final Leases leases = Leases.of(rig.client);
        Members.await(() -> isServing(leases));
        return leases;
    }

    private static boolean isServing(final Leases leases) {
        try {
            leases.grant(TTL).close();
            return true;
        } catch (final KeyValueException ex) {
            assertTrue(ex.status() == ReplyStatus.UNSUPPORTED || Requests.isOutage(ex), ex.getMessage());
            return false;
        }
    }

    private static void assertTimesOut(final Runnable call) {
        final KeyValueException failure = assertThrows(KeyValueException.class, call::run);
        assertEquals("UNKNOWN: no reply within the timeout of 50 ms; a write may still take effect", failure.getMessage());
    }
}
