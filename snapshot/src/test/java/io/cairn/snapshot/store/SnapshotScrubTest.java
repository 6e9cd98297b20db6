package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.chain.ChainUsage;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.snapshot.write.Cleaning;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.chain;
import static io.cairn.snapshot.store.StoreFixture.compact;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.restore;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.StoreFixture.verifyAll;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A store replaces damaged files and parity, and gives up an inherited fallback only when it may. */
final class SnapshotScrubTest {
    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<SnapshotFinding> repairs = new ArrayList<>();
    private final List<String> notices = new ArrayList<>();
    private TestState state = new TestState();
    private SnapshotManifest base;

    @AfterEach
    void close() {
        state.close();
        assertEquals(0, io.openHandles());
        io.close();
    }

    /** Writes a fallback at index 1, and a chain of 2 and 3. */
    private void write() {
        try (SnapshotStore store = open(context(io))) {
            state.change(random, 600, 300);
            take(store, state, 1, false);
            state.change(random, 100, 300);
            base = take(store, state, 2, false);
            state.change(random, 2, 300);
            take(store, state, 3, true);
        }
    }

    private SnapshotStore open(final SnapshotContext context) {
        final SnapshotStore store = new SnapshotStore(context.conclude());
        store.damage().reportRepairsTo(repairs::add, notices::add);
        return store;
    }

    private SnapshotStore upgrade() {
        io.files().forEach(file -> StoreFixture.removeParity(io, file));
        return open(context(io).fallback(false).fallbackUntilProtected(true));
    }

    private Path file(final String name) {
        return DIR.resolve(base.name()).resolve(name);
    }

    private void damage(final String name) {
        for (int offset = 0; offset < Math.min(64 << 10, io.sizeOf(file(name))); offset += 50) {
            io.damage(file(name), offset, (byte)~io.byteAt(file(name), offset));
        }
    }

    private void assertRestores(final SimulatedStorageIo disk) {
        try (disk; SnapshotStore store = new SnapshotStore(context(disk).conclude()); TestState restored = new TestState(restore(store).tables())) {
            assertEquals(state.digest(), restored.digest());
        }
    }

    @ParameterizedTest
    @CsvSource({"MANIFEST, 3", "pages.dat, 3", "pages.idx, 3", "PARITY, 3", "pages.dat, 2", "pages.dat, 1", "PARITY, 1"})
    void shouldReplaceADamagedFileAndSurviveAPowerLossAtEveryStep(final String name, final int format) {
        state = format == 1 ? TestState.ofFormatOne() : state.formatVersionMax(format);
        write();
        damage(name);
        final Path link = DIR.resolveSibling("link");
        io.link(file(name), link);
        final byte[] damaged = io.bytesOf(link);
        try (SnapshotStore store = open(context(io))) {
            io.observer((number, operation, path) -> assertRestores(io.afterPowerLoss(number)));
            store.damage().scrub();
            settle(store);
            assertEquals(0, store.errorCount(), store::lastError);
        }
        io.observer(OperationObserver.NONE).powerLoss(1);
        verifyAll(io);
        assertTrue(new SnapshotVerifier(io).hasIntactParity(DIR, base.name()));
        assertEquals("PARITY".equals(name) ? List.of() : List.of(name), repairs.stream().map(SnapshotFinding::file).toList());
        assertEquals(1, notices.size(), notices::toString);
        assertArrayEquals(damaged, io.bytesOf(link), "a published file is never written to");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLetTheCacheReadTheCopyAndFreeTheDamagedFile(final boolean isWindows) {
        write();
        final long digest = state.digest();
        // Its own cache would keep the damaged file open.
        state.close();
        state = new TestState();
        io.countsOpenFiles(true);
        final PageCache cache = new PageCache(1 << 20, TestState.PAGE_SIZE);
        try (SnapshotStore store = open(context(io).storageIo(isWindows ? io.onWindows() : io).preloadBytes(0));
            TestState cached = new TestState(store.restoreNewest((size, count) -> cache.newArena(1 << 16)).loaded().orElseThrow().tables())) {
            final long freeBytes = io.usableSpaceBytes(DIR);
            damage("pages.dat");
            assertEquals(digest, cached.digest());
            settle(store);
            assertEquals(0, store.errorCount(), store::lastError);
            assertEquals(1, repairs.size());
            assertEquals(freeBytes, io.usableSpaceBytes(DIR));
        }
        verifyAll(io);
    }

    @Test
    void shouldReplaceIntactParityThatBelongsToAnotherManifestOfTheSameName() {
        write();
        StoreFixture.removeParity(io, file("pages.dat"));
        try (ParityWriter foreign = new ParityWriter(io, DIR.resolve(base.name()))) {
            foreign.finish(base.name(), ~ManifestText.checksum(base));
        }
        try (SnapshotStore store = open(context(io))) {
            store.damage().scrub();
            settle(store);
        }
        assertEquals(List.of("verified the snapshot " + base.name() + " and wrote its parity"), notices);
        damage("pages.dat");
        assertRestores(io.afterProcessCrash());
    }

    @Test
    void shouldCleanAndSendADamagedFile() {
        write();
        final byte[] intact = io.bytesOf(file("pages.dat"));
        damage("pages.dat");
        try (SnapshotStore store = open(context(io).fallback(false))) {
            store.upkeep().limitScratch(0);
            try (SnapshotLease lease = store.lease(base); StorageFile sent = lease.open(base, base.files().get(0))) {
                assertArrayEquals(intact, FileBytes.readAll(sent, intact.length));
            }
            compact(store);
            assertFalse(store.contains(base));
        }
        assertRestores(io.afterProcessCrash());
    }

    @Test
    void shouldReadOnWithoutSpaceAndReplaceTheFileLater() {
        write();
        damage("pages.dat");
        try (SnapshotStore store = open(context(io))) {
            store.upkeep().limitScratch(0);
            restore(store).tables().arena().close();
            settle(store);
            assertTrue(notices.get(0).endsWith("check the disk and its free space"), notices::toString);
            store.upkeep().limitScratch(Long.MAX_VALUE);
            store.doWork(TimeUnit.SECONDS.toNanos(2));
            settle(store);
            assertEquals(1, repairs.size());
        }
        verifyAll(io);
    }

    @Test
    void shouldKeepAnInheritedFallbackUntilTheChainHasParity() {
        write();
        try (SnapshotStore store = upgrade()) {
            while (!chain(store).stream().allMatch(each -> new SnapshotVerifier(io).hasIntactParity(DIR, each.name()))) {
                store.removeExpendable();
                assertEquals(1, store.releasableIndex());
                assertEquals(1, store.doWork(0));
            }
            settle(store);
            assertEquals(3, store.releasableIndex());
            assertEquals(chain(store), store.listWithParts());
            assertTrue(notices.get(2).startsWith("gave up the fallback snapshot, because the newest is verified and has parity"), notices::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReturnToAnInheritedFallbackWhenTheChainProvesDamaged(final boolean isShortOfSpace) {
        write();
        StoreFixture.damagePages(io, base);
        try (SnapshotStore store = upgrade()) {
            store.upkeep().shortOfSpace(isShortOfSpace);
            while (store.doWork(0) > 0) {
                assertTrue(store.releasableIndex() <= 1);
            }
            assertEquals(List.of(1L), StoreFixture.indexes(store));
            assertFalse(io.exists(DIR.resolve(base.name() + ".damaged").resolve("PARITY")));
        }
    }

    @Test
    void shouldVerifyAChainWithParityBeforeItGivesUpTheFallbackOfAnotherProfile() {
        io.damageRunBytes(256);
        write();
        damage("pages.dat");
        try (SnapshotStore store = open(context(io).fallback(false).fallbackUntilProtected(true))) {
            store.removeExpendable();
            settle(store);
            assertEquals(List.of(1L), StoreFixture.indexes(store));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepTheOnlyChainIfNoLivePageIsLost(final boolean isLive) {
        write();
        final List<SnapshotFinding> dead = new ArrayList<>();
        try (SnapshotStore store = open(context(io).fallback(false))) {
            settle(store);
            final ChainUsage usage = new ChainUsage(context(io).chainSource());
            Cleaning.updateUsage(usage, List.of(store.newest().orElseThrow(), base));
            try (PageIndex index = PageIndex.load(io, DIR.resolve(base.name()), base.layout(), new Findings(base.name()))) {
                final int page = IntStream.range(0, base.pages().pageCount())
                    .filter(id -> index.stored().contains(id) && isLive == (usage.depth(id) == 1)).findFirst().orElseThrow();
                final int offset = PageFile.HEADER_LENGTH + (int)index.lengthBytes(0, index.stored().rank(page));
                StoreFixture.damageBeyondRepair(io, file("pages.dat"), offset, (byte)~io.byteAt(file("pages.dat"), offset));
            }
            store.damage().reportDeadDataTo(dead::add);
            store.damage().scrub();
            settle(store);
            assertEquals(isLive ? 0 : 1, dead.size());
            assertEquals(isLive, store.newest().isEmpty());
            if (!isLive) {
                compact(store);
                verifyAll(io);
            }
        }
    }

    @Test
    void shouldGiveUpAnInheritedFallbackWithoutParityOnlyForLackOfSpace() {
        write();
        try (SnapshotStore store = upgrade()) {
            store.upkeep().limitScratch(0);
            settle(store);
            assertEquals(1, store.releasableIndex());
            store.upkeep().shortOfSpace(true);
            store.removeExpendable();
            assertEquals(chain(store), store.listWithParts());
        }
    }
}
