package io.cairn.engine.node.backup;

import io.cairn.engine.Cairn;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.machine.RocksDbStateMachine;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.WalException;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class CheckpointTest {
    private static final Path TARGET = Path.of("/checkpoint");

    private final BackupRig rig = new BackupRig();

    @AfterEach
    void close() {
        rig.close();
    }

    private Checkpoint.Report take(final SimulatedStorageIo disk) {
        return new Checkpoint(TARGET).take(rig.context(disk, DATA));
    }

    private long fill() {
        rig.launch(DATA);
        rig.put(40);
        rig.snapshot();
        rig.put(3);
        rig.snapshot();
        return rig.put(5);
    }

    @ParameterizedTest
    @CsvSource({"engine,true", "engine,false", "running,true", "running,false", "stopped,true"})
    void shouldHaveEveryWriteAndStayIndependentOfItsSource(final String source, final boolean hasLinks) {
        rig.io.linksSupported(hasLinks);
        final long last = fill();
        final long historyId = rig.engine.historyId();
        if (source.equals("stopped")) {
            rig.stop();
        }
        final Checkpoint.Report report = source.equals("engine") ? EngineAccess.takeCheckpoint(rig.engine, TARGET, rig::step) : take(rig.io);
        assertTrue(report.isCurrent() && report.index() >= last, report.toString());
        assertEquals(hasLinks, report.linkedBytes() > 0);
        rig.files(TARGET, "pages.dat").forEach(file -> assertEquals(!hasLinks, rig.io.isUnshared(file), file.toString()));
        final boolean sharesPieces = hasLinks && source.equals("engine");
        rig.files(TARGET.resolve("wal"), "")
            .forEach(file -> assertEquals(sharesPieces && file.toString().endsWith(".wal"), !rig.io.isUnshared(file), file.toString()));

        rig.settings.put("snapshot.incremental", "false");
        for (final Path changed : List.of(DATA, TARGET)) {
            rig.launch(changed);
            assertEquals(rig.digests.get(last), rig.engine.digest(false).value());
            assertEquals(changed.equals(DATA), rig.engine.historyId() == historyId);
            final long expected = rig.digests.get(last);
            for (int i = 0; i < 4; i++) {
                rig.put(2);
                rig.snapshot();
            }
            rig.digests.put(last, expected);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFindDamageInLinkedFilesUnlessVerificationIsOff(final boolean isOff) {
        fill();
        rig.snapshot();
        final Path oldest = rig.files(DATA, "pages.dat").get(0);
        rig.flipBeyondRepair(oldest, rig.io.sizeOf(oldest) - 3);
        if (isOff) {
            assertTrue(EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(TARGET).verify(false), rig::step).isCurrent());
        } else {
            assertRefused("a snapshot is damaged", () -> EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(TARGET), rig::step));
        }
    }

    @Test
    void shouldNotLinkADamagedManifest() {
        final long last = fill();
        rig.stop();
        rig.files(DATA, "MANIFEST").forEach(manifest -> rig.flip(manifest, 20));
        assertFalse(new Checkpoint(TARGET).verify(false).take(rig.context(rig.io, DATA)).warnings().isEmpty());
        rig.files(TARGET, "MANIFEST").forEach(manifest -> assertTrue(rig.io.isUnshared(manifest), manifest.toString()));
        assertEquals(rig.digests.get(last), rig.digestOf(rig.io, TARGET));
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldBeCompleteOrRefusedIfTheDiskFillsOrTheSourceClosesAtAnyOperation(final boolean isClosing) {
        final long digest = rig.digests.get(fill());
        final AtomicInteger left = new AtomicInteger();
        for (int first = 0; left.get() <= 0; first++) {
            final Path target = Path.of("/checkpoint-" + first);
            left.set(first + 1);
            rig.io.faults((number, operation, path) -> {
                // A close waits for a copy of the log that has begun, which it cannot do on the same thread.
                final boolean isInLog = isClosing && path.startsWith(target.resolve("wal"));
                final boolean isDue = path.startsWith(target) && !isInLog && operation.isChanging() && left.decrementAndGet() <= 0;
                if (isDue && isClosing) {
                    rig.stop();
                }
                return isDue && !isClosing && operation != SimulatedOperation.DELETE ? StorageException.Kind.NO_SPACE : null;
            });
            final Runnable take = () -> EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(target).verify(false), rig::step);
            try {
                take.run();
            } catch (final StorageException | WalException | EngineException | SnapshotException full) {
                assertTrue(!isClosing || full.getMessage().contains("the log was closed"), full::toString);
                rig.io.faults(FaultPlan.NONE);
                if (isClosing) {
                    rig.launch(DATA);
                }
                if (RestoreMarker.exists(rig.io, target) || !rig.io.exists(target.resolve("wal"))) {
                    take.run();
                }
            }
            rig.io.faults(FaultPlan.NONE);
            assertEquals(digest, rig.digestOf(rig.io, target));
            if (isClosing) {
                rig.launch(DATA);
            }
        }
    }

    @Tag("full")
    @Test
    void shouldEndACheckpointWhoseEngineIsClosed(@TempDir final Path dir) {
        final byte[] key = {1};
        final CompletableFuture<Checkpoint.Report> taken;
        try (Cairn source = Cairn.open(new EngineContext().dataDirectory(dir.resolve("source")).profile("small"))) {
            source.put(key, key);
            assertTrue(source.engine().checkpoint(new Checkpoint(dir.resolve("first")).verify(false)).join().isCurrent());
            source.put(key, new byte[] {2});
            taken = source.engine().checkpoint(new Checkpoint(dir.resolve("second")));
        }
        final Throwable failure = taken.handle((report, cause) -> cause).orTimeout(30, TimeUnit.SECONDS).join();
        assertTrue(failure == null || failure.getMessage().contains("clos"), String.valueOf(failure));
        try (Cairn copy = Cairn.open(new EngineContext().dataDirectory(dir.resolve(failure == null ? "second" : "first")).profile("small"))) {
            assertEquals(failure == null ? 2 : 1, copy.get(key)[0]);
        }
    }

    @Test
    void shouldCopyTheWholeLogOfAStoreWithoutASnapshot() {
        rig.launch(DATA);
        final long last = rig.put(5);
        assertEquals(0, take(rig.io).linkedBytes());
        assertEquals(rig.digests.get(last), rig.digestOf(rig.io, TARGET));
    }

    @Test
    void shouldStartOverIfTheSourceDeletesItsSnapshotMeanwhile() {
        rig.settings.put("snapshot.incremental", "false");
        fill();
        rig.io.observer((number, operation, path) -> {
            if (operation == SimulatedOperation.LINK) {
                rig.io.observer(OperationObserver.NONE);
                final Path first = rig.files(DATA, "pages.dat").get(rig.files(DATA, "pages.dat").size() - 1);
                while (rig.io.exists(first)) {
                    rig.put(1);
                    rig.snapshot();
                }
            }
        });
        assertTrue(take(rig.io).index() >= rig.digests.lastKey());
        assertEquals(rig.digests.lastEntry().getValue(), rig.digestOf(rig.io, TARGET));
    }

    @Test
    void shouldRefuseAnOlderSnapshotIfTheOneThatWasTakenForItIsLost() {
        rig.settings.put("snapshot.retain", "3");
        fill();
        rig.io.observer((number, operation, path) -> {
            if (path.startsWith(TARGET)) {
                rig.io.observer(OperationObserver.NONE);
                final Path newest = DATA.resolve("snapshots").resolve(EngineAccess.snapshots(rig.engine).newest().orElseThrow().name());
                rig.io.list(newest).forEach(name -> rig.io.delete(newest.resolve(name)));
                rig.io.delete(newest);
            }
        });
        assertRefused("the file is missing", () -> EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(TARGET).takeSnapshot(true), rig::step));
        assertRefused("has not finished", () -> rig.digestOf(rig.io, TARGET));
    }

    @Test
    void shouldRefuseATargetThatIsInUseAndASourceThatIsNoStore() {
        fill();
        rig.take(rig.backup(), Source.ENGINE);
        final List<Path> before = rig.io.files();
        assertRefused("checkpoint into a new one", () -> new Checkpoint(BACKUP).take(rig.context(rig.io, DATA)));
        assertRefused("keeps its own files", () -> new Checkpoint(DATA.resolve("snapshots/mine")).take(rig.context(rig.io, DATA)));
        assertRefused("there is no store here", () -> new Checkpoint(TARGET).take(rig.context(rig.io, BACKUP)));
        assertEquals(before, rig.io.files());
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldBeCompleteOrRefusedAfterACrashAtAnyOperation(final boolean hasLinks) {
        rig.io.linksSupported(hasLinks);
        final long digest = rig.digests.get(fill());
        rig.stop();
        BackupCrashTest.crashEverywhere(rig.io, () -> take(rig.io), disk -> {
            final boolean isMarked = RestoreMarker.exists(disk, TARGET);
            if (isMarked) {
                assertRefused("has not finished", () -> rig.digestOf(disk, TARGET));
            }
            if (isMarked || disk.list(TARGET).stream().allMatch(MappedStorageIo.LOCK_FILE_NAME::equals)) {
                take(disk);
                disk.powerLoss(7);
            }
            assertEquals(digest, rig.digestOf(disk, TARGET));
        });
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true"})
    void shouldNeverOpenAnUnfinishedCheckpointOfAnEngine(final boolean hasLinks, final boolean syncs) {
        rig.io.linksSupported(hasLinks);
        final long digest = rig.digests.get(fill());
        final Runnable take = () -> EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(TARGET).fsync(syncs), rig::step);
        BackupCrashTest.crashEverywhere(rig.io, take, disk -> assertWholeOrRefused(disk, digest, syncs));
        for (int seed = 0; seed < (syncs ? 5 : 60); seed++) {
            try (SimulatedStorageIo disk = rig.io.afterPowerLoss(seed)) {
                assertTrue(assertWholeOrRefused(disk, digest, syncs) || !syncs);
            }
        }
    }

    /** Returns true if the checkpoint opens. Its source always does. */
    private boolean assertWholeOrRefused(final SimulatedStorageIo disk, final long digest, final boolean syncs) {
        assertEquals(digest, rig.digestOf(disk, DATA));
        final boolean hasFiles = disk.files().stream().anyMatch(file -> file.startsWith(TARGET) && !file.endsWith(MappedStorageIo.LOCK_FILE_NAME));
        try {
            assertTrue(!hasFiles || digest == rig.digestOf(disk, TARGET), () -> disk.files().toString());
            return hasFiles;
        } catch (final EngineException | WalException | SnapshotException refusal) {
            assertTrue(!syncs || refusal.getMessage().contains("has not finished"), refusal::toString);
            return false;
        }
    }

    @Tag("full")
    @Test
    void shouldLinkTheOwnFilesOfACustomMachine(@TempDir final Path dir) {
        final byte[] key = {1};
        try (Cairn source = openRocksDb(dir, "source")) {
            source.put(key, new byte[] {1});
            source.engine().takeSnapshot().join();
            source.put(new byte[] {2}, key);
            assertTrue(source.engine().checkpoint(dir.resolve("copy")).join().linkedBytes() > 0);
            source.put(key, new byte[] {2});
            source.engine().compact().join();
        }
        assertRefused("belongs to the state machine", () -> Cairn.open(dir.resolve("copy")));
        try (Cairn copy = openRocksDb(dir, "copy")) {
            assertEquals(1, copy.get(key)[0]);
            assertEquals(1, copy.get(new byte[] {2})[0]);
        }
    }

    private static Cairn openRocksDb(final Path dir, final String name) {
        return Cairn.open(new EngineContext().dataDirectory(dir.resolve(name)).profile("small")
            .stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(dir.resolve(name + "-rocks"))));
    }

    @Tag("full")
    @Test
    void shouldOpenTheCheckpointOfAMemberAsASingleNode(@TempDir final Path dir) {
        final long digest;
        final long clusterId;
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            IntStream.range(0, 3).forEach(cluster::launch);
            cluster.put(5);
            cluster.awaitEqualStates();
            final int follower = (cluster.leader() + 1) % 3;
            digest = cluster.member(follower).digest(false).value();
            clusterId = cluster.member(follower).historyId();
            assertTrue(EngineAccess.takeCheckpoint(cluster.member(follower), dir.resolve("live"), cluster::cycle).isCurrent());
            final Checkpoint stale = new Checkpoint(dir.resolve("stale")).allowStale(true).verify(false);
            assertFalse(EngineAccess.takeCheckpoint(cluster.member(follower), stale, cluster::cycle).isCurrent());
            assertRefused("--allow-stale", () -> new Checkpoint(dir.resolve("files")).take(cluster.directory(follower)));
            assertFalse(new Checkpoint(dir.resolve("files")).allowStale(true).take(cluster.directory(follower)).isCurrent());
        }
        new Checkpoint(dir.resolve("second")).take(dir.resolve("live"));
        try (Cairn live = Cairn.open(new EngineContext().dataDirectory(dir.resolve("live")).profile("small"))) {
            live.engine().checkpoint(dir.resolve("third")).join();
        }
        for (final String name : List.of("live", "stale", "files", "second", "third")) {
            for (int start = 0; start < 2; start++) {
                try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir.resolve(name)).profile("small"))) {
                    final StorageEngine engine = cairn.engine();
                    assertEquals(digest, engine.digest(false).value(), name);
                    cairn.put(new byte[] {99}, new byte[] {1});
                    assertTrue(cairn.delete(new byte[] {99}));
                    assertNotEquals(clusterId, engine.historyId());
                    assertEquals(engine.historyId(), History.of(engine.takeSnapshot().join()), name);
                }
            }
        }
    }

    @Test
    void shouldCopyAnOlderSnapshotAndTheLogIfTheNewestIsDamaged() {
        rig.settings.put("snapshot.retain", "3");
        rig.io.linksSupported(false);
        final long last = fill();
        final Path newest = rig.files(DATA, "pages.dat").get(1);
        rig.flipBeyondRepair(newest, rig.io.sizeOf(newest) - 3);

        assertEquals(1, take(rig.io).warnings().size());
        assertEquals(rig.digests.get(last), rig.digestOf(rig.io, TARGET));
    }

    @Test
    void shouldReportDamageInTheLogOfAnEngineWhichThenReplacesIt() {
        rig.launch(DATA);
        rig.put(1);
        final long covered = rig.snapshot().index();
        final long last = rig.put(6);
        rig.flip(rig.files(DATA, ".wal").get(0), 10_000);

        assertRefused("the writes after the newest snapshot cannot be copied", () -> EngineAccess.takeCheckpoint(rig.engine, TARGET, rig::step));
        assertRefused("has not finished", () -> rig.digestOf(rig.io, TARGET));
        for (int i = 0; i < 10_000 && EngineAccess.snapshots(rig.engine).newestIndex() == covered; i++) {
            rig.step();
        }
        EngineAccess.takeCheckpoint(rig.engine, TARGET, rig::step);
        assertEquals(rig.digests.get(last), rig.digestOf(rig.io, TARGET));
    }

    @Test
    void shouldGiveUpIfNoSnapshotBegins() {
        fill();
        final Checkpoint checkpoint = new Checkpoint(TARGET).takeSnapshot(true);
        assertRefused("no snapshot could begin", () -> EngineAccess.takeCheckpoint(rig.engine, checkpoint, () -> rig.timeMs += 60_000));
        assertFalse(rig.io.exists(TARGET));
    }

    @Test
    void shouldCopyADamagedLogOnlyIfStaleIsAllowed() {
        rig.launch(DATA);
        final long first = rig.put(1);
        rig.snapshot();
        rig.put(6);
        rig.stop();
        rig.flip(rig.files(DATA, ".wal").get(0), 10_000);

        assertRefused("the writes after the newest snapshot cannot be copied", () -> take(rig.io));
        final Path salvaged = Path.of("/salvaged");
        assertFalse(new Checkpoint(salvaged).allowStale(true).take(rig.context(rig.io, DATA)).isCurrent());
        assertEquals(rig.digests.get(first + 1), rig.digestOf(rig.io, salvaged));
    }
}
