package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.node.backup.source.DirectorySource;
import io.cairn.engine.node.backup.source.LogGrowth;
import io.cairn.engine.pipeline.snapshotter.ClientWork;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.pace.ClientActivity;
import io.cairn.wal.io.SimulatedOperation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

import static io.cairn.engine.node.backup.BackupRig.DATA;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** What a checkpoint reads and writes, and when a copy keeps to {@code snapshot.rate}. */
@Tag("full")
final class CheckpointCostTest {
    private static final Path TARGET = Path.of("/checkpoint");

    private final BackupRig rig = new BackupRig();

    @AfterEach
    void close() {
        rig.close();
    }

    private record Cost(Map<SimulatedOperation, Integer> operations, long newBytes, long linkedBytes, List<Path> readPages) {
    }

    /** Includes the piece of log that the checkpoint writes, of three new rows. */
    private static Cost costOf(final int rows, final boolean verifies) {
        try (BackupRig store = new BackupRig()) {
            store.settings.put("wal.segment.size", "4m");
            store.launch(DATA);
            final Random random = new Random(1);
            final byte[] value = new byte[900];
            try (KeyValueStore rowStore = store.engine.keyValueStore()) {
                for (int i = 0; i < rows; i++) {
                    random.nextBytes(value);
                    rowStore.put(new byte[] {1, (byte)(i >> 8), (byte)i}, value);
                }
            }
            store.snapshot();
            final long last = store.put(3);
            final Map<SimulatedOperation, Integer> operations = new EnumMap<>(SimulatedOperation.class);
            final List<Path> read = new ArrayList<>();
            store.io.faults((number, operation, path) -> {
                operations.merge(operation, 1, Integer::sum);
                if (operation == SimulatedOperation.READ || operation == SimulatedOperation.MAP) {
                    read.add(path);
                }
                return null;
            });
            final long usableBytes = store.io.capacityBytes(1L << 40).usableSpaceBytes(DATA);
            final Checkpoint.Report report = EngineAccess.takeCheckpoint(store.engine, new Checkpoint(TARGET).verify(verifies), store::step);
            final Cost cost = new Cost(new EnumMap<>(operations), usableBytes - store.io.usableSpaceBytes(DATA), report.linkedBytes(),
                read.stream().filter(path -> path.startsWith(TARGET) && path.endsWith("pages.dat")).toList());
            assertEquals(store.digests.get(last), store.digestOf(store.io, TARGET));
            return cost;
        }
    }

    @Test
    void shouldDoTheSameIoAtAnySizeWithoutVerification() {
        final Cost small = costOf(100, false);
        final Cost large = costOf(3_000, false);

        assertTrue(large.linkedBytes() > 20 * small.linkedBytes(), small + " " + large);
        assertEquals(small.operations(), large.operations());
        assertEquals(small.newBytes(), large.newBytes(), 8 << 10);
        assertEquals(List.of(), large.readPages());
        assertFalse(costOf(100, true).readPages().isEmpty());
    }

    @Test
    void shouldReadEachManifestOfALongChainOnlyAFewTimes() {
        rig.launch(DATA);
        for (int i = 0; i < 12; i++) {
            rig.put(4, 4_000);
            rig.snapshot();
        }
        final List<Path> opened = new ArrayList<>();
        rig.io.faults((number, operation, path) -> {
            if (operation == SimulatedOperation.OPEN && path.startsWith(TARGET) && path.endsWith(SnapshotManifest.FILE_NAME)) {
                opened.add(path);
            }
            return null;
        });
        EngineAccess.takeCheckpoint(rig.engine, TARGET, rig::step);

        final int chainLength = rig.files(TARGET, SnapshotManifest.FILE_NAME).size();
        assertTrue(chainLength > 8 && opened.size() <= 3 * chainLength, opened.size() + " reads of " + chainLength);
    }

    @ParameterizedTest
    @CsvSource({"true,12", "false,0"})
    void shouldFsyncOnlyAFewTimesWhateverTheChainAndTakeNoSnapshot(final boolean syncs, final int fsyncsMax) {
        rig.launch(DATA);
        for (int i = 0; i < 12; i++) {
            rig.put(4, 4_000);
            rig.snapshot();
        }
        rig.put(3);
        final List<Path> snapshotFiles = rig.files(DATA.resolve("snapshots"), "");
        final List<Path> synced = new ArrayList<>();
        rig.io.observer((number, operation, path) -> {
            if (operation.name().startsWith("FORCE")) {
                synced.add(path);
            }
        });
        EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(TARGET).fsync(syncs), () -> fail("the checkpoint waited for the engine"));

        assertTrue(synced.size() <= fsyncsMax, synced.toString());
        assertEquals(snapshotFiles, rig.files(DATA.resolve("snapshots"), ""));
    }

    /** Leaves a store that takes two minutes to read at the rate of {@link #slow}. */
    private static void fill(final Path dir) {
        final Random random = new Random(1);
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"))) {
            final byte[] value = new byte[64 << 10];
            for (int i = 0; i < 120; i++) {
                random.nextBytes(value);
                cairn.put(new byte[] {(byte)i}, value);
            }
            cairn.engine().takeSnapshot().join();
        }
    }

    private static EngineContext slow(final Path dir) {
        return new EngineContext().dataDirectory(dir).profile("small").set("snapshot.rate", "64k");
    }

    @Test
    @Timeout(60)
    void shouldCopyAnIdleStoreWithoutTheRate(@TempDir final Path dir) {
        final Path source = dir.resolve("source");
        fill(source);
        assertTrue(new Checkpoint(dir.resolve("stopped")).take(slow(source)).isCurrent());
        try (Cairn cairn = Cairn.open(slow(source))) {
            assertTrue(cairn.engine().checkpoint(dir.resolve("engine")).join().linkedBytes() > 7 << 20);
            assertTrue(new Checkpoint(dir.resolve("running")).take(slow(source)).isCurrent());
            cairn.engine().backup(dir.resolve("backup")).join();
        }
        assertEquals(List.of(), new Backup(dir.resolve("backup")).verify());
    }

    @Test
    void shouldSeeTheWritersOfANodeInThisProcessAndInAnother() {
        rig.launch(DATA);
        rig.put(3);
        final LongSupplier own = new ClientWork(EngineInternals.positions(rig.engine), EngineInternals.storage(rig.engine));
        try (DirectorySource files = new DirectorySource(rig.io, DATA)) {
            final LongSupplier other = new LogGrowth(files.log());
            assertEquals(ClientActivity.BUSY, other.getAsLong());
            files.log().tail(LogPoint.ORIGIN, ReadPace.NONE, false);
            for (final LongSupplier work : List.of(own, other)) {
                final ClientActivity clients = new ClientActivity(work);
                assertTrue(clients.isIdle(0) && clients.isIdle(1));
                rig.put(1);
                assertFalse(clients.isIdle(2));
                assertTrue(clients.isIdle(TimeUnit.SECONDS.toNanos(1)));
            }
        }
    }
}
