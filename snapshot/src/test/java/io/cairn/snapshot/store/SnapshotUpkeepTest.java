package io.cairn.snapshot.store;

import io.cairn.fsm.page.PageFormat;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.chain;
import static io.cairn.snapshot.store.StoreFixture.compact;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.restore;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.StoreFixture.verifyAll;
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
        return context(io.damageRunBytes(256)).smallStateBytes(4096).chainMax(16);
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

    /** Leaves a compaction of index 3 whose first step is published, and whose second one is in progress. */
    private void beginCompaction(final SnapshotStore store) {
        append(2000);
        for (int index = 1; index <= 3; index++) {
            overwrite(5);
            take(store, state, index, true);
        }
        store.upkeep().compact(3);
        for (int i = 0; i < 1_000 && (store.mergedCount() == 0 || !store.upkeep().isRewriting()); i++) {
            store.doWork(i);
        }
        assertTrue(store.upkeep().isRewriting() && store.newest().orElseThrow().isIncremental());
    }

    @ParameterizedTest
    @CsvSource({"0, 5", "12, 13"})
    void shouldLetTheChainOfALargeStateGrowAsFarAsIsAllowed(final int allowed, final int lengthMax) {
        try (SnapshotStore store = new SnapshotStore(large().chainMax(4).fallback(false).conclude())) {
            store.upkeep().allowLongChains(allowed);
            append(2_000);
            int longest = 0;
            for (int index = 1; index <= 20; index++) {
                append(500);
                try (SnapshotLease lease = store.lease(take(store, state, index, true))) {
                    longest = Math.max(longest, lease.manifests().size());
                }
            }
            assertTrue(longest > lengthMax / 2 && longest <= lengthMax, "a chain of " + longest);
        }
        assertRestores(DIR);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldNotRewriteALargeStateWhileClosing(final int format) {
        state.formatVersionMax(format);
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
    void shouldContinueACompactionWithTheSnapshotsThatAreWrittenMeanwhile() {
        try (SnapshotStore store = new SnapshotStore(large().fallback(false).conclude())) {
            beginCompaction(store);
            final long copiedBytes = store.upkeep().copiedBytes();
            overwrite(5);
            take(store, state, 4, true);
            assertFalse(store.upkeep().isRewriting());
            assertTrue(store.upkeep().copiedBytes() > copiedBytes, "the snapshot takes the step that it has cancelled");
            settle(store);

            assertTrue(store.upkeep().isCompacted());
            assertTrue(store.listWithParts().stream().allMatch(each -> each.index() >= 3), store.listWithParts()::toString);
            assertEquals(chain(store).stream().map(SnapshotManifest::name).toList(), io.list(DIR));
            assertEquals(4, store.releasableIndex());
            assertEquals(List.of(), new SnapshotVerifier(io).verifyChain(DIR, store.newest().orElseThrow().name(), new HashMap<>()));
        }
        assertRestores(DIR);
        new SnapshotCopy(io, DIR, Path.of("/backup")).run(null);
        assertRestores(Path.of("/backup"));
    }

    @Test
    void shouldReturnToTheOldChainWhenAStepOfACompactionIsDamaged() {
        try (SnapshotStore store = new SnapshotStore(large().conclude())) {
            beginCompaction(store);
            final SnapshotManifest step = store.newest().orElseThrow();
            StoreFixture.damageBeyondRepair(io, DIR.resolve(step.name()).resolve("pages.idx"), 10, (byte)99);
            assertEquals(1, store.verify(step).size());
            assertEquals(step.base().orElseThrow().name(), store.newest().orElseThrow().name());
            assertRestores(DIR);
            compact(store);
            assertEquals(3, store.releasableIndex());
        }
        assertRestores(DIR);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldWriteFormatOneWhileThePagesAreRestrictedToIt(final int format) {
        try (TestState old = TestState.ofFormatOne().formatVersionMax(format);
            SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            old.change(random, 1000, 300);
            take(store, old, 1, true);
            old.change(random, 10, 300);
            take(store, old, 2, true);
            assertEquals(1, store.newest().orElseThrow().formatVersion());
            compact(store);
            assertEquals(List.of(1, 1), store.list().stream().map(SnapshotManifest::formatVersion).toList());
            final SnapshotManifest compacted = store.newest().orElseThrow();
            assertEquals(null, compacted.replaced());
            assertEquals(4096 + compacted.pages().pageCount() * 256L, compacted.files().get(0).lengthBytes());

            PageFormat.upgrade(old.tables().arena());
            old.change(random, 10, 300);
            final SnapshotManifest upgraded = take(store, old, 3, true);
            assertTrue(upgraded.isIncremental());
            assertEquals(format, upgraded.formatVersion());
            verifyAll(io);
            compact(store);
            assertEquals(List.of(format, format), store.listWithParts().stream().map(SnapshotManifest::formatVersion).toList());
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
                assertTrue(chain(store).size() <= 17, chain(store)::toString);
            }
            settle(store);
            final SnapshotManifest newest = store.newest().orElseThrow();
            final long writtenBytes = store.upkeep().writtenBytes();
            assertTrue(writtenBytes <= 3 * newest.liveStoredBytes(), writtenBytes + " for " + newest.liveStoredBytes());
            assertEquals(0, store.errorCount(), store::lastError);
        }
        verifyAll(io);
        assertRestores(DIR);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldCopyNothingUntilTheChainHoldsAsManyDeadBytesAsLiveOnes(final int format) {
        state.formatVersionMax(format);
        try (SnapshotStore store = new SnapshotStore(large().chainMax(64).conclude())) {
            append(4_000);
            final int livePages = take(store, state, 1, true).pages().livePages();
            double wasteRatio = 0;
            for (int index = 2; store.upkeep().copiedBytes() == 0 && chain(store).size() == index - 1; index++) {
                assertTrue(wasteRatio < 1.1, "waste of " + wasteRatio);
                wasteRatio = (double)chain(store).stream().mapToLong(SnapshotManifest::contentBytes).sum() / store.liveStoredBytes() - 1;
                overwrite(livePages / 18);
                take(store, state, index, true);
                settle(store);
            }
            assertTrue(wasteRatio > 0.8, "waste of " + wasteRatio);
            assertEquals(format == 3, store.newest().orElseThrow().isIncremental());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {4_000, 16_000})
    @Tag("full")
    void shouldBoundWritesAndSpaceWhateverTheSizeOfTheState(final int keyCount) {
        try (SnapshotStore store = new SnapshotStore(large().chainMax(1000).conclude())) {
            append(keyCount);
            final long liveBytes = take(store, state, 1, true).liveStoredBytes();
            long changedBytes = 0;
            for (int index = 2; changedBytes < 4 * liveBytes; index++) {
                overwrite(100);
                assertTrue(takeWithoutPause(store, index).isIncremental());
                changedBytes = store.upkeep().writtenBytes() - store.upkeep().copiedBytes() - liveBytes;
                final long allBytes = store.listWithParts().stream().mapToLong(SnapshotManifest::contentBytes).sum();
                assertTrue(allBytes <= 5.5 * store.liveStoredBytes(), allBytes + " for " + store.liveStoredBytes());
            }
            assertTrue(store.releasableIndex() > store.newestIndex() / 2, store.releasableIndex() + " of " + store.newestIndex());
            assertTrue(store.upkeep().copiedBytes() <= changedBytes / 2, store.upkeep().copiedBytes() + " for " + changedBytes);
        }
        assertRestores(DIR);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldRewriteWhenTheFallbackKeepsMuchMoreLogThanTheStateIsLarge(final int format) {
        state.formatVersionMax(format);
        try (SnapshotStore store = new SnapshotStore(large().releasableLogBytes(index -> index * 1000).conclude())) {
            append(2000);
            final long entriesPerState = take(store, state, 1, true).liveStoredBytes() / 1000;
            take(store, state, entriesPerState, true);
            settle(store);
            assertEquals(0, store.releasableIndex());
            take(store, state, 4 * entriesPerState, true);
            settle(store);
            assertEquals(entriesPerState, store.releasableIndex());
        }
    }

    @ParameterizedTest
    @CsvSource({"2", "3"})
    void shouldKeepOnlyLivePagesAfterDeletes(final int format) {
        state.formatVersionMax(format);
        try (SnapshotStore store = new SnapshotStore(large().conclude())) {
            append(4000);
            take(store, state, 1, true);
            for (long key = 0; key < 3600; key++) {
                bytes.putLong(0, key, ByteOrder.BIG_ENDIAN);
                state.tables().table("$a").remove(bytes, 0, 8);
            }
            final long liveBytes = take(store, state, 2, true).liveStoredBytes();
            store.upkeep().compact(2);
            settle(store);
            assertTrue(store.upkeep().isSettled() && store.upkeep().isCompacted());
            assertEquals(2 * liveBytes, store.listWithParts().stream().mapToLong(SnapshotManifest::contentBytes).sum());
            assertEquals(2, store.releasableIndex());
        }
        assertRestores(DIR);
    }
}
