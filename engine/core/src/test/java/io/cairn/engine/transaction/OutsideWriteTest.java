package io.cairn.engine.transaction;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A body cannot write past its transaction, and nobody else is hindered by that. */
@Timeout(120)
final class OutsideWriteTest {
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");
    private static final byte[] RUNS = bytes("runs");
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir
    private Path dir;

    @Test
    void shouldRefuseEveryKindOfWriteEmbedded() {
        try (Cairn cairn = Cairn.temporary(); KeyValueStore second = cairn.engine().keyValueStore(); Leases leases = Leases.of(cairn.engine());
            AsyncKeyValue client = cairn.engine().newClient()) {
            assertRefusesAll(cairn, second, leases, client);
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseEveryKindOfWriteThroughAnotherClientOfTheCluster() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore remote = rig.store(); KeyValueStore local = rig.engine.keyValueStore();
            Leases remoteLeases = Leases.of(rig.client); Leases localLeases = Leases.of(rig.engine);
            AsyncKeyValue remoteClient = rig.client.newClient(); AsyncKeyValue localClient = rig.engine.newSessionClient("")) {
            assertRefusesAll(remote, local, localLeases, localClient);
            assertRefusesAll(local, remote, remoteLeases, remoteClient);
            assertRefusesAll(remote, remote, remoteLeases, remoteClient);
        }
    }

    private static void assertRefusesAll(final KeyValueStore store, final KeyValueStore writer, final Leases leases, final AsyncKeyValue client) {
        final TypedTable<String, Long> typed = writer.table("typed", KeyCodec.STRING, Codec.DECIMAL);
        typed.put("a", 1L);
        try (Lease lease = leases.grant(HOUR); OpenTransaction open = writer.begin(); BulkLoader loader = writer.bulkLoader()) {
            open.put(A, A);
            final List<Executable> writes = List.of(() -> writer.put(A, A), () -> writer.putAsync(A, A), () -> writer.withTimeout(HOUR).put(A, A),
                () -> writer.increment(A, 1), () -> writer.putIfAbsent(A, A), () -> writer.write(new WriteBatch().put(A, A)),
                () -> writer.dropTable("typed"), () -> typed.delete("a"), () -> typed.deleteRange(KeyRange.all()),
                () -> typed.putAll(Map.of("b", 2L)), () -> typed.asMap().merge("a", 1L, Long::sum), () -> typed.asMap().clear(),
                () -> lease.put(writer, A, A), () -> lease.lock("lock"), () -> leases.grant(HOUR), () -> leases.revoke(lease.id()),
                () -> put(client, writer), () -> loader.put(writer, A, A), loader::finish, open::commit);
            store.runTransaction(tx -> {
                for (int i = 0; i < writes.size(); i++) {
                    assertTrue(assertThrows(IllegalStateException.class, writes.get(i), "write " + i).getMessage().contains("changed nothing"));
                }
                tx.put(B, bytes(7));
            });
            loader.finish();
            assertNull(writer.get(A));
            assertEquals(7, number(writer.get(B)), "a body that catches the exception commits");
            assertEquals(Map.of("a", 1L), typed.asMap());
            assertEquals(1, leases.list().size());
        }
    }

    private static long put(final AsyncKeyValue client, final KeyValueStore table) {
        return client.put(table.id(), new UnsafeBuffer(A), 0, A.length, new UnsafeBuffer(A), 0, A.length);
    }

    @Test
    void shouldRefuseAWriteFromTheBodyOfAnotherEngineWithinTheBody() {
        try (Cairn cairn = Cairn.temporary(); Cairn other = Cairn.temporary()) {
            assertThrows(IllegalStateException.class, () -> cairn.runTransaction(outer -> {
                cairn.table("typed", KeyCodec.STRING, Codec.STRING);
                other.runTransaction(inner -> cairn.put(A, A));
            }));
            assertNull(cairn.get(A));
        }
    }

    @Test
    void shouldRetryAfterOpeningATableOrWritingToAnotherEngine() {
        try (Cairn cairn = Cairn.temporary(); Cairn other = Cairn.temporary(); AsyncKeyValue client = other.engine().newClient()) {
            final AtomicInteger attempts = new AtomicInteger();
            cairn.transaction(tx -> {
                tx.table(cairn.createTable("t")).put(B, bytes(number(tx.get(A))));
                cairn.table("typed", KeyCodec.STRING, Codec.STRING);
                other.increment(RUNS, 1);
                assertTrue(put(client, other) >= 0);
                if (attempts.incrementAndGet() == 1) {
                    asAnotherCaller(() -> cairn.put(A, bytes(7)));
                }
                return null;
            });
            assertEquals(7, number(cairn.table("t").get(B)));
            assertEquals(2, number(other.get(RUNS)));
            assertNull(cairn.get(RUNS));
        }
    }

    @Test
    void shouldLetAnotherThreadWriteAndTheBodyCloseALockOrALease() throws InterruptedException {
        try (Cairn cairn = Cairn.temporary(); Leases leases = Leases.of(cairn.engine()); Lease holder = leases.grant(HOUR)) {
            final FencedLock lock = holder.lock("lock");
            final Lease closed = leases.grant(HOUR);
            cairn.runTransaction(tx -> {
                CompletableFuture.runAsync(() -> cairn.put(A, A), task -> new Thread(task).start()).join();
                lock.close();
                closed.close();
            });
            assertNotNull(cairn.get(A));
            assertEquals(0, cairn.table(Leases.LOCKS_TABLE).count());
            assertNull(leases.status(closed.id()));
        }
    }

    @Test
    void shouldLetCallbacksWriteThatRunOnTheThreadOfAWaitingBody() {
        try (StoreRig rig = StoreRig.embedded(dir, "invoker"); KeyValueStore store = rig.store()) {
            final CompletableFuture<?> callbacks = CompletableFuture.allOf(store.putAsync(RUNS, A).thenRun(() -> store.putAsync(A, A)),
                rig.engine.takeSnapshot().thenRun(() -> store.putAsync(B, B)));
            store.runTransaction(tx -> store.await(callbacks));
            assertEquals(3, store.count());
        }
    }
}
