package io.cairn.snapshot.store;

import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.indexes;
import static io.cairn.snapshot.store.StoreFixture.restore;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Snapshots that came with a container's image: overlayfs refuses to rename their directories.
 */
final class ImageLayerTest {
    private static final FaultPlan OVERLAY = (number, operation, path) ->
        operation == SimulatedOperation.RENAME && SnapshotNames.isSnapshot(path.getFileName().toString()) ? StorageException.Kind.UNSUPPORTED : null;

    private final SplittableRandom random = new SplittableRandom(7);
    private final SimulatedStorageIo io = new SimulatedStorageIo(1);

    private static SnapshotStore open(final SimulatedStorageIo disk) {
        return new SnapshotStore(context(disk).retain(2).conclude());
    }

    private void takeThree() {
        try (TestState state = new TestState(); SnapshotStore store = open(io)) {
            for (int i = 1; i <= 3; i++) {
                state.change(random, 100, 50);
                take(store, state, 10 * i, false);
            }
        }
    }

    @Test
    void shouldRemoveOldSnapshotsWhoseDirectoriesCannotBeRenamedAndNeverReadHalfOfOne() {
        takeThree();
        io.faults(OVERLAY);
        final List<SimulatedStorageIo> crashed = new ArrayList<>();
        try (SnapshotStore store = open(io)) {
            io.observer((number, operation, path) -> crashed.add(io.afterPowerLoss(number)));
            settle(store);
            assertEquals(0, store.errorCount(), store::lastError);
            assertEquals(List.of(20L, 30L), indexes(store));
        }
        assertTrue(io.list(DIR).stream().allMatch(SnapshotNames::isSnapshot), () -> io.list(DIR).toString());
        for (final SimulatedStorageIo after : crashed) {
            after.faults(OVERLAY);
            try (SnapshotStore store = open(after)) {
                assertEquals(List.of(), store.findings());
                assertEquals(30, restore(store).manifest().index());
                settle(store);
                assertEquals(List.of(20L, 30L), indexes(store));
            }
            after.close();
        }
    }

    @Test
    void shouldPassOverADamagedOneThatCannotBeSetAside() {
        takeThree();
        final String newest = io.list(DIR).get(2);
        StoreFixture.damageBeyondRepair(io, DIR.resolve(newest).resolve(PageFile.FILE_NAME), 5_000, (byte)0x55);
        io.faults(OVERLAY);
        try (SnapshotStore store = open(io)) {
            final RestoreReport report = store.restoreNewest(TestState::newArena);
            assertEquals(20, report.loaded().orElseThrow().manifest().index());
            assertEquals(0, store.errorCount(), store::lastError);
        }
        try (SnapshotStore store = open(io)) {
            assertEquals(20, restore(store).manifest().index());
        }
    }
}
