package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Backups of running nodes and members, and starting from the restored data. */
final class BackupTest {
    private static final int KEYS = 2_000;

    @TempDir
    private Path dir;

    private EngineContext context(final String name) {
        return new EngineContext().dataDirectory(dir.resolve(name)).profile("small").set("durability", "os");
    }

    private static byte[] key(final long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    private static SnapshotManifest backup(final StorageEngine engine, final Path target) throws Exception {
        return engine.backup(target).get(1, TimeUnit.MINUTES);
    }

    /** One client numbers its keys, so what is restored must have all of them up to one, and none behind it. */
    @Test
    void shouldRestoreWhatWasCommittedWhenABackupWasTakenUnderLoad() throws Exception {
        final Path target = dir.resolve("backup");
        final long last;
        try (StorageEngine engine = StorageEngine.launch(context("data"));
            KeyValueStore store = engine.keyValueStore();
            KeyValueStore reader = engine.keyValueStore()) {
            for (long i = 0; i < KEYS; i++) {
                store.put(key(i), new byte[100]);
            }
            final AtomicBoolean isOver = new AtomicBoolean();
            final CompletableFuture<Long> load = CompletableFuture.supplyAsync(() -> {
                long next = KEYS;
                while (!isOver.get()) {
                    store.put(key(next++), new byte[100]);
                }
                return next;
            });
            final long first = backup(engine, target).index();
            while (reader.get(key(3 * KEYS)) == null) {
                assertTrue(!load.isDone());
            }
            assertTrue(backup(engine, target).index() > first);
            isOver.set(true);
            final long written = load.get(1, TimeUnit.MINUTES);
            new Backup(target).restore(context("underload"), null);
            try (StorageEngine restored = StorageEngine.launch(context("underload")); KeyValueStore copy = restored.keyValueStore()) {
                long found = 0;
                while (copy.get(key(found)) != null) {
                    found++;
                }
                assertTrue(found > 2 * KEYS && found <= written, found + " of " + written);
                for (long i = found; i < written; i++) {
                    assertNull(copy.get(key(i)));
                }
            }
            backup(engine, target);
            last = engine.digest(true).value();
        }
        new Backup(target).restore(context("restored"), null);
        try (StorageEngine restored = StorageEngine.launch(context("restored")); KeyValueStore store = restored.keyValueStore()) {
            assertEquals(last, restored.digest(true).value());
            store.put(key(-1), new byte[] {1});
            backup(restored, target);
        }
        try (StorageEngine restored = StorageEngine.launch(context("restored")); KeyValueStore store = restored.keyValueStore()) {
            assertArrayEquals(new byte[] {1}, store.get(key(-1)));
        }
    }

    /** Each is asked for on the Snapshotter's thread, in the moment in which the one before is published. */
    @Test
    void shouldRemoveOldSnapshotsWhenOneFollowsTheOtherAtOnce() throws Exception {
        try (StorageEngine engine = StorageEngine.launch(context("data").set("snapshot.incremental", "false"));
            KeyValueStore store = engine.keyValueStore()) {
            final CompletableFuture<SnapshotManifest> start = new CompletableFuture<>();
            CompletableFuture<SnapshotManifest> last = start;
            for (int i = 0; i < 10; i++) {
                last = last.thenCompose(before -> {
                    store.increment(key(0), 1);
                    return engine.takeSnapshot();
                });
            }
            final CompletableFuture<Integer> kept = last.thenApply(newest -> dir.resolve("data/snapshots").toFile().list().length);
            start.complete(null);
            assertTrue(kept.get(1, TimeUnit.MINUTES) <= 3, kept.get() + " snapshots");
        }
    }

    @Test
    void shouldRefuseADirectoryThatIsInUse() throws Exception {
        final Path target = dir.resolve("backup");
        try (StorageEngine engine = StorageEngine.launch(context("data"))) {
            engine.keyValueStore().put(key(1), key(1));
            final Path snapshots = dir.resolve("data/snapshots");
            final Exception own = assertThrows(Exception.class, () -> backup(engine, snapshots));
            assertTrue(own.getMessage().contains("here a node keeps its own snapshots"), own.getMessage());
            backup(engine, target);
            assertThrows(EngineException.class, () -> new Backup(target).take(target));
        }
        Files.createDirectories(dir.resolve("full/photos"));
        final EngineException full = assertThrows(EngineException.class, () -> new Backup(target).restore(context("full"), null));
        assertTrue(full.getMessage().contains("there is something in this directory"), full.getMessage());
        assertThrows(IllegalArgumentException.class, () -> new Backup(target).retain(1));
    }

    @Test
    void shouldNotStartWhereARestoreDidNotFinish() throws Exception {
        final Path target = dir.resolve("backup");
        try (StorageEngine engine = StorageEngine.launch(context("data"))) {
            engine.keyValueStore().put(key(1), key(1));
            backup(engine, target);
        }
        new Backup(target).restore(context("cut"), null);
        IoUtil.delete(dir.resolve("cut/wal").toFile(), false);
        assertThrows(RuntimeException.class, () -> StorageEngine.launch(context("cut")));
    }

    /** Over the network from whichever member is there: first all, then what is new, and the state is that of the cluster. */
    @Test
    @Tag("full")
    void shouldCopyAMemberInAnotherProcess() {
        final Path target = dir.resolve("backup");
        try (Members members = new Members()) {
            members.engine(engine -> engine.set("state.extent.size", "1m"));
            members.launch(dir, false, 3);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                for (int i = 0; i < KEYS; i++) {
                    final byte[] incompressible = new byte[1_000];
                    new SplittableRandom(i).nextBytes(incompressible);
                    store.putAsync(key(i), incompressible);
                }
                store.put(key(0), new byte[1]);
                final SnapshotCopy.Result first = new Backup(target).take(client);
                assertTrue(first.copiedBytes() > KEYS * 1_000, () -> "copied " + first.copiedBytes());
                store.put(key(KEYS), new byte[1]);
                final SnapshotCopy.Result second = new Backup(target).take(client);
                assertTrue(second.manifest().index() > first.manifest().index());
                assertTrue(second.copiedBytes() > 0);
                final StorageEngine.Digest digest = client.digest(false);
                new Backup(target).restore(context("restored"), null);
                try (LogReplay replay = LogReplay.open(new LogReplayContext().dataDirectory(dir.resolve("restored")))) {
                    assertEquals(digest.value(), replay.digest());
                }
            }
        }
    }

    /** The reader of the directory keeps meeting the end of a log that grows, rolls and is compacted. */
    @Test
    @Tag("full")
    void shouldCopyEveryAcknowledgedWriteFromTheDirectoryOfABusyNode() throws Exception {
        final Backup backup = new Backup(dir.resolve("backup")).includeLog(true).retain(2);
        final AtomicBoolean isOver = new AtomicBoolean();
        final AtomicLong written = new AtomicLong();
        // Bounds the writes of each run: a writer that outruns the backup would make every run longer than the last.
        final Semaphore writes = new Semaphore(0);
        long acknowledged = 0;
        try (StorageEngine engine = StorageEngine.launch(context("data").set("log.trailing.entries", "0").set("snapshot.incremental", "false")
            .set("snapshot.trigger.bytes", "0").set("snapshot.trigger.ratio", "0").set("snapshot.trigger.entries", "0"));
            KeyValueStore store = engine.keyValueStore()) {
            store.put(key(0), key(0));
            final CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
                while (!isOver.get()) {
                    writes.acquireUninterruptibly();
                    store.put(key(0), Arrays.copyOf(key(written.get() + 1), 200));
                    written.incrementAndGet();
                }
            });
            for (int run = 0; run < 10; run++) {
                engine.takeSnapshot().get(1, TimeUnit.MINUTES);
                writes.release(20_000);
                acknowledged = written.get();
                final long applied = engine.appliedIndex();
                backup.take(dir.resolve("data"));
                assertTrue(backup.report().index() >= applied);
            }
            isOver.set(true);
            writes.release();
            load.get(1, TimeUnit.MINUTES);
        }
        backup.restore(context("restored"));
        try (StorageEngine restored = StorageEngine.launch(context("restored")); KeyValueStore store = restored.keyValueStore()) {
            assertTrue(ByteBuffer.wrap(store.get(key(0))).getLong() >= acknowledged);
        }
    }

    @Test
    @Tag("full")
    void shouldNotBringBackKeysThatExpiredSinceTheBackup() throws Exception {
        final AtomicLong laterMs = new AtomicLong();
        try (Members members = new Members()) {
            members.engine(engine -> engine.clocks(() -> System.currentTimeMillis() + laterMs.get(), System::nanoTime));
            members.launch(dir, false, 1);
            try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
                store.put(key(1), key(1), Duration.ofHours(1));
                store.put(key(2), key(2), Duration.ofHours(3));
            }
            backup(members.engine(0), dir.resolve("backup"));
            members.stop(0);
            IoUtil.delete(members.directory(0).toFile(), false);
            laterMs.set(TimeUnit.HOURS.toMillis(2));
            new Backup(dir.resolve("backup")).restore(context("").dataDirectory(members.directory(0)), null);
            ClusterRecovery.examine(context("").dataDirectory(members.directory(0)), 0).accept();
            members.launch(0);
            try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
                assertNull(store.get(key(1)));
                assertArrayEquals(key(2), store.get(key(2)));
            }
            assertEquals("", members.engine(0).notice().get(1, TimeUnit.MINUTES));
        }
    }

    /** Every member is gone; what one of them had becomes a cluster again. */
    @Test
    @Tag("full")
    void shouldBeginANewClusterWithTheCopyOfAMember() {
        final Path target = dir.resolve("backup");
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            for (int id = 0; id < 3; id++) {
                cluster.launch(id);
            }
            cluster.put(300);
            cluster.awaitEqualStates();
            cluster.takeSnapshot(1);
            final long index = cluster.member(1).appliedIndex();
            final SnapshotCopy.Result copied = new Backup(target).allowStale(true).take(cluster.directory(1).resolve("snapshots"));
            assertEquals(index, copied.manifest().index());
            for (int id = 0; id < 3; id++) {
                cluster.stop(id);
                IoUtil.delete(cluster.directory(id).toFile(), false);
            }
            cluster.restore(target, 2);
            cluster.recover(2);
            cluster.launch(2);
            cluster.put(10);
            cluster.launch(0);
            cluster.change(MemberChange.ADD, 0);
            cluster.awaitEqualStates();
            assertTrue(cluster.member(0).appliedIndex() > index);
        }
    }
}
