package io.cairn.snapshot.write;

import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.store.StoreFixture;
import io.cairn.snapshot.store.TestState;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.chain;
import static io.cairn.snapshot.store.StoreFixture.compact;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.damagePages;
import static io.cairn.snapshot.store.StoreFixture.drive;
import static io.cairn.snapshot.store.StoreFixture.restore;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Damage and read errors in a chain that has been cleaned for more than a cycle, so that it ends with an increment and its fallback has parts. */
final class CleaningDamageTest {
    private static final Path BACKUP = Path.of("/backup");
    private static final int KEYS = 1_000;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final SplittableRandom random = new SplittableRandom(1);
    private final TestState state = new TestState();
    private final List<SnapshotFinding> reported = new ArrayList<>();
    private final SnapshotStore store = open(io, DIR);

    CleaningDamageTest() {
        store.damage().reportTo(reported::add, error -> { });
        state.change(random, 3 * KEYS, KEYS);
        take(store, state, 1, true);
        while (store.newestIndex() < 100 && !(chain(store).get(0).isIncremental() && store.listWithParts().size() > store.list().size())) {
            state.change(random, 150, KEYS);
            take(store, state, store.newestIndex() + 1, true);
            settle(store);
        }
        assertTrue(store.newestIndex() < 100 && chain(store).size() >= 3);
    }

    @AfterEach
    void close() {
        store.close();
        state.close();
        assertEquals(0, io.openHandles());
        io.close();
    }

    @Test
    void shouldNotCopyADamagedPageAndWriteTheNextSnapshotFromMemory() {
        final SnapshotManifest oldest = chain(store).get(0);
        final long fallbackIndex = store.releasableIndex();
        final long index = store.newestIndex() + 1;
        damagePages(io, oldest);
        store.upkeep().compact(index);

        assertEquals(SnapshotWriter.State.FAILED, drive(store.begin(state.request(index))));

        assertEquals(List.of(oldest.name()), reported.stream().map(SnapshotFinding::snapshot).toList());
        assertEquals(fallbackIndex, store.newestIndex());
        assertFalse(take(store, state, index, true).isIncremental());
        assertEquals(fallbackIndex, store.releasableIndex());
        assertRestores(io, DIR);
    }

    @Test
    void shouldBlameNothingAndWriteFromMemoryWhenTheChainKeepsFailingToOpen() {
        final Path oldest = DIR.resolve(chain(store).get(0).name());
        final List<String> names = io.list(DIR);
        final long index = store.newestIndex() + 1;
        store.upkeep().compact(index);
        io.faults((number, operation, path) -> operation == SimulatedOperation.OPEN && path.startsWith(oldest) ? StorageException.Kind.IO : null);

        for (int attempt = 0; attempt < 3; attempt++) {
            assertEquals(SnapshotWriter.State.FAILED, drive(store.begin(state.request(index))));
            assertEquals(names, io.list(DIR));
        }

        assertFalse(take(store, state, index, true).isIncremental());
        assertEquals(List.of(), reported);
        io.faults(FaultPlan.NONE);
        assertRestores(io, DIR);
    }

    @Test
    void shouldKeepTheNewestWhenAPartOfTheFallbackIsDamaged() {
        final SnapshotManifest part = store.listWithParts().get(0);
        final SnapshotManifest newest = store.newest().orElseThrow();
        damagePages(io, part);

        assertFalse(store.verify(part).isEmpty());

        assertEquals(newest, store.newest().orElseThrow());
        assertEquals(0, store.releasableIndex(), "there is nothing to fall back to");
        assertRestores(io, DIR);
        compact(store);
        assertEquals(newest.index(), store.releasableIndex());
    }

    @Test
    void shouldReplaceAnyDamagedElementOfABackup() {
        new SnapshotCopy(io, DIR, BACKUP).run(null);
        for (final SnapshotManifest element : chain(store)) {
            for (final String file : List.of("MANIFEST", "pages.idx")) {
                try (SimulatedStorageIo disk = io.afterProcessCrash()) {
                    StoreFixture.damageBeyondRepair(disk, BACKUP.resolve(element.name()).resolve(file), 10, (byte)99);
                    new SnapshotCopy(disk, DIR, BACKUP).retain(2).run(null);
                    assertRestores(disk, BACKUP);
                }
            }
        }
    }

    @Test
    void shouldTakeBackAChainWithPartsWhateverStepLosesPower() {
        final List<String> names = chain(store).stream().map(SnapshotManifest::name).toList();
        try (SimulatedStorageIo disk = io.afterProcessCrash()) {
            disk.list(DIR).stream().filter(name -> !names.contains(name)).forEach(name -> disk.rename(DIR.resolve(name), Path.of("/data", name)));
            names.forEach(name -> disk.rename(DIR.resolve(name), DIR.resolve(name + SnapshotNames.DAMAGED)));
            disk.forceDirectory(DIR);
            disk.observer((number, operation, path) -> {
                try (SimulatedStorageIo after = disk.afterPowerLoss(number)) {
                    takeBack(after);
                }
            });
            assertEquals(names, takeBack(disk));
        }
    }

    private List<String> takeBack(final SimulatedStorageIo disk) {
        try (SnapshotStore other = open(disk, DIR)) {
            assertEquals(List.of(), other.findings());
            final List<String> names = other.damage().takeBack(manifest -> true);
            assertRestores(disk, DIR);
            return names;
        }
    }

    private static SnapshotStore open(final SimulatedStorageIo disk, final Path dir) {
        return new SnapshotStore(context(disk).dir(dir).chainMax(64).smallStateBytes(1024).conclude());
    }

    private void assertRestores(final SimulatedStorageIo disk, final Path dir) {
        try (SnapshotStore other = open(disk, dir); TestState restored = new TestState(restore(other).tables())) {
            assertEquals(state.digest(), restored.digest());
        }
    }
}
