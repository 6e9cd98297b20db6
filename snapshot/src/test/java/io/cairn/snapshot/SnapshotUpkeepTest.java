package io.cairn.snapshot;

import io.cairn.fsm.page.PageFormat;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.snapshot.StoreFixture.DIR;
import static io.cairn.snapshot.StoreFixture.context;
import static io.cairn.snapshot.StoreFixture.restore;
import static io.cairn.snapshot.StoreFixture.settle;
import static io.cairn.snapshot.StoreFixture.take;
import static io.cairn.snapshot.StoreFixture.verifyAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

class SnapshotUpkeepTest {
    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final SplittableRandom random = new SplittableRandom(2);
    private final TestState state = new TestState();
    private final UnsafeBuffer bytes = new UnsafeBuffer(ByteBuffer.allocateDirect(32));
    private long keys;

    @AfterEach
    void close() {
        state.close();
        io.close();
    }

    /** Treats every state as a large one. */
    private SnapshotContext large() {
        return context(io).smallStateBytes(4096).chainMax(16);
    }

    private void put(final long key) {
        bytes.putLong(0, key, ByteOrder.BIG_ENDIAN);
        bytes.putLong(8, random.nextLong());
        state.tables().table("$a").put(bytes, 0, 8, bytes, 0, 32);
    }

    private void append(final int count) {
        for (int i = 0; i < count; i++) {
            put(keys++);
        }
    }

    private void overwrite(final int count) {
        for (int i = 0; i < count; i++) {
            put(random.nextLong(keys));
        }
    }

    /** As the engine does when one snapshot follows the other: the store gets no time of its own. */
    private SnapshotManifest takeWithoutPause(final SnapshotStore store, final long index) {
        store.removeExpendable();
        final SnapshotWriter writer = store.begin(state.request(index).incremental(true));
        for (int i = 0; i < 100_000 && !writer.isDone(); i++) {
            writer.doWork(i);
            store.doWork(i);
        }
        return writer.manifest().orElseThrow();
    }

    private void assertRestores(final Path dir) {
        try (SnapshotStore store = new SnapshotStore(context(io).dir(dir).verifyStructure(true).conclude());
            TestState restored = new TestState(restore(store).tables())) {
            assertEquals(state.digest(), restored.digest());
        }
    }

    /** Leaves a merged snapshot of index 3, and an increment of index 4 that was built on the chain meanwhile. */
    private SnapshotManifest mergeBesideAnIncrement(final SnapshotStore store) {
        append(2000);
        for (int index = 1; index <= 3; index++) {
            overwrite(5);
            take(store, state, index, true);
        }
        store.removeExpendable();
        assertTrue(store.upkeep().isRewriting());
        overwrite(5);
        final SnapshotManifest top = take(store, state, 4, true);
        settle(store);
        return top;
    }

    @Test
    void shouldNotRewriteALargeStateWhileClosing() {
        try (SnapshotStore store = new SnapshotStore(large().incrementPercentMax(10).conclude())) {
            append(20_000);
            take(store, state, 1, true);
            overwrite(1_000);
            assertTrue(take(store, state, 2, true).base().isEmpty());

            overwrite(1_000);
            store.upkeep().onClosing();

            assertTrue(take(store, state, 3, true).base().isPresent());
        }
        assertRestores(DIR);
    }

    @Test
    void shouldContinueAMergedSnapshotWithAnIncrementThatWasWrittenMeanwhile() {
        try (SnapshotStore store = new SnapshotStore(context(io).fallback(false).conclude())) {
            final SnapshotManifest top = mergeBesideAnIncrement(store);
            assertEquals(List.of(3L, 4L), store.list().stream().map(SnapshotManifest::index).toList());
            assertFalse(io.exists(DIR.resolve(top.base().orElseThrow().name())));
            assertEquals(4, store.releasableIndex());
            assertEquals(List.of(), new SnapshotVerifier(io).verifyChain(DIR, top.name(), new HashMap<>()));
        }
        assertRestores(DIR);
        new SnapshotCopy(io, DIR, Path.of("/backup")).run(null);
        assertRestores(Path.of("/backup"));
    }

    @Test
    void shouldReturnToTheOldChainWhenTheMergedSnapshotIsDamaged() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            mergeBesideAnIncrement(store);
            assertEquals(3, store.releasableIndex());
            final SnapshotManifest merged = store.list().get(3);
            io.damage(DIR.resolve(merged.name()).resolve("pages.idx"), 10, (byte)99);
            assertEquals(1, store.verify(merged).size());
            assertEquals(4, store.newestIndex());
        }
        assertRestores(DIR);
    }

    @Test
    void shouldWriteFormatOneWhileThePagesAreRestrictedToIt() {
        try (TestState old = TestState.ofFormatOne(); SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            old.change(random, 1000, 300);
            take(store, old, 1, true);
            old.change(random, 10, 300);
            take(store, old, 2, true);
            settle(store);
            assertEquals(1, store.mergedCount());
            assertEquals(List.of(1, 1, 1), store.list().stream().map(SnapshotManifest::formatVersion).toList());
            final SnapshotManifest merged = store.newest().orElseThrow();
            assertEquals(null, merged.replaced());
            assertEquals(4096 + merged.pages().pageCount() * 256L, merged.files().get(0).lengthBytes());

            PageFormat.upgrade(old.tables().arena());
            old.change(random, 10, 300);
            final SnapshotManifest upgraded = take(store, old, 3, true);
            assertTrue(upgraded.isIncremental());
            assertEquals(2, upgraded.formatVersion());
            settle(store);
            verifyAll(io);
            try (TestState restored = new TestState(restore(store).tables())) {
                assertEquals(old.digest(), restored.digest());
            }
        }
    }

    @Test
    void shouldCopyLittleWhenALoadLeavesManyIncrementsWithoutDeadPages() {
        try (SnapshotStore store = new SnapshotStore(large().conclude())) {
            for (int index = 1; index <= 60; index++) {
                append(300);
                assertEquals(index > 1, takeWithoutPause(store, index).isIncremental());
            }
            settle(store);
            final SnapshotManifest newest = store.newest().orElseThrow();
            assertTrue(store.upkeep().writtenBytes() <= 4 * newest.liveBytes(), store.upkeep().writtenBytes() + " for " + newest.liveBytes());
            try (SnapshotLease lease = store.lease(newest)) {
                assertTrue(lease.manifests().size() <= 8, lease.manifests()::toString);
            }
            assertEquals(0, store.errorCount(), store::lastError);
        }
        verifyAll(io);
        assertRestores(DIR);
    }

    @Test
    void shouldNotMergeIncrementsShortlyBeforeTheWholeStateIsRewritten() {
        try (SnapshotStore store = new SnapshotStore(large().conclude())) {
            append(4_000);
            final int livePages = take(store, state, 1, true).pages().livePages();
            int increments = 0;
            while (store.mergedCount() == 0 && increments < 16) {
                overwrite(livePages / 18);
                take(store, state, 2 + increments++, true);
                settle(store);
            }
            assertTrue(increments > 8 && increments <= 12, increments + " increments");
            assertFalse(store.newest().orElseThrow().isIncremental());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {4_000, 16_000})
    void shouldBoundWritesAndSpaceWhateverTheSizeOfTheState(final int keyCount) {
        try (SnapshotStore store = new SnapshotStore(large().chainMax(1000).conclude())) {
            append(keyCount);
            final long liveBytes = take(store, state, 1, true).liveBytes();
            long incrementBytes = 0;
            for (int index = 2; incrementBytes < 4 * liveBytes; index++) {
                overwrite(100);
                final SnapshotManifest manifest = takeWithoutPause(store, index);
                assertTrue(manifest.isIncremental());
                incrementBytes += manifest.pages().storedPages() * 256L;
                assertTrue(store.list().stream().mapToLong(each -> each.pages().storedPages() * 256L).sum() <= 6.5 * liveBytes);
            }
            assertTrue(store.mergedCount() >= 2);
            assertTrue(store.upkeep().writtenBytes() - liveBytes <= 2 * incrementBytes);
        }
        assertRestores(DIR);
    }

    @Test
    void shouldRewriteWhenTheFallbackKeepsAsMuchLogAsTheStateIsLarge() {
        try (SnapshotStore store = new SnapshotStore(large().releasableLogBytes(index -> index * 1000).conclude())) {
            append(2000);
            final long liveBytes = take(store, state, 1, true).liveBytes();
            take(store, state, liveBytes / 2000, true);
            settle(store);
            assertEquals(0, store.releasableIndex());
            take(store, state, liveBytes / 500, true);
            settle(store);
            assertEquals(liveBytes / 500, store.releasableIndex());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepOnlyLivePagesAfterDeletes(final boolean isRequested) {
        try (SnapshotStore store = new SnapshotStore(large().conclude())) {
            append(4000);
            take(store, state, 1, true);
            for (long key = 0; key < 3600; key++) {
                bytes.putLong(0, key, ByteOrder.BIG_ENDIAN);
                state.tables().table("$a").remove(bytes, 0, 8);
            }
            final long liveBytes = take(store, state, 2, true).liveBytes();
            store.upkeep().idle(!isRequested);
            store.upkeep().compact(isRequested ? 2 : 0);
            settle(store);
            assertTrue(store.upkeep().isSettled() && store.upkeep().isCompacted());
            assertEquals(List.of(4096 + liveBytes, 4096 + liveBytes), store.list().stream().map(each -> each.files().get(0).lengthBytes()).toList());
            assertEquals(2, store.releasableIndex());
        }
        assertRestores(DIR);
    }
}
