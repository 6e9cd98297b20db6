package io.cairn.snapshot.store;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.page.PageVersions;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.TreeVerifier;
import io.cairn.fsm.page.ValueView;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.system.SystemPages;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.TestState.PAGE_SIZE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

class PageCacheTest {
    private static final int PAGES_MAX = 1 << 20;
    private static final int KEYS = 3_000;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final PageCache cache = new PageCache(64 * PAGE_SIZE, PAGE_SIZE);

    @Test
    void shouldEqualAStateInMemoryThroughEvictionCleaningDropsAndRestarts() {
        final SplittableRandom choices = new SplittableRandom(1);
        SnapshotStore store = new SnapshotStore(context(io).conclude());
        TestState state = blank(cache);
        final List<Pin> pins = new ArrayList<>();
        final List<Long> digests = new ArrayList<>();
        try (TestState model = new TestState()) {
            for (int index = 1; index <= 60; index++) {
                model.change(new SplittableRandom(index), 60, KEYS);
                state.change(new SplittableRandom(index), 60, KEYS);
                if (index % 25 == 0) {
                    model.tables().table("$a").clear();
                    state.tables().table("$a").clear();
                }
                if (choices.nextInt(4) == 0) {
                    pins.add(state.freeze());
                    digests.add(model.digest());
                    state.change(new SplittableRandom(-index), 5, KEYS);
                    model.change(new SplittableRandom(-index), 5, KEYS);
                }
                final SnapshotManifest manifest = take(store, state, index, true);
                assertEquals(TreeVerifier.verify(state.tables().arena(), state.tables().newest()).count(), manifest.pages().livePages());
                settle(store);
                while (state.tables().arena().reclaim() > 0) {
                    continue;
                }
                assertEquals(0, cache.dirtyBytes());
                if (index % 20 == 0) {
                    for (int i = 0; i < pins.size(); i++) {
                        assertEquals(digests.get(i), StateDigest.of(state.tables().view(pins.get(i)), 0, true));
                        pins.get(i).release();
                    }
                    pins.clear();
                    digests.clear();
                    state.close();
                    store.close();
                    assertEquals(0, io.openHandles());
                    store = new SnapshotStore(context(io).conclude());
                    state = restore(store);
                }
            }
            assertEquals(model.digest(), state.digest());
        }
        assertTrue(cache.evictionCount() > 1_000, cache.evictionCount() + " evictions");
        state.close();
        assertEquals(0, cache.dirtyBytes());
    }

    @Test
    @Tag("full")
    void shouldKeepLongKeysAndSharedPagesThroughEvictionAndRangeDeletes() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = blank(cache); TestState model = new TestState()) {
            for (int index = 1; index <= 80; index++) {
                changeLargeEntries(model.tables().table("$a"), new SplittableRandom(index));
                changeLargeEntries(state.tables().table("$a"), new SplittableRandom(index));
                final SnapshotManifest manifest = take(store, state, index, true);
                assertEquals(TreeVerifier.verify(state.tables().arena(), state.tables().newest()).count(), manifest.pages().livePages());
                settle(store);
                assertEquals(model.digest(), state.digest());
            }
        }
        assertTrue(cache.evictionCount() > 10_000, cache.evictionCount() + " evictions");
    }

    private static void changeLargeEntries(final BTree tree, final SplittableRandom random) {
        final UnsafeBuffer key = new UnsafeBuffer(new byte[2 * PAGE_SIZE]);
        final UnsafeBuffer value = new UnsafeBuffer(new byte[2 * PAGE_SIZE]);
        for (int i = 0; i < 150; i++) {
            final int number = random.nextInt(KEYS);
            final int keyLength = number % 4 == 0 ? PAGE_SIZE / 4 + number % PAGE_SIZE : Integer.BYTES;
            key.setMemory(0, key.capacity(), (byte)0);
            key.putInt(keyLength - Integer.BYTES, number);
            final int choice = random.nextInt(1_000);
            if (choice < 2) {
                tree.removeRange(key, 0, keyLength, null, 0, 0, random.nextInt(600));
            } else if (choice < 250) {
                tree.remove(key, 0, keyLength);
            } else {
                random.nextBytes(value.byteArray());
                tree.put(key, 0, keyLength, value, 0, choice < 800 ? PAGE_SIZE / 3 + random.nextInt(PAGE_SIZE / 3) : random.nextInt(2 * PAGE_SIZE));
            }
        }
    }

    @Test
    void shouldReadNoPageAtARestoreAndStayWithinItsBound() {
        final long digest = writeOneSnapshot();
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            final LoadedSnapshot loaded = store.restoreNewest((size, count) -> cache.newArena(PAGES_MAX)).loaded().orElseThrow();
            assertEquals(0, loaded.bytesRead());
            assertTrue(loaded.manifest().pages().livePages() > 10 * 64);
            assertTrue(cache.missCount() < 8, "the catalog and the roots, not " + cache.missCount());
            try (TestState state = new TestState(loaded.tables())) {
                assertEquals(digest, state.digest());
                assertTrue(cache.usedBytes() <= cache.capacityBytes() + 8 * PAGE_SIZE, cache.usedBytes() + " bytes");
            }
        }
    }

    @Test
    void shouldWarmInTheBackgroundUntilNoReadMisses() {
        final long digest = writeOneSnapshot();
        cache.capacityBytes(1 << 20);
        try (SnapshotStore store = new SnapshotStore(context(io).preloadBytes(0).conclude()); TestState state = restore(store)) {
            settle(store);
            final long misses = cache.missCount();
            assertEquals(digest, state.digest());
            assertEquals(misses, cache.missCount());
        }
    }

    @Test
    void shouldWarmWithFewReadsAndSurviveTheirFailure() {
        final long digest = writeOneSnapshot();
        cache.capacityBytes(1 << 20);
        for (final boolean isFailing : List.of(false, true)) {
            try (SnapshotStore store = new SnapshotStore(context(io).preloadBytes(0).conclude()); TestState state = restore(store)) {
                final PageMemory memory = state.tables().arena().memory();
                final int[] reads = new int[1];
                io.faults((number, operation, path) ->
                    operation == SimulatedOperation.READ && reads[0]++ % 2 == 0 && isFailing ? StorageException.Kind.IO : null);
                assertTrue(memory.mayMiss());
                settle(store);
                assertFalse(memory.mayMiss());
                assertEquals(isFailing, reads[0] > state.tables().arena().livePages() / 10, reads[0] + " reads");
                final long misses = cache.missCount();
                assertEquals(digest, state.digest());
                assertEquals(misses, cache.missCount());
                io.faults(FaultPlan.NONE);
            }
        }
    }

    @Test
    void shouldLeaveDamageThatItReadsAheadForTheFirstUseToFind() {
        writeOneSnapshot();
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = restore(store)) {
            final Path file = DIR.resolve(store.newest().orElseThrow().name()).resolve("pages.dat");
            final int middle = (int)io.sizeOf(file) / 2;
            StoreFixture.damageBeyondRepair(io, file, middle, (byte)(io.byteAt(file, middle) ^ 4));
            final PageMemory memory = state.tables().arena().memory();
            final long loaded = IntStream.range(0, state.tables().arena().pageCount()).filter(memory::tryLoad).count();
            assertTrue(loaded > 100, loaded + " pages");
            assertFalse(memory.isDamaged());
            assertTrue(cache.usedBytes() <= cache.capacityBytes(), cache.usedBytes() + " bytes");
            assertThrows(DamagedPageException.class, state::digest);
        }
    }

    @Test
    void shouldPauseWarmingWhileASnapshotHasWork() {
        writeOneSnapshot();
        cache.capacityBytes(1 << 20);
        try (SnapshotStore store = new SnapshotStore(context(io).preloadBytes(0).conclude()); TestState state = restore(store)) {
            final SnapshotWriter writer = store.begin(state.request(2).incremental(true));
            final long usedBytes = cache.usedBytes();
            IntStream.range(0, 100).forEach(store::doWork);
            assertEquals(usedBytes, cache.usedBytes());

            StoreFixture.drive(writer);
            settle(store);
            assertTrue(cache.usedBytes() >= store.liveBytes());
        }
    }

    @Test
    void shouldKeepCursorsAndValuesWhileTheirPagesAreEvicted() {
        writeOneSnapshot();
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = restore(store)) {
            final BTreeCursor cursor = state.tables().table("$a").cursor();
            final ValueView view = new ValueView();
            final ValueView unread = new ValueView();
            int checked = 0;
            for (boolean isOn = cursor.seekFirst(); isOn && checked < 5; isOn = cursor.next()) {
                if (cursor.valueLength() > 100) {
                    final UnsafeBuffer expected = new UnsafeBuffer(new byte[cursor.valueLength()]);
                    final UnsafeBuffer actual = new UnsafeBuffer(new byte[cursor.valueLength()]);
                    cursor.copyValue(expected, 0, expected.capacity());
                    cursor.value(view);
                    cursor.value(unread);
                    final DirectBuffer piece = view.piece();
                    state.digest();
                    assertEquals(new UnsafeBuffer(expected, 0, piece.capacity()), piece);
                    assertEquals(piece, unread.piece());
                    cursor.copyValue(actual, 0, actual.capacity());
                    assertEquals(expected, actual);
                    checked++;
                }
            }
            assertEquals(5, checked);
        }
    }

    @Test
    void shouldNameADamagedPageAndFallBackToTheOlderSnapshot() {
        final long olderDigest = writeOneSnapshot();
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            final Path file;
            try (TestState state = restore(store)) {
                state.change(new SplittableRandom(2), 200, KEYS);
                file = DIR.resolve(take(store, state, 2, true).name()).resolve("pages.dat");
                for (int at = 4096 + 100; at < io.sizeOf(file); at += PAGE_SIZE) {
                    StoreFixture.damageBeyondRepair(io, file, at, (byte)(io.byteAt(file, at) ^ 4));
                }
                final String message = assertThrows(DamagedPageException.class, state::digest).getMessage();
                assertTrue(message.matches("page \\d+ in " + file + " is damaged: .*one flipped bit.*"), message);
                assertEquals(1, store.newestIndexWithout(file.getParent().getFileName().toString()));
                assertEquals(1, store.setAsideDamaged(state.tables().arena()).size());
            }
            assertFalse(io.exists(file));
            try (TestState state = restore(store)) {
                assertEquals(olderDigest, state.digest());
            }
        }
    }

    @Test
    void shouldRepeatAReadThatFailsOnce() {
        final long digest = writeOneSnapshot();
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = restore(store)) {
            final int[] reads = new int[1];
            io.faults((number, operation, path) -> operation == SimulatedOperation.READ && reads[0]++ % 3 == 0 ? StorageException.Kind.IO : null);
            assertEquals(digest, state.digest());
            assertTrue(reads[0] > 100);
            io.faults(FaultPlan.NONE);
            assertEquals(List.of(), store.takeDamage(state.tables().arena()));
        }
    }

    @Test
    void shouldKeepThePagesThatAreReadWhileALoadPassesThroughTheCache() {
        cache.capacityBytes(2_048 * PAGE_SIZE);
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = blank(cache)) {
            final BTree tree = state.tables().table("$a");
            final UnsafeBuffer bytes = new UnsafeBuffer(new byte[PAGE_SIZE / 4]);
            long misses = 0;
            for (int number = 1; number <= 15_000; number++) {
                bytes.putInt(0, Integer.reverseBytes(number));
                tree.put(bytes, 0, 4, bytes, 0, bytes.capacity());
                if (number % 1_500 == 0) {
                    take(store, state, number, true);
                }
                // Each of the twenty keys is read once in 200 puts.
                if (number % 10 == 0) {
                    final long before = cache.missCount();
                    bytes.putInt(0, Integer.reverseBytes(number % 200 + 1));
                    tree.get(bytes, 0, 4, bytes, 4, 4);
                    misses += cache.missCount() - before;
                }
            }
            assertTrue(cache.evictionCount() > 4_000, cache.evictionCount() + " evictions");
            assertEquals(0, misses);
        }
    }

    @Test
    void shouldTakeFramesFromIdleArenasOfTheSameCache() {
        cache.capacityBytes(256 * PAGE_SIZE);
        final List<TestState> states = new ArrayList<>();
        final List<Long> digests = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            try (SnapshotStore store = new SnapshotStore(context(io).dir(DIR.resolve("s" + i)).conclude())) {
                states.add(blank(cache));
                states.get(i).change(new SplittableRandom(i), 150, KEYS);
                digests.add(states.get(i).digest());
                take(store, states.get(i), 1, true);
            }
        }
        assertTrue(states.stream().mapToLong(state -> state.tables().arena().livePages()).sum() > 4 * 256);
        for (int i = 0; i < states.size(); i++) {
            assertEquals(digests.get(i), states.get(i).digest());
        }
        assertTrue(cache.usedBytes() <= cache.capacityBytes() + 16 * PAGE_SIZE, cache.usedBytes() + " bytes");
        states.forEach(TestState::close);
        assertEquals(0, cache.usedBytes());
    }

    @Test
    void shouldReturnTheMemoryOfFreedPages() {
        final PageCache roomy = new PageCache(64 << 20, 4096);
        final PageArena arena = roomy.newArena(PAGES_MAX);
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = new TestState(new Tables(arena))) {
            final BTree tree = state.tables().create("$a");
            take(store, state, 1, true);
            final UnsafeBuffer bytes = new UnsafeBuffer(new byte[16_000]);
            for (int i = 0; i < 500; i++) {
                bytes.putInt(0, i);
                tree.put(bytes, 0, 4, bytes, 0, bytes.capacity());
            }
            assertTrue(roomy.usedBytes() > 7 << 20);
            tree.clear();
            for (int second = 0; second < 20; second++) {
                while (arena.reclaim() + store.doWork(TimeUnit.SECONDS.toNanos(second)) > 0) {
                    continue;
                }
            }
            assertTrue(roomy.usedBytes() < 1 << 20, roomy.usedBytes() + " bytes");
        }
    }

    @Test
    void shouldKeepASixteenthOfItsHugePagesReadyForNewPages() {
        final PageCache huge = new PageCache(64 << 20, PAGE_SIZE, (int)SystemPages.CURRENT.hugeSizeBytes(), true);
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = blank(huge)) {
            state.change(new SplittableRandom(1), 3_000, KEYS);
            take(store, state, 1, false);
            work(store, 1, 40);
            final long prepared = huge.usedBytes();
            assertTrue(prepared - (long)state.tables().arena().livePages() * PAGE_SIZE >= prepared / 18, prepared + " bytes");

            state.change(new SplittableRandom(2), 1, KEYS);
            assertEquals(prepared, huge.usedBytes());
        }
        assertEquals(0, huge.usedBytes());
    }

    private static void work(final SnapshotStore store, final int fromSecond, final int toSecond) {
        for (int second = fromSecond; second < toSecond; second++) {
            store.doWork(second * 1_000_000_000L);
        }
    }

    @Test
    void shouldMovePagesTogetherBeforeItReturnsMemory() {
        final PageCache roomy = new PageCache(64 << 20, PAGE_SIZE, 256 * PAGE_SIZE, false);
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = blank(roomy)) {
            final PageArena arena = state.tables().arena();
            for (int index = 1; index <= 2; index++) {
                state.change(new SplittableRandom(index), 16_000 / index / index, 4 * KEYS);
                take(store, state, index, true);
            }
            arena.reclaimAll();
            final long digest = state.digest();
            final long misses = roomy.missCount();
            final long usedBytes = roomy.usedBytes();

            for (int second = 0; second < 40; second++) {
                while (store.doWork(TimeUnit.SECONDS.toNanos(second)) > 0) {
                    continue;
                }
            }

            assertEquals(digest, state.digest());
            final long blocks = IntStream.range(0, arena.pageCount()).mapToLong(arena.memory()::addressIfCached)
                .map(address -> address / (16 * PAGE_SIZE)).distinct().count();
            assertTrue(roomy.usedBytes() < usedBytes * 4 / 5, roomy.usedBytes() + " of " + usedBytes + " bytes");
            assertTrue(blocks * 16 <= arena.livePages() + 256, blocks + " blocks of 16 frames for " + arena.livePages() + " pages");
            assertEquals(misses, roomy.missCount());
        }
    }

    /** The state is large enough for readers to remember the frames of its leaves. */
    @Test
    @Tag("full")
    void shouldFindKeysAfterTheirLeavesHaveMovedAndSurviveAClose() {
        final int keys = 80_000;
        final PageArena arena = new PageCache(64 << 20, PAGE_SIZE).newArena(PAGES_MAX);
        final Tables tables = new Tables(arena);
        final BTree tree = tables.create("$a");
        final PageVersions versions = new PageVersions(arena, 0);
        final OptimisticTree reader = OptimisticTree.of(tree);
        final UnsafeBuffer key = new UnsafeBuffer(new byte[Integer.BYTES]);
        final UnsafeBuffer value = new UnsafeBuffer(new byte[50]);
        for (int round = 1; round <= 3; round++) {
            for (int number = 0; number < keys; number += round) {
                key.putInt(0, number);
                value.putInt(0, number + round);
                tree.put(key, 0, key.capacity(), value, 0, value.capacity() - round);
            }
            versions.publish(round);
            tables.freeze();
            arena.reclaimAll();

            for (int number = 0; number < keys; number++) {
                key.putInt(0, number);
                final int writtenIn = round == 3 && number % 3 == 0 ? 3 : round >= 2 && number % 2 == 0 ? 2 : 1;
                assertEquals(number + writtenIn, new UnsafeBuffer(reader.value(round, reader.find(round, key.byteArray()), 0)).getInt(0));
            }
        }
        assertTrue(arena.livePages() > 1 << 14, arena.livePages() + " pages");

        arena.close();

        assertEquals(OptimisticTree.CONFLICT, reader.find(3, key.byteArray()));
    }

    @Test
    void shouldFreeOldPageVersionsAsSoonAsTheSnapshotHasSyncedThem() {
        final PageCache roomy = new PageCache(64 << 20, PAGE_SIZE);
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = blank(roomy)) {
            state.change(new SplittableRandom(1), 8_000, 2 * KEYS);
            final long digest = state.digest();
            final SnapshotWriter writer = store.begin(state.request(1));
            try (Pin view = state.tables().pinNewest()) {
                state.change(new SplittableRandom(2), 8_000, 2 * KEYS);
                final long retiredBytes = roomy.retiredBytes(state.tables().arena());
                while (writer.bytesWritten() == 0 || writer.bytesWritten() < writer.bytesExpected() * 2 / 3) {
                    writer.doWork(0);
                }
                assertTrue(roomy.retiredBytes(state.tables().arena()) < retiredBytes / 2, "of " + retiredBytes);
                writer.cancel();
                assertEquals(digest, StateDigest.of(state.tables().view(view), 0, true));
                assertTrue(roomy.missCount() > 0);
            }
            state.tables().freeze();
            state.tables().arena().reclaimAll();
            store.doWork(TimeUnit.SECONDS.toNanos(10));
            assertEquals(0, roomy.retiredBytes(state.tables().arena()));
            assertEquals(0, io.openHandles());
        }
    }

    @Test
    void shouldNotMovePagesOfAnUnpublishedSnapshotToTheCompactionOfItsBase() {
        final PageCache roomy = new PageCache(64 << 20, PAGE_SIZE);
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = blank(roomy)) {
            for (int index = 1; index <= 2; index++) {
                state.change(new SplittableRandom(index), 4_000, KEYS);
                take(store, state, index, true);
                state.tables().forgetNewest();
            }
            store.upkeep().compact(2);
            // The cache learns of the step only in the next duty cycle, when the snapshot is under way.
            for (int i = 0; i < 1_000 && store.mergedCount() == 0; i++) {
                store.doWork(0);
            }
            state.change(new SplittableRandom(3), 4_000, KEYS);
            final long digest = state.digest();
            final SnapshotWriter writer = store.begin(state.request(3).incremental(true));
            try (Pin view = state.tables().pinNewest()) {
                state.change(new SplittableRandom(4), 4_000, KEYS);
                while (writer.state() != SnapshotWriter.State.PUBLISHING) {
                    writer.doWork(0);
                }
                settle(store);
                store.doWork(0);
                assertEquals(1, store.mergedCount());
                assertEquals(digest, StateDigest.of(state.tables().view(view), 0, true));
                assertTrue(roomy.missCount() > 0);
                assertEquals(SnapshotWriter.State.PUBLISHED, StoreFixture.drive(writer));
            }
        }
    }

    @Test
    void shouldWriteAStateThatIsLargeForItsMemoryPastTheSystemsCache(@TempDir final Path dir) {
        final SnapshotContext context = context(io).storageIo(new MappedStorageIo()).dir(dir).memory(0, 0).conclude();
        try (SnapshotStore store = new SnapshotStore(context); TestState model = new TestState(); TestState state = blank(cache)) {
            for (int index = 1; index <= 2; index++) {
                model.change(new SplittableRandom(index), 3_000, KEYS);
                state.change(new SplittableRandom(index), 3_000, KEYS);
                assertEquals(List.of(), store.verify(take(store, state, index, true)));
            }
            assertEquals(model.digest(), state.digest());
            assertTrue(cache.missCount() > 0);
        }
    }

    @Test
    @Tag("full")
    void shouldGiveEveryThreadItsVersionWhileFramesAreReused(@TempDir final Path dir) throws Exception {
        record Version(Pin pin, long digest) {
        }
        final AtomicReference<Version> newest = new AtomicReference<>();
        final AtomicBoolean isOver = new AtomicBoolean();
        final ExecutorService threads = Executors.newFixedThreadPool(3);
        try (SnapshotStore store = new SnapshotStore(context(io).storageIo(new MappedStorageIo()).dir(dir).conclude());
            TestState model = new TestState(); TestState state = blank(cache)) {
            newest.set(new Version(state.freeze(), model.digest()));
            final List<Future<?>> readers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                readers.add(threads.submit(() -> {
                    while (!isOver.get()) {
                        final Version mine;
                        synchronized (newest) {
                            mine = new Version(newest.get().pin().again(), newest.get().digest());
                        }
                        try (Pin pin = mine.pin()) {
                            assertEquals(mine.digest(), StateDigest.of(state.tables().view(pin), 0, true));
                        }
                    }
                }));
            }
            for (int index = 1; index <= 80; index++) {
                model.change(new SplittableRandom(index), 150, KEYS);
                state.tables().arena().memory().beginBatch();
                state.change(new SplittableRandom(index), 150, KEYS);
                state.tables().arena().memory().endBatch();
                synchronized (newest) {
                    newest.getAndSet(new Version(state.freeze(), model.digest())).pin().release();
                }
                take(store, state, index, true);
                settle(store);
            }
            isOver.set(true);
            for (final Future<?> reader : readers) {
                reader.get(60, TimeUnit.SECONDS);
            }
            newest.get().pin().release();
        } finally {
            isOver.set(true);
            threads.shutdown();
        }
    }

    @Test
    @Tag("full")
    void shouldGiveReadersIntactPagesWhileTheyAreMoved(@TempDir final Path dir) throws Exception {
        final PageCache roomy = new PageCache(64 << 20, PAGE_SIZE, 256 * PAGE_SIZE, false);
        final ExecutorService threads = Executors.newFixedThreadPool(2);
        try (SnapshotStore store = new SnapshotStore(context(io).storageIo(new MappedStorageIo()).dir(dir).conclude());
            TestState model = new TestState(); TestState state = blank(roomy)) {
            long second = 0;
            for (int index = 1; index <= 20; index++) {
                model.change(new SplittableRandom(index), 4_000, KEYS);
                state.change(new SplittableRandom(index), 4_000, KEYS);
                take(store, state, index, true);
                state.tables().arena().reclaimAll();
                final long digest = model.digest();
                final Callable<Long> reader = () -> {
                    try (Pin pin = state.tables().pinNewest()) {
                        return IntStream.range(0, 5).filter(i -> StateDigest.of(state.tables().view(pin), 0, true) != digest).count();
                    }
                };
                final List<Future<Long>> readers = List.of(threads.submit(reader), threads.submit(reader));
                while (!readers.stream().allMatch(Future::isDone)) {
                    store.doWork(TimeUnit.SECONDS.toNanos(second++));
                }
                for (final Future<Long> wrongDigests : readers) {
                    assertEquals(0, wrongDigests.get());
                }
            }
        } finally {
            threads.shutdown();
        }
    }

    private long writeOneSnapshot() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = new TestState()) {
            state.change(new SplittableRandom(1), 4_000, KEYS);
            take(store, state, 1, true);
            return state.digest();
        }
    }

    private TestState restore(final SnapshotStore store) {
        return new TestState(store.restoreNewest((size, count) -> cache.newArena(PAGES_MAX)).loaded().orElseThrow().tables());
    }

    private static TestState blank(final PageCache cache) {
        final Tables tables = new Tables(cache.newArena(PAGES_MAX));
        tables.create("$a");
        tables.create("$b");
        return new TestState(tables);
    }
}
