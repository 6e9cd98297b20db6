package io.cairn.engine.damage;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A single node with a compacted log serves all its data again after a transient error of its snapshot disk. */
final class PassingSnapshotErrorTest {
    private static final Path SNAPSHOTS = Path.of("/data/snapshots");
    private static final int KEYS = 300;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private long timeMs = 1_700_000_000_000L;

    private EngineContext context() {
        return new EngineContext().dataDirectory(SNAPSHOTS.getParent()).storageIo(disk).handDriven(7)
            .clocks(() -> timeMs++, () -> timeMs * 1_000_000L).profile("small").set("threading.mode", "invoker")
            .set("wal.segment.size", "64k").set("wal.record.max", "16k").set("state.page.size", "1k").set("state.extent.size", "64k")
            .set("state.cache.size", "64k").set("snapshot.fallback", "false").set("snapshot.rate", "0").set("log.trailing.entries", "0");
    }

    private static byte[] bytes(final int number, final int length) {
        return ByteBuffer.allocate(length).putInt(number).array();
    }

    private void driveUntil(final StorageEngine engine, final BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertTrue(i < 100_000, "never happened");
            timeMs++;
            engine.doWork();
        }
    }

    private StorageEngine launchAndFill(final EngineContext context) {
        final StorageEngine engine = StorageEngine.launch(context);
        try (KeyValueStore store = engine.keyValueStore()) {
            for (int number = 0; number < KEYS; number += 2) {
                store.write(new WriteBatch().put(bytes(number, 4), bytes(number, 600)).put(bytes(number + 1, 4), bytes(number + 1, 600)));
            }
        }
        final CompletableFuture<?> compacted = engine.compact();
        driveUntil(engine, compacted::isDone);
        compacted.join();
        assertTrue(EngineAccess.log(engine).firstIndex() > 1);
        return engine;
    }

    private static void assertServesAll(final StorageEngine engine) {
        try (KeyValueStore store = engine.keyValueStore()) {
            for (int number = 0; number < KEYS; number++) {
                assertArrayEquals(bytes(number, 600), store.get(bytes(number, 4)));
            }
        }
    }

    private void fail(final SimulatedOperation failing) {
        disk.faults((number, operation, path) -> operation == failing && path.startsWith(SNAPSHOTS) ? StorageException.Kind.IO : null);
    }

    @Test
    void shouldStartAgainAfterAStartThatCouldNotOpenTheSnapshots() {
        launchAndFill(context()).close();
        final List<String> names = disk.list(SNAPSHOTS);
        fail(SimulatedOperation.OPEN);
        final String message = assertThrows(RuntimeException.class, () -> StorageEngine.launch(context())).getMessage();
        assertFalse(message.contains("damaged"), message);
        assertEquals(names, disk.list(SNAPSHOTS));
        disk.faults(FaultPlan.NONE);
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertServesAll(engine);
        }
    }

    @Test
    void shouldTakeBackIntactSnapshotsThatAnEarlierReleaseHasSetAside() {
        launchAndFill(context()).close();
        final List<String> names = disk.list(SNAPSHOTS);
        names.forEach(name -> disk.rename(SNAPSHOTS.resolve(name), SNAPSHOTS.resolve(name + ".damaged")));
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(names, disk.list(SNAPSHOTS));
            assertTrue(EngineInternals.storage(engine).warnings().get(0).contains("taken back"));
            assertServesAll(engine);
        }
    }

    @Test
    void shouldReportAScrubThatCannotOpenFilesAndGoOn() {
        try (StorageEngine engine = launchAndFill(context().set("scrub.interval", "1s"))) {
            final List<String> names = disk.list(SNAPSHOTS);
            fail(SimulatedOperation.OPEN);
            driveUntil(engine, () -> engine.errorCount() > 1);
            assertEquals(names, disk.list(SNAPSHOTS));
            disk.faults(FaultPlan.NONE);
            assertServesAll(engine);
        }
    }

    @Test
    @Tag("full")
    void shouldServeFromTheSameSnapshotWhenPageMissesHaveFailedForAWhile() {
        try (StorageEngine engine = launchAndFill(context())) {
            final List<String> names = disk.list(SNAPSHOTS);
            final int[] failed = {0};
            disk.faults((number, operation, path) ->
                operation == SimulatedOperation.READ && path.startsWith(SNAPSHOTS) && failed[0]++ < 40 ? StorageException.Kind.IO : null);
            assertServesAll(engine);
            assertTrue(failed[0] > 40 && engine.errorCount() > 1, failed[0] + " reads, " + engine.errorCount() + " errors");
            assertEquals(names, disk.list(SNAPSHOTS));
        }
    }

    @Test
    void shouldRetryAFailedSnapshotWithoutATrigger() {
        try (StorageEngine engine = launchAndFill(context()); KeyValueStore store = engine.keyValueStore()) {
            final long index = EngineAccess.snapshots(engine).newestIndex();
            store.put(bytes(0, 4), bytes(0, 600));
            fail(SimulatedOperation.WRITE);
            driveUntil(engine, engine.takeSnapshot()::isCompletedExceptionally);
            assertEquals(1, EngineInternals.positions(engine).snapshotsFailing.get());
            disk.faults(FaultPlan.NONE);
            driveUntil(engine, () -> EngineInternals.positions(engine).snapshotsFailing.get() == 0);
            assertTrue(EngineAccess.snapshots(engine).newestIndex() > index);
        }
    }
}
