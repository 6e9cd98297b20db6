package io.cairn.snapshot;

import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.snapshot.StoreFixture.DIR;
import static io.cairn.snapshot.StoreFixture.context;
import static io.cairn.snapshot.StoreFixture.indexes;
import static io.cairn.snapshot.StoreFixture.restore;
import static io.cairn.snapshot.StoreFixture.settle;
import static io.cairn.snapshot.StoreFixture.take;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The fallback of a state beyond its cache, which keeps the log instead of its increments. */
final class LogFallbackTest {
    private static final int KEYS = 4_000;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final SplittableRandom random = new SplittableRandom(2);
    private final TestState state = new TestState();
    private final UnsafeBuffer bytes = new UnsafeBuffer(ByteBuffer.allocateDirect(32));
    private final SnapshotContext context = context(io).smallStateBytes(4096).chainMax(64).memory(Long.MAX_VALUE, 4096);
    private SnapshotStore store;
    private long logStart = 1;
    private long index = 1;

    @AfterEach
    void close() {
        store.close();
        state.close();
        io.close();
    }

    @Test
    void shouldRewriteHalfAsOftenWithinSixTimesTheState() {
        open();
        final long liveBytes = store.liveBytes();
        long incrementBytes = 0;
        while (store.mergedCount() < 3 && index < 200) {
            incrementBytes += pageBytes(increment());
            assertTrue(store.list().stream().mapToLong(LogFallbackTest::pageBytes).sum() <= 6.25 * liveBytes);
            assertTrue(store.releasableIndex() >= logStart || store.mergedCount() == 0, "the log must reach back to the fallback");
            logStart = Math.max(logStart, store.releasableIndex());
        }

        assertEquals(3, store.mergedCount());
        assertTrue(store.upkeep().writtenBytes() - liveBytes <= 1.5 * incrementBytes);
        assertRestores(store);
    }

    @Test
    void shouldMergeBeforeTheChainReachesItsLimit() {
        context.chainMax(16);
        open();
        merge();

        assertEquals(16, index);
    }

    @Test
    void shouldFallBackToTheFullSnapshotWhenTheMergedOneIsDamaged() {
        open();
        final SnapshotManifest merged = merge();
        settle(store);
        assertEquals(List.of(1L, index), indexes(store));
        assertEquals(1, store.releasableIndex());

        damage(merged);

        assertEquals(List.of(1L), indexes(store));
        assertTrue(store.isWhole(store.newest().orElseThrow()));
    }

    @Test
    void shouldKeepTheIncrementsWhenTheMergedSnapshotIsDamagedBeforeTheyAreRemoved() {
        open();
        damage(merge());
        store.removeExpendable();

        assertEquals(index, store.newestIndex());
        assertRestores(store);
    }

    @Test
    void shouldKeepIncrementsWhileTheyAreLeased() {
        open();
        try (SnapshotLease lease = store.lease(increment())) {
            merge();
            settle(store);
            assertTrue(store.isWhole(lease.top()));
        }
        settle(store);

        assertEquals(List.of(1L, index), indexes(store));
    }

    @ParameterizedTest
    @ValueSource(strings = {"short log", "large log", "large cache", "more retained"})
    void shouldKeepTheWholeChainAsTheFallback(final String reason) {
        switch (reason) {
            case "short log" -> logStart = 3;
            case "large log" -> context.releasableLogBytes(covered -> covered * 20_000);
            case "large cache" -> context.memory(Long.MAX_VALUE, 1 << 30);
            default -> context.retain(3);
        }
        open();
        merge();
        settle(store);

        assertTrue(index < 16, "the merge was postponed until " + index);
        assertEquals(index, store.releasableIndex());
        assertEquals(index + 1, store.list().size());
    }

    @Test
    void shouldHaveAFallbackAfterAPowerLossAtEachStepOfTheRemoval() {
        context.chainMax(16);
        open();
        final SnapshotManifest merged = merge();
        final List<SimulatedStorageIo> disks = new ArrayList<>();
        io.observer((number, operation, path) -> disks.add(io.afterPowerLoss(number)));
        settle(store);

        assertTrue(disks.size() > index);
        for (final SimulatedStorageIo disk : disks) {
            try (disk; SnapshotStore reopened = new SnapshotStore(context(disk).conclude())) {
                assertRestores(reopened);
                assertTrue(reopened.releasableIndex() >= 1);
                assertEquals(reopened.releasableIndex(), reopened.newestIndexWithout(merged.name()));
            }
        }
    }

    private void open() {
        store = new SnapshotStore(context.conclude());
        store.upkeep().logStart(() -> logStart);
        for (int key = 0; key < KEYS; key++) {
            put(key);
        }
        take(store, state, index, true);
    }

    private void put(final long key) {
        bytes.putLong(0, key, ByteOrder.BIG_ENDIAN);
        bytes.putLong(8, random.nextLong());
        state.tables().table("$a").put(bytes, 0, 8, bytes, 0, 32);
    }

    /** About a tenth of the state. A merge gets time only beside it. */
    private SnapshotManifest increment() {
        random.longs(60, 0, KEYS).forEach(this::put);
        final SnapshotWriter writer = store.begin(state.request(++index).incremental(true));
        for (int i = 0; i < 100_000 && !writer.isDone(); i++) {
            writer.doWork(i);
            store.doWork(i);
        }
        final SnapshotManifest manifest = writer.manifest().orElseThrow();
        assertTrue(manifest.isIncremental());
        store.removeExpendable();
        return manifest;
    }

    /** Writes increments until they are merged, and stops before anything is removed. */
    private SnapshotManifest merge() {
        while (!store.upkeep().isMerging() && index < 100) {
            increment();
        }
        for (int i = 0; i < 100_000 && store.upkeep().isMerging(); i++) {
            store.doWork(i);
        }
        final SnapshotManifest merged = store.newest().orElseThrow();
        assertFalse(merged.isIncremental());
        return merged;
    }

    private void damage(final SnapshotManifest manifest) {
        io.damage(DIR.resolve(manifest.name()).resolve("pages.idx"), 10, (byte)99);
        assertEquals(1, store.verify(manifest).size());
    }

    private void assertRestores(final SnapshotStore from) {
        try (TestState restored = new TestState(restore(from).tables())) {
            assertEquals(state.digest(), restored.digest());
        }
    }

    private static long pageBytes(final SnapshotManifest manifest) {
        return (long)manifest.pages().storedPages() * TestState.PAGE_SIZE;
    }
}
