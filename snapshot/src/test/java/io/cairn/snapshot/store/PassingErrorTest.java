package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Only wrong bytes and lasting read errors cost a snapshot its place. */
final class PassingErrorTest {
    private static final String EIO = "Input/output error";

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final SplittableRandom random = new SplittableRandom(1);
    private final TestState state = new TestState();
    private final List<SnapshotFinding> damage = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();
    private SnapshotStore store = open();

    private SnapshotStore open() {
        final SnapshotStore opened = new SnapshotStore(context(io).conclude());
        opened.damage().reportTo(damage::add, errors::add);
        return opened;
    }

    @AfterEach
    void close() {
        store.close();
        state.close();
        assertEquals(0, io.openHandles());
    }

    private SnapshotManifest snapshot(final long index, final boolean isIncremental) {
        state.change(random, isIncremental ? 10 : 300, 500);
        return take(store, state, index, isIncremental);
    }

    private void fail(final SimulatedOperation failing) {
        io.faults((number, operation, path) -> operation == failing ? StorageException.Kind.IO : null);
    }

    private static Path pages(final SnapshotManifest manifest) {
        return DIR.resolve(manifest.name()).resolve("pages.dat");
    }

    private void assertRestores(final SnapshotManifest manifest) {
        final LoadedSnapshot loaded = StoreFixture.restore(store);
        try (TestState restored = new TestState(loaded.tables())) {
            assertEquals(manifest.name(), loaded.manifest().name());
            assertEquals(state.digest(), restored.digest());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"OPEN", "READ"})
    @Tag("full")
    void shouldChangeNothingWhenAnErrorBeginsAtAnyStepOfARestoreOrAVerification(final SimulatedOperation failing) {
        snapshot(1, false);
        snapshot(2, false);
        final SnapshotManifest newest = snapshot(3, true);
        final List<String> names = io.list(DIR);
        int refusals = 0;
        for (int passing = 0; refusals == passing; passing++) {
            final int[] left = {passing};
            io.faults((number, operation, path) -> operation == failing && left[0]-- <= 0 ? StorageException.Kind.IO : null);
            try (SnapshotStore other = open()) {
                assertRestoresIndex(other, 3);
                assertTrue(other.isIntact(other.newest().orElseThrow()));
            } catch (final StorageException passes) {
                refusals++;
            }
            assertEquals(names, io.list(DIR));
        }
        assertTrue(refusals > 10, refusals + " steps");
        io.faults(FaultPlan.NONE);
        assertRestores(newest);
    }

    private static void assertRestoresIndex(final SnapshotStore from, final long index) {
        final LoadedSnapshot loaded = StoreFixture.restore(from);
        loaded.tables().arena().close();
        assertEquals(index, loaded.manifest().index());
    }

    @Test
    void shouldRestoreWhenEveryOtherReadFails() {
        snapshot(1, false);
        final SnapshotManifest newest = snapshot(2, true);
        final int[] reads = {0};
        io.faults((number, operation, path) -> operation == SimulatedOperation.READ && reads[0]++ % 2 == 0 ? StorageException.Kind.IO : null);
        assertEquals(List.of(), store.verify(newest));
        assertRestores(newest);
    }

    @Test
    void shouldSetASnapshotAsideWhenASectorStaysUnreadable() {
        snapshot(1, false);
        final SnapshotManifest newest = snapshot(2, false);
        StoreFixture.removeParity(io, pages(newest));
            io.damageUnreadable(pages(newest), 4096, 1);
        assertEquals("pages.dat", store.verify(newest).get(0).file());
        assertTrue(io.exists(DIR.resolve(newest.name() + SnapshotNames.DAMAGED)));
        assertEquals(1, store.damage().damagedCount());
    }

    /** The disk, except that some calls fail as those of the real system do. */
    private StorageIo failing(final BiPredicate<String, Path> fails, final String systemText) {
        return (StorageIo)Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {StorageIo.class}, (proxy, method, arguments) -> {
            if (arguments != null && arguments[0] instanceof Path path && fails.test(method.getName(), path)) {
                throw new StorageException(StorageException.Kind.IO, path, systemText, new FileSystemException(path.toString(), null, systemText));
            }
            try {
                return method.invoke(io, arguments);
            } catch (final InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        });
    }

    @Test
    void shouldFallBackOnlyWhenAMediaErrorKeepsOneSnapshotFromBeingOpened() {
        snapshot(1, false);
        final Path newest = DIR.resolve(snapshot(2, false).name());
        final BiPredicate<String, Path> opensNewest = (method, path) -> method.equals("open") && path.startsWith(newest);
        for (final StorageIo passing : List.of(failing(opensNewest, "Too many open files"), failing((method, path) -> method.equals("open"), EIO))) {
            assertThrows(StorageException.class, () -> new SnapshotStore(context(io).storageIo(passing).conclude()));
        }
        try (SnapshotStore other = new SnapshotStore(context(io).storageIo(failing(opensNewest, EIO)).conclude())) {
            final RestoreReport report = other.restoreNewest(TestState::newArena);
            report.loaded().orElseThrow().tables().arena().close();
            assertEquals(List.of(newest.getFileName().toString()), report.skipped());
        }
    }

    @Test
    void shouldGoOnWhenLookupsFailDuringARemoval() {
        for (int index = 1; index <= 3; index++) {
            snapshot(index, false);
        }
        final boolean[] isFailing = {false};
        try (SnapshotStore other = new SnapshotStore(context(io).storageIo(failing((method, path) -> isFailing[0], EIO)).conclude())) {
            isFailing[0] = true;
            settle(other);
            assertEquals(1, other.damage().failedRemovalCount());
        }
    }

    @Test
    void shouldNotBlameARemovedSnapshotForAFailedRead() {
        final SnapshotManifest removed = snapshot(1, false);
        snapshot(2, false);
        snapshot(3, false);
        settle(store);
        assertFalse(io.exists(pages(removed)));
        assertFalse(store.damage().isConfirmed(new SnapshotFinding(removed.name(), "pages.dat", 4096, 1, EIO)));
    }

    @Test
    void shouldKeepASnapshotWhenSomebodyHasPutAFileIntoIt() {
        final SnapshotManifest only = snapshot(1, false);
        io.open(DIR.resolve(only.name()).resolve(".DS_Store"), OpenMode.CREATE_NEW).close();
        assertEquals(List.of(), store.verify(only));
    }

    @Test
    void shouldKeepTheNamesOfTheLastChainUntilItIsReplaced() {
        final SnapshotManifest full = snapshot(1, false);
        final SnapshotManifest increment = snapshot(2, true);
        StoreFixture.damagePages(io, full);
        try (SnapshotStore other = open()) {
            assertTrue(other.restoreNewest(TestState::newArena).loaded().isEmpty());
        }
        assertFalse(store.verify(full).isEmpty());
        assertEquals(List.of(), store.list());
        assertEquals(List.of(full.name(), increment.name()), io.list(DIR));

        final SnapshotManifest next = snapshot(3, true);
        assertFalse(next.isIncremental());
        assertEquals(List.of(full.name() + SnapshotNames.DAMAGED, increment.name() + SnapshotNames.DAMAGED, next.name()), io.list(DIR));
    }

    @Test
    void shouldTakeBackOnlyWhatVerifiesAndFits() {
        final SnapshotManifest damaged = snapshot(1, false);
        snapshot(2, true);
        final SnapshotManifest foreign = snapshot(3, false);
        final SnapshotManifest full = snapshot(4, false);
        final SnapshotManifest increment = snapshot(5, true);
        StoreFixture.damagePages(io, damaged);
        store.close();
        io.list(DIR).forEach(name -> io.rename(DIR.resolve(name), DIR.resolve(name + SnapshotNames.DAMAGED)));

        store = open();
        assertEquals(List.of(full.name(), increment.name()), store.damage().takeBack(manifest -> manifest.index() != foreign.index()));
        assertRestores(increment);
        try (SimulatedStorageIo after = io.afterPowerLoss(1)) {
            assertEquals(List.of(full.name(), increment.name()), new SnapshotVerifier(after).names(DIR));
        }
    }

    @Test
    @Tag("full")
    void shouldReportAFailedCompactionAndKeepItsChain() {
        snapshot(1, false);
        final SnapshotManifest newest = snapshot(2, true);
        store.upkeep().compact(2);
        fail(SimulatedOperation.OPEN);
        settle(store);
        assertEquals(1, store.damage().failedMergeCount());
        assertTrue(errors.get(0).contains("could not be compacted"), errors::toString);
        assertEquals(List.of(), damage);
        io.faults(FaultPlan.NONE);
        assertRestores(newest);
    }

    @Test
    void shouldReportDamageThatACompactionFinds() {
        final SnapshotManifest full = snapshot(1, false);
        snapshot(2, true);
        StoreFixture.damagePages(io, full);
        store.upkeep().compact(2);
        settle(store);
        assertEquals(List.of(full.name()), damage.stream().map(SnapshotFinding::snapshot).toList());
        assertEquals(2, store.damage().damagedCount());
    }

    @Test
    void shouldReportAFailedRemovalAndFinishItWhenTheErrorHasPassed() {
        for (int index = 1; index <= 3; index++) {
            snapshot(index, false);
        }
        fail(SimulatedOperation.DELETE);
        settle(store);
        assertEquals(1, store.damage().failedRemovalCount());
        assertTrue(errors.get(0).contains("could not be removed"), errors::toString);
        assertEquals(3, io.list(DIR).size());

        io.faults(FaultPlan.NONE);
        store.doWork(TimeUnit.MINUTES.toNanos(1));
        assertEquals(store.list().stream().map(SnapshotManifest::name).toList(), io.list(DIR));
    }
}
