package io.cairn.snapshot.store;

import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotCatalog;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.chain;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.StoreFixture.verifyAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Random histories of a store against a state in memory and a log that is never lost: snapshots, compactions, restarts, power cuts, the fallback
 * given up and kept again, the upgrade from format 2, and backups. {@code -Dcairn.crash.runs=N} runs N seeds of the long kind.
 */
final class StoreModelTest {
    private static final int KEYS = 500;
    private static final int LOG_BYTES_PER_ENTRY = 300;
    private static final int[] CHANGES = {1, 1, 3, 3, 10, 10, 30, 200};

    private final TestState model = new TestState();
    /** Entry i is at i - 1. */
    private final List<Consumer<TestState>> log = new ArrayList<>();
    private final Map<Long, Long> digests = new HashMap<>();
    private final StringBuilder history = new StringBuilder();
    private SplittableRandom random;
    private SimulatedStorageIo io = new SimulatedStorageIo(1);
    private SimulatedStorageIo backup = new SimulatedStorageIo(2);
    private PageCache cache;
    private SnapshotStore store;
    private TestState state;
    private int chainMax;
    private int format;
    private boolean isFallbackDropped;
    private long fallbackIndex;

    @ParameterizedTest
    @CsvSource({"1, false", "2, true"})
    void shouldKeepItsInvariantsThroughAShortHistory(final long seed, final boolean hasSmallCache) {
        run(seed, hasSmallCache, 40);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("soak")
    void shouldKeepItsInvariantsThroughALongHistory(final long seed) {
        run(seed, seed % 2 == 0, 150);
    }

    static LongStream seeds() {
        final long first = Long.getLong("cairn.crash.first", 100);
        return LongStream.range(first, first + Integer.getInteger("cairn.crash.runs", 8));
    }

    private void run(final long seed, final boolean hasSmallCache, final int steps) {
        random = new SplittableRandom(seed);
        cache = hasSmallCache ? new PageCache(48 * TestState.PAGE_SIZE, TestState.PAGE_SIZE) : null;
        chainMax = new int[] {2, 4, 8, 64}[random.nextInt(4)];
        format = 2;
        final int upgradeStep = random.nextInt(steps / 3);
        try (model) {
            open(0);
            apply(2 * KEYS);
            snapshot();
            for (int step = 0; step < steps; step++) {
                format = step < upgradeStep ? 2 : 3;
                step();
                check();
            }
            checkThatTheFallbackAdvances();
            close();
            backup.close();
        } catch (final RuntimeException | AssertionError failure) {
            throw new AssertionError(failure + "\nseed " + seed + ", chainMax " + chainMax + ", " + io.list(DIR) + ":" + history, failure);
        }
    }

    private void step() {
        final int choice = random.nextInt(20);
        if (choice < 10) {
            apply(CHANGES[random.nextInt(CHANGES.length)]);
            snapshot();
        } else if (choice < 13) {
            work(random.nextBoolean() ? random.nextInt(20) : Integer.MAX_VALUE);
        } else if (choice < 14) {
            history.append(" compact");
            store.upkeep().compact(random.nextInt(4) == 0 ? 0 : store.newestIndex());
            work(random.nextInt(40));
        } else if (choice < 15) {
            isFallbackDropped = !isFallbackDropped && random.nextBoolean();
            history.append(isFallbackDropped ? " drop" : " keep");
            store.upkeep().dropFallback(isFallbackDropped);
        } else if (choice < 16) {
            history.append(" restart");
            restartOn(io.afterProcessCrash(), store.newestIndex());
        } else if (choice < 18) {
            cutPower();
        } else {
            backUp();
        }
    }

    private void apply(final int changes) {
        final long seed = random.nextLong();
        final boolean clears = random.nextInt(60) == 0;
        final Consumer<TestState> entry = target -> {
            if (clears) {
                target.tables().table("$a").clear();
            }
            target.change(new SplittableRandom(seed), clears ? KEYS : changes, KEYS);
        };
        log.add(entry);
        entry.accept(model);
        entry.accept(state);
        digests.put((long)log.size(), model.digest());
    }

    private void snapshot() {
        history.append(" snapshot ").append(log.size());
        if (random.nextBoolean()) {
            store.removeExpendable();
        }
        take(store, state.formatVersionMax(format), log.size(), random.nextInt(30) != 0);
        while (state.tables().arena().reclaim() > 0) {
            continue;
        }
    }

    private void work(final int cycles) {
        history.append(" work");
        for (int i = 0; i < cycles && store.doWork(0) > 0; i++) {
            assertTrue(i < 2_000, "background work never ends");
        }
        if (store.upkeep().isSettled()) {
            assertNothingLeaked(store, io);
            final int count = store.listWithParts().size();
            assertTrue(isFallbackDropped ? count == chain(store).size() : count <= 3 * (chainMax + 1), count + " directories");
        }
    }

    /** The work goes on to its end, and then the disk is replaced by what a power cut at one of its operations would have left. */
    private void cutPower() {
        history.append(" cut(");
        final long cutAt = io.operations() + random.nextInt(60);
        final SimulatedStorageIo[] after = {null};
        final long[] published = {0};
        io.observer((number, operation, path) -> {
            if (number == cutAt) {
                after[0] = io.afterPowerLoss(number);
                published[0] = store.newestIndex();
            }
        });
        if (random.nextBoolean()) {
            store.upkeep().compact(store.newestIndex());
        } else {
            apply(10);
            snapshot();
        }
        work(Integer.MAX_VALUE);
        io.observer(OperationObserver.NONE);
        history.append(" )");
        restartOn(after[0] == null ? io.afterPowerLoss(cutAt) : after[0], after[0] == null ? store.newestIndex() : published[0]);
    }

    private void restartOn(final SimulatedStorageIo disk, final long publishedIndex) {
        close();
        io = disk;
        open(publishedIndex);
    }

    private void open(final long publishedIndex) {
        store = new SnapshotStore(context(io));
        isFallbackDropped = false;
        fallbackIndex = 0;
        final ArenaFactory arenas = (size, count) -> cache == null ? TestState.newArena(size, count) : cache.newArena(1 << 16);
        final RestoreReport report = store.restoreNewest(arenas);
        assertEquals(List.of(), report.findings());
        assertTrue(store.newestIndex() >= publishedIndex, "restored " + store.newestIndex() + " after " + publishedIndex + " was published");
        state = new TestState(report.loaded().map(LoadedSnapshot::tables).orElseGet(() -> {
            final Tables blank = new Tables(arenas.newArena(TestState.PAGE_SIZE, 0));
            blank.create("$a");
            blank.create("$b");
            return blank;
        }));
        log.subList((int)store.newestIndex(), log.size()).forEach(entry -> entry.accept(state));
    }

    private void close() {
        assertEquals(model.digest(), state.digest());
        state.close();
        store.close();
        assertEquals(0, io.openHandles());
        io.close();
    }

    private SnapshotContext context(final SimulatedStorageIo disk) {
        return StoreFixture.context(disk).chainMax(chainMax).smallStateBytes(2048).incrementPercentMax(70).preloadBytes(0)
            .releasableLogBytes(index -> index * LOG_BYTES_PER_ENTRY).conclude();
    }

    /** Every other backup loses its power at some operation. */
    private void backUp() {
        final int retain = new int[] {0, 2, 2, 3}[random.nextInt(4)];
        final long cutAt = random.nextBoolean() ? backup.operations() + random.nextInt(100) : -1;
        final SimulatedStorageIo[] after = {null};
        history.append(" backup ").append(retain);
        final long indexBefore = checkBackup();
        backup.observer((number, operation, path) -> after[0] = number == cutAt ? backup.afterPowerLoss(number) : after[0]);
        new SnapshotCopy(io, DIR, backup, DIR).retain(retain).run(null);
        backup.observer(OperationObserver.NONE);
        assertEquals(store.newestIndex(), checkBackup());
        if (retain > 0) {
            try (SnapshotStore copy = new SnapshotStore(context(backup))) {
                assertNothingLeaked(copy, backup);
            }
        }
        if (after[0] != null) {
            history.append(" interrupted");
            backup.close();
            backup = after[0];
            assertTrue(checkBackup() >= indexBefore);
        }
    }

    /** @return the newest index in the backup. */
    private long checkBackup() {
        try (SnapshotStore copy = new SnapshotStore(context(backup))) {
            assertEquals(List.of(), copy.findings());
            final List<SnapshotManifest> all = copy.list();
            if (!all.isEmpty()) {
                assertRestores(copy, all.get(all.size() - 1));
                assertRestores(copy, all.get(random.nextInt(all.size())));
                final List<SnapshotManifest> directories = copy.listWithParts();
                final String name = directories.get(random.nextInt(directories.size())).name();
                assertEquals(List.of(), new SnapshotVerifier(backup).verify(DIR, name));
            }
            return copy.newestIndex();
        }
    }

    private void check() {
        assertEquals(0, store.errorCount(), store::lastError);
        assertEquals(model.digest(), state.digest());
        try (SimulatedStorageIo disk = io.afterProcessCrash()) {
            final List<SnapshotManifest> newest;
            try (SnapshotStore other = new SnapshotStore(context(disk))) {
                assertEquals(List.of(), other.findings());
                newest = chain(other);
                assertRestores(other, other.newest().orElseThrow());
                assertEquals(store.newest().orElseThrow().name(), other.newest().orElseThrow().name());
                final List<SnapshotManifest> directories = other.listWithParts();
                assertEquals(List.of(), new SnapshotVerifier(disk).verify(DIR, directories.get(random.nextInt(directories.size())).name()));
            }
            assertTrue(newest.size() <= chainMax + 1, newest::toString);
            assertTrue(isFallbackDropped || store.releasableIndex() >= fallbackIndex, "the fallback went back from " + fallbackIndex);
            fallbackIndex = isFallbackDropped ? 0 : store.releasableIndex();
            if (fallbackIndex > 0) {
                newest.forEach(element -> DirectoryTree.delete(disk, DIR.resolve(element.name())));
                try (SnapshotStore other = new SnapshotStore(context(disk))) {
                    assertEquals(fallbackIndex, other.newestIndex(), "without any directory of the newest chain");
                    assertRestores(other, other.newest().orElseThrow());
                }
            }
        }
    }

    private void checkThatTheFallbackAdvances() {
        isFallbackDropped = false;
        store.upkeep().dropFallback(false);
        store.upkeep().compact(0);
        final long index = log.size();
        for (int i = 0; store.releasableIndex() <= index; i++) {
            assertTrue(i < 100, "the fallback stays at " + store.releasableIndex());
            apply(20);
            snapshot();
        }
        work(Integer.MAX_VALUE);
        check();
        verifyAll(io);
    }

    private void assertRestores(final SnapshotStore from, final SnapshotManifest manifest) {
        try (TestState restored = new TestState(from.restore(manifest, TestState::newArena).tables())) {
            assertEquals(digests.get(manifest.index()), restored.digest(), manifest::toString);
        }
    }

    /** Every directory belongs to a snapshot that can be restored. */
    private static void assertNothingLeaked(final SnapshotStore owner, final SimulatedStorageIo disk) {
        final SnapshotCatalog catalog = new SnapshotCatalog();
        owner.listWithParts().forEach(catalog::add);
        final Set<String> needed = new TreeSet<>();
        catalog.all().forEach(top -> catalog.chain(top).forEach(element -> needed.add(element.name())));
        assertEquals(List.copyOf(needed), disk.list(DIR));
    }
}
