package io.cairn.engine.space;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A snapshot that is due every ten seconds of virtual time takes four, unless somebody waits for it. At its rate it takes a tenth of a second. */
@Tag("full")
final class PacedSnapshotTest {
    private static final int KEYS = 600;
    private static final long PACED_MS = 4_000;
    private static final long UNPACED_MS_MAX = 1_000;

    private VolumeRig rig;

    @AfterEach
    void close() {
        CloseHelper.close(rig);
    }

    private void create(final int members) {
        rig = new VolumeRig(members, 1L << 40).set("snapshot.trigger.ratio", "0").set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.interval", "10s").set("snapshot.rate", "8m");
    }

    private StorageEngine beginSnapshot() {
        rig.launch().load(KEYS);
        awaitWriting(0);
        return rig.members[0];
    }

    private void awaitWriting(final int id) {
        rig.driveUntil("a snapshot is being written", () -> isWriting(id));
    }

    private boolean isWriting(final int id) {
        return rig.snapshots(id).upkeep().unwrittenBytes() > 0;
    }

    private long timeMs(final Runnable action) {
        final long startMs = rig.timeMs();
        action.run();
        return rig.timeMs() - startMs;
    }

    private void awaitPublished() {
        rig.driveUntil("the snapshot is published", () -> rig.snapshots(0).newestIndex() > 0);
    }

    @Test
    void shouldWriteEvenlyWhileNobodyWaits() {
        create(1);
        beginSnapshot();
        rig.driveFor(PACED_MS / 2);
        final long halfBytes = rig.snapshots(0).upkeep().writtenBytes();

        assertEquals(PACED_MS / 2.0, timeMs(this::awaitPublished), PACED_MS / 4.0);
        assertEquals(0.5, (double)halfBytes / rig.snapshots(0).upkeep().writtenBytes(), 0.25);
        rig.verify();
    }

    @Test
    void shouldNotPaceWithAnUnlimitedRate() {
        create(1);
        rig.set("snapshot.rate", "0").launch().load(5 * KEYS);
        awaitWriting(0);

        assertTrue(timeMs(this::awaitPublished) < UNPACED_MS_MAX);
    }

    @Test
    void shouldNotPaceARequestedSnapshot() {
        create(1);
        rig.launch().load(KEYS);
        rig.driveFor(2 * PACED_MS);

        assertTrue(timeMs(() -> rig.await(rig.members[0].takeSnapshot())) < UNPACED_MS_MAX);
    }

    @ParameterizedTest
    @CsvSource({"auto,false,true", "auto,true,false", "128m,false,false"})
    void shouldLiftTheDefaultRateOfARequestedSnapshotWithoutWriters(final String rate, final boolean writes, final boolean ends) {
        rig = new VolumeRig(1, 1L << 40).set("snapshot.trigger.ratio", "0").set("snapshot.trigger.bytes", "0");
        rig.set("snapshot.rate", rate).launch().load(5 * KEYS);
        final CompletableFuture<?> taken = rig.members[0].takeSnapshot();
        awaitWriting(0);
        if (writes) {
            rig.overwrite(1, KEYS);
        }
        // The time stands still, so a snapshot with a rate never ends.
        IntStream.range(0, 500).forEach(cycle -> rig.members[0].doWork());

        assertEquals(ends, taken.isDone());
        rig.await(taken);
    }

    @Test
    void shouldNotExceedAnExplicitRateToEndInTime() {
        create(1);
        rig.set("snapshot.rate", "64k");
        beginSnapshot();

        final long tookMs = timeMs(this::awaitPublished);

        assertTrue(tookMs >= 1_000L * (KEYS * VolumeRig.VALUE_BYTES - (128 << 10)) / (64 << 10), tookMs + " ms");
    }

    @ParameterizedTest
    @ValueSource(strings = {"takeSnapshot", "backup", "checkpoint", "compact"})
    void shouldNotPaceASnapshotThatACallerWaitsFor(final String call) {
        create(1);
        final StorageEngine engine = beginSnapshot();
        // The caller needs a second snapshot, after the rest of the running one.
        rig.overwrite(KEYS / 10, KEYS);
        assertTrue(isWriting(0));
        final long index = engine.appliedIndex();

        final long tookMs = timeMs(() -> {
            switch (call) {
                case "takeSnapshot" -> rig.await(engine.takeSnapshot());
                case "compact" -> rig.await(engine.compact());
                case "checkpoint" -> EngineAccess.takeCheckpoint(engine, Path.of("/checkpoint"), rig::cycle);
                default -> EngineAccess.takeBackup(EngineAccess.backup(rig.disks[0], Path.of("/backup"), rig::timeMs, () -> 1), engine, false,
                    rig::cycle);
            }
        });

        assertTrue(tookMs < UNPACED_MS_MAX, tookMs + " ms");
        assertTrue("checkpoint".equals(call) || rig.snapshots(0).newestIndex() >= index);
    }

    @Test
    void shouldGiveUpASlowSnapshotForABackupWhoseCallerIsBlocked() {
        create(1);
        rig.set("snapshot.rate", "64k");
        final StorageEngine engine = beginSnapshot();
        rig.overwrite(KEYS / 10, KEYS);
        assertTrue(isWriting(0));
        final long digest = engine.digest(false).value();
        final Backup backup = EngineAccess.backup(rig.disks[0], Path.of("/backup"), rig::timeMs, () -> 1);

        final long tookMs = timeMs(() -> EngineInternals.fixBackup(backup, engine, rig::cycle));

        assertTrue(tookMs < 100, tookMs + " ms");
        assertEquals(0, rig.snapshots(0).newestIndex());
        awaitPublished();
        assertEquals(engine.appliedIndex(), rig.snapshots(0).newestIndex());
        assertEquals(digest, engine.digest(false).value());
        assertEquals(0, engine.errorCount());
    }

    @Test
    @Timeout(60)
    void shouldNotPaceASnapshotThatACloseWaitsFor(@TempDir final Path dir) {
        final AtomicLong nowNs = new AtomicLong();
        final Supplier<EngineContext> context = () -> new EngineContext().dataDirectory(dir).clocks(System::currentTimeMillis, nowNs::get)
            .profile("small").set("durability", "os").set("snapshot.trigger.idle", "0").set("snapshot.trigger.interval", "50s")
            .set("snapshot.close.timeout", "20s");
        final long index;
        try (StorageEngine engine = StorageEngine.launch(context.get()); KeyValueStore store = engine.keyValueStore()) {
            IntStream.range(0, KEYS).forEach(key -> store.put(VolumeRig.key(key), new byte[10_000]));
            index = engine.appliedIndex();
            nowNs.set(TimeUnit.SECONDS.toNanos(50));
            while (EngineAccess.snapshots(engine).upkeep().writtenBytes() == 0) {
                nowNs.addAndGet(1_000);
                LockSupport.parkNanos(1_000);
            }
            // The engine's time stands still from here on, so a paced snapshot would never end.
            assertEquals(0, EngineAccess.snapshots(engine).newestIndex());
        }

        try (StorageEngine engine = StorageEngine.launch(context.get())) {
            assertTrue(EngineAccess.snapshots(engine).newestIndex() >= index);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotPaceASnapshotThatKeepsAMemberFromInstallingOne(final boolean isIncremental) {
        create(3);
        rig.set("snapshot.trigger.interval", "29s").set("cluster.snapshot.rate", "0").set("cluster.snapshot.increments", "" + isIncremental)
            .launch().load(KEYS);
        rig.verify();
        final int leader = rig.leader();
        final int behind = (leader + 1) % 3;
        rig.network.cut(behind, true);
        rig.overwrite(KEYS, KEYS);
        rig.await(rig.members[leader].takeSnapshot());
        awaitWriting(behind);
        assertTrue(rig.members[leader].firstIndex() > rig.members[behind].appendedIndex() + 1);
        final long index = rig.members[leader].appliedIndex();

        rig.network.cut(behind, false);
        final long tookMs = timeMs(() -> rig.driveUntil("the member catches up", () -> rig.members[behind].appliedIndex() >= index));

        assertTrue(tookMs < PACED_MS, tookMs + " ms, where its own snapshot would take 12 s");
        rig.verify();
    }

    @Test
    void shouldNotPaceASnapshotThatAnotherMemberWaitsFor() {
        create(3);
        rig.set("snapshot.trigger.interval", "29s").set("cluster.snapshot.rate", "0").set("cluster.snapshot.increments", "false").launch();
        final int leader = rig.leader();
        final int behind = (leader + 1) % 3;
        rig.stop(behind);
        rig.load(KEYS);
        final SnapshotManifest first = rig.await(rig.members[leader].takeSnapshot());
        rig.load(KEYS);
        awaitWriting(leader);
        damagePages(leader, first);
        final long index = rig.members[leader].appliedIndex();

        rig.launch(behind);
        final long tookMs = timeMs(() -> rig.driveUntil("the member catches up", () -> rig.members[behind].appliedIndex() >= index));

        assertTrue(tookMs < PACED_MS, tookMs + " ms, where the leader's snapshot would take 12 s");
        rig.verify();
    }

    /** Makes a snapshot's pages unusable, beyond the repair by parity. */
    private void damagePages(final int id, final SnapshotManifest manifest) {
        final SimulatedStorageIo disk = rig.disks[id];
        final Path file = fileOf(id, manifest);
        IntStream.range(0, (int)disk.sizeOf(file) / 1_000).skip(8).forEach(at -> disk.damage(file, 1_000 * at, (byte)at));
    }

    private Path fileOf(final int id, final SnapshotManifest manifest) {
        return rig.disks[id].files().stream().filter(file -> file.endsWith(Path.of(manifest.name(), PageFile.FILE_NAME))).findAny().orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"suspect", "deleted file", "damaged page"})
    void shouldNotPaceASnapshotThatTheHandlingOfDamageWaitsFor(final String damage) {
        create(1);
        rig.set("snapshot.trigger.interval", "100s").set("snapshot.trigger.idle", "0").set("snapshot.fallback", "true")
            .set("snapshot.incremental", "false").launch().load(4 * KEYS);
        final SnapshotManifest fallback = rig.await(rig.members[0].takeSnapshot());
        rig.overwrite(1, KEYS);
        final SnapshotManifest newest = rig.await(rig.members[0].takeSnapshot());
        rig.stop(0);
        rig.set("snapshot.incremental", "true").set("state.cache.size", "1m").launch().load(KEYS / 3);
        rig.nowNs += TimeUnit.SECONDS.toNanos(100);
        awaitWriting(0);

        switch (damage) {
            case "suspect" -> rig.snapshots(0).damage().suspect(newest.name());
            case "deleted file" -> {
                rig.disks[0].damageByLoss(fileOf(0, fallback));
                rig.driveUntil("the loss is found", () -> !EngineInternals.errors(rig.members[0]).isEmpty());
            }
            default -> {
                damagePages(0, newest);
                readUncachedRow();
            }
        }

        final long tookMs = timeMs(() -> rig.driveUntil("the snapshot ends", () -> !isWriting(0)));
        assertTrue(tookMs < PACED_MS, tookMs + " ms, where the snapshot would take 40 s");
        rig.verify();
    }

    private void readUncachedRow() {
        try (AsyncKeyValue client = rig.members[0].newClient()) {
            assertTrue(client.get(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(VolumeRig.key(3 * KEYS)), 0, Integer.BYTES) >= 0);
            rig.driveFor(10);
        }
    }

    @Test
    void shouldNotPaceTheSnapshotAfterOneThatFailed() {
        create(1);
        beginSnapshot();
        rig.disks[0].faults((number, operation, path) -> path.startsWith(VolumeRig.DATA.resolve("snapshots")) ? StorageException.Kind.IO : null);
        rig.driveUntil("the snapshot fails", () -> EngineInternals.positions(rig.members[0]).snapshotsFailing.get() != 0);
        rig.disks[0].faults(FaultPlan.NONE);
        awaitWriting(0);

        assertTrue(timeMs(this::awaitPublished) < UNPACED_MS_MAX);
    }

    @Test
    void shouldNotPaceThePagesOfAMachineWithFilesOfItsOwn() {
        create(1);
        rig.machine(() -> new RowsMachine(() -> { }).withOwnFile());
        beginSnapshot();

        assertTrue(timeMs(() -> rig.driveUntil("the pages are written", () -> !isWriting(0))) < UNPACED_MS_MAX);
    }

    @Test
    void shouldEndBeforeOldVersionsTakeThePagesThatWritersNeed() {
        final int keys = 3_600;
        create(1);
        rig.set("state.memory.max", "4m").launch().load(keys);
        awaitWriting(0);
        final long stalledNs = EngineInternals.positions(rig.members[0]).stalls.totalNs();

        while (isWriting(0)) {
            rig.overwrite(1, keys);
            rig.driveFor(8);
        }

        assertEquals(stalledNs, EngineInternals.positions(rig.members[0]).stalls.totalNs(), "no write has waited");
        rig.verify();
    }

    @Test
    @Timeout(60)
    void shouldNotRefuseAWriteForPagesThatOnlyThePaceKeeps(@TempDir final Path dir) {
        final AtomicLong nowNs = new AtomicLong();
        final EngineContext context = new EngineContext().dataDirectory(dir).clocks(System::currentTimeMillis, () -> nowNs.addAndGet(1_000))
            .profile("small").set("threading.mode", "invoker").set("durability", "os").set("snapshot.trigger.idle", "0")
            .set("snapshot.trigger.interval", "50s").set("state.memory.max", "2m").set("snapshot.close.timeout", "0");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            IntStream.range(0, 100).forEach(key -> store.put(VolumeRig.key(key), new byte[12_000]));
            nowNs.addAndGet(TimeUnit.SECONDS.toNanos(50));
            while (EngineAccess.snapshots(engine).upkeep().writtenBytes() == 0) {
                engine.doWork();
            }
            IntStream.range(0, 100).forEach(key -> store.delete(VolumeRig.key(key)));
            IntStream.range(0, 1_000).forEach(cycle -> engine.doWork());
            assertEquals(0, EngineAccess.snapshots(engine).newestIndex());

            store.put(VolumeRig.key(0), new byte[900_000]);

            assertTrue(EngineAccess.snapshots(engine).newestIndex() > 0, "the write needed the snapshot's pages");
            // The Snapshotter's own thread releases the captured state, some time after it has published the snapshot.
            final long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
            while (EngineInternals.positions(engine).isFreeingPages && System.nanoTime() < deadlineNs) {
                engine.doWork();
                LockSupport.parkNanos(100_000);
            }
            assertFalse(EngineInternals.positions(engine).isFreeingPages, "a full state refuses at once again");
        }
    }

    /** Applying an entry takes 10 ms, in the replay too, and the limit is 4 s. */
    @ParameterizedTest
    @ValueSource(doubles = {0.5, 0.1})
    void shouldReplayWithinTheLimitAfterAKillInASlowSnapshot(final double unwrittenShare) {
        final long applyNs = TimeUnit.MILLISECONDS.toNanos(10);
        create(1);
        rig.machine(() -> new RowsMachine(() -> rig.nowNs += applyNs)).set("snapshot.trigger.interval", "0").set("snapshot.incremental", "false")
            .set("snapshot.trigger.replay", 4 * VolumeRig.SCALE + "s").launch().load(2 * KEYS);
        final long baseIndex = rig.await(rig.members[0].takeSnapshot()).index();
        final long stalledNs = EngineInternals.positions(rig.members[0]).stalls.applying.totalNs();
        while (!isWriting(0)) {
            rig.overwrite(1, KEYS);
        }
        final long begunMs = rig.timeMs();
        final long unwrittenBytes = rig.snapshots(0).upkeep().unwrittenBytes();
        while (rig.snapshots(0).upkeep().unwrittenBytes() > Math.max(128 << 10, unwrittenShare * unwrittenBytes)) {
            rig.overwrite(1, KEYS);
        }
        assertTrue(rig.timeMs() - begunMs > 150, "the snapshot is slower than its rate");
        assertEquals(baseIndex, rig.snapshots(0).newestIndex());
        assertEquals(stalledNs, EngineInternals.positions(rig.members[0]).stalls.applying.totalNs());
        final long index = rig.members[0].appliedIndex();

        rig.crash(0, false);
        final long tookMs = timeMs(() -> {
            rig.launch(0);
            rig.driveUntil("the log is replayed", () -> rig.members[0].appliedIndex() >= index);
        });

        assertTrue(tookMs > 1_000 && tookMs <= 4_000, tookMs + " ms");
    }
}
