package io.cairn.snapshot.store;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.memory.SpillSpace;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.drive;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.TestState.PAGE_SIZE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Batches that change many times the pages that fit the memory, beside a model without a cache. */
@Timeout(120)
final class PageSpillTest implements SpillSpace {
    private static final int CACHE_PAGES = 64;
    private static final int KEYS = 2_000;
    private static final Executor THREADS = task -> new Thread(task).start();

    private final PageCache cache = new PageCache(CACHE_PAGES * PAGE_SIZE, PAGE_SIZE);
    private final PageArena arena = cache.newArena(1 << 16);
    private final SimulatedStorageIo volume = new SimulatedStorageIo(1).countsOpenFiles(true);
    private final SnapshotStore store = new SnapshotStore(context(volume).conclude());
    private final TestState state = new TestState(new Tables(arena));
    private final TestState model = new TestState();
    private final SimulatedStorageIo disk = new SimulatedStorageIo(2).countsOpenFiles(true);
    private StorageIo io = disk;
    private Path path = Path.of("/spill");
    private StorageFile file;
    private long memoryBytes;
    private long diskBytes = Long.MAX_VALUE;
    private long seed;

    @Override
    public long memoryBytes() {
        return memoryBytes;
    }

    @Override
    public long diskBytes() {
        return diskBytes;
    }

    @Override
    public StorageFile createFile() {
        file = io.open(path, OpenMode.CREATE_NEW);
        io.delete(path);
        return file;
    }

    @BeforeEach
    void open() {
        cache.spillTo(this);
        state.tables().create("$a");
        state.tables().create("$b");
    }

    @AfterEach
    void close() {
        state.close();
        model.close();
        store.close();
        assertEquals(0, disk.openHandles());
        assertEquals(0, cache.spilledBytes());
        assertEquals(0, cache.unevictableBytes());
    }

    @Test
    void shouldStayWithinTheMemoryAndCloseTheFileAfterASnapshot() {
        apply(KEYS);
        assertTrue(cache.dirtyBytes() > 5 * cache.capacityBytes());
        take(store, state, 1, true);

        assertTrue(cache.usedBytes() < 2 * cache.capacityBytes(), cache.usedBytes() + " bytes");
        assertEquals(0, disk.openHandles());
        assertEquals(model.digest(), state.digest());
    }

    @Test
    void shouldKeepViewsAndSnapshotsIntactWhileTheirPagesAreSpilled() {
        for (int index = 1; index <= 8; index++) {
            apply(KEYS / 2);
            final long pinnedDigest = model.digest();
            try (Pin pin = state.freeze()) {
                apply(KEYS / 4);
                final long savedDigest = model.digest();
                final SnapshotWriter writer = store.begin(state.request(index).incremental(true));
                if (index % 3 == 0) {
                    model.removeAll();
                    state.removeAll();
                }
                for (int slice = 0; slice < 4 * index; slice++) {
                    writer.doWork(0);
                    apply(20);
                }
                assertEquals(SnapshotWriter.State.PUBLISHED, drive(writer));
                assertTrue(cache.spilledBytes() > 0);
                assertEquals(pinnedDigest, digest(pin));
                assertRestores(savedDigest, writer.manifest().orElseThrow());
            }
            assertEquals(model.digest(), state.digest());
        }
    }

    @Test
    @Tag("full")
    void shouldServeAReaderThatBringsPagesBackWhileTheWriterSpillsThem(@TempDir final Path dir) {
        io = new MappedStorageIo();
        path = dir.resolve("spill");
        apply(KEYS);
        final long expected = model.digest();
        try (Pin pin = state.freeze()) {
            final CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
                for (int i = 0; i < 200; i++) {
                    assertEquals(expected, digest(pin));
                }
            });
            while (!reader.isDone()) {
                apply(10);
            }
            reader.join();
        }
        assertEquals(model.digest(), state.digest());
    }

    @Test
    @Tag("full")
    void shouldServeAReaderAndTheWriterWhileAnotherThreadShrinksTheFile(@TempDir final Path dir) {
        io = new MappedStorageIo();
        path = dir.resolve("spill");
        apply(KEYS);
        final long expected = model.digest();
        try (Pin pin = state.freeze()) {
            final CompletableFuture<Void> reader =
                CompletableFuture.runAsync(() -> IntStream.range(0, 20).forEach(i -> assertEquals(expected, digest(pin))), THREADS);
            final CompletableFuture<Void> shrinker = CompletableFuture.runAsync(() -> {
                while (!reader.isDone()) {
                    ((CachedPages)arena.memory()).shrinkSpillFile();
                    Thread.yield();
                }
            }, THREADS);
            while (!reader.isDone()) {
                apply(10);
            }
            CompletableFuture.allOf(reader, shrinker).join();
        }
        assertEquals(model.digest(), state.digest());
    }

    @Test
    void shouldWriteNothingWhileTheMemorySufficesOrTheSnapshotNeedsTheDisk() {
        memoryBytes = 1L << 30;
        apply(KEYS);
        memoryBytes = 0;
        diskBytes = 0;
        apply(KEYS);

        assertNull(file);
    }

    @Test
    void shouldReuseTheSlotsOfReturnedPagesWhenTheFileMayNotGrow() {
        apply(KEYS);
        final long fileBytes = file.size();
        diskBytes = 0;
        bringBack(cache.spilledBytes() / 2);
        apply(0);

        assertTrue(cache.unevictableBytes() - cache.spilledBytes() < 2 * cache.capacityBytes());
        assertEquals(fileBytes, file.size());
        assertEquals(model.digest(), state.digest());
    }

    @Test
    void shouldMakeAReaderWaitForTheWriterOnceASpillIsDue() throws InterruptedException {
        apply(KEYS / 2);
        final UnsafeBuffer value = new UnsafeBuffer(new byte[5 << 20]);
        state.tables().create("large").put(value, 0, 1, value, 0, value.capacity());
        bringBack(PAGE_SIZE);
        final Thread reader = new Thread(arena.memory()::awaitFrames);
        reader.start();
        while (reader.getState() != Thread.State.TIMED_WAITING) {
            assertTrue(reader.isAlive(), "the reader did not wait");
            reader.join(1);
        }
        memoryBytes = 1L << 30;
        apply(0);
        reader.join();
    }

    @Test
    void shouldKeepPagesInMemoryIfTheyCannotBeWritten() {
        disk.capacityBytes(100 * PAGE_SIZE);
        apply(KEYS);

        assertTrue(cache.spilledBytes() > 0 && cache.spilledBytes() <= 100 * PAGE_SIZE, cache.spilledBytes() + " bytes");
        assertEquals(model.digest(), state.digest());
    }

    @Test
    void shouldKeepPagesInMemoryIfTheirFsyncFails() {
        disk.faults((number, operation, faultyPath) -> operation == SimulatedOperation.FORCE ? StorageException.Kind.IO : null);
        apply(KEYS);

        assertNotNull(file, "no spill was tried");
        assertEquals(0, cache.spilledBytes());
        assertEquals(model.digest(), state.digest());
    }

    @Test
    void shouldReportADamagedPageInsteadOfServingIt() {
        apply(KEYS);
        for (long position = PAGE_SIZE - 1; position < file.size(); position += PAGE_SIZE) {
            file.write(position, new UnsafeBuffer(new byte[] {42}), 0, 1);
        }

        assertThrows(DamagedPageException.class, state::digest);
        assertTrue(arena.memory().isDamaged());
        assertEquals(1, store.takeDamage(arena).size());
    }

    @Test
    void shouldGiveItsSpaceToASnapshotWhileAViewAndTheWriterUseThePages() {
        spillBesideTheSnapshots();
        final long savedDigest = model.digest();
        try (Pin pin = state.freeze()) {
            final SnapshotWriter writer = store.begin(state.request(1));
            for (int slice = 0; !writer.isDone(); slice++) {
                writer.doWork(slice);
                apply(1);
                assertEquals(savedDigest, digest(pin));
            }
            assertEquals(SnapshotWriter.State.PUBLISHED, writer.state(), () -> String.valueOf(writer.failure()));
            assertRestores(savedDigest, writer.manifest().orElseThrow());
        }
        assertEquals(model.digest(), state.digest());
    }

    @Test
    void shouldKeepAndCountThePagesOfASnapshotThatEndsAfterItHasTakenTheirSpace() {
        spillBesideTheSnapshots();
        final long dirtyBytes = cache.dirtyBytes();
        final long fileBytes = file.size();
        final SnapshotWriter writer = store.begin(state.request(1));
        while (file.size() > fileBytes / 2) {
            assertTrue(writer.doWork(0) > 0, () -> String.valueOf(writer.failure()));
        }
        writer.cancel();

        assertEquals(model.digest(), state.digest());
        assertTrue(cache.unpublishedBytes(arena) > 0);
        assertEquals(dirtyBytes, cache.dirtyBytes() + cache.unpublishedBytes(arena));
        volume.capacityBytes(Long.MAX_VALUE / 4);
        apply(100);
        assertRestores(model.digest(), take(store, state, 2, true));
        assertEquals(0, cache.unpublishedBytes(arena));
    }

    @Test
    void shouldLeaveThePagesInTheFileIfTheSnapshotFitsBesideIt() {
        spillBesideTheSnapshots();
        volume.capacityBytes(Long.MAX_VALUE / 4);
        final long spilledBytes = cache.spilledBytes();
        final SnapshotWriter writer = store.begin(state.request(1));
        while (writer.state() != SnapshotWriter.State.PUBLISHING) {
            assertTrue(writer.doWork(0) > 0);
        }
        writer.cancel();

        assertEquals(spilledBytes, cache.spilledBytes());
    }

    /** Leaves room for the pages that are still in memory and for a few slices, but not for the snapshot. */
    private void spillBesideTheSnapshots() {
        io = volume;
        apply(4 * KEYS);
        diskBytes = 0;
        final long usedBytes = Long.MAX_VALUE / 4 - volume.capacityBytes(Long.MAX_VALUE / 4).usableSpaceBytes(StoreFixture.DIR);
        volume.capacityBytes(usedBytes + cache.dirtyBytes() - cache.spilledBytes() + cache.dirtyBytes() / 8);
    }

    private void assertRestores(final long digest, final SnapshotManifest manifest) {
        try (TestState restored = new TestState(store.restore(manifest, TestState::newArena).tables())) {
            assertEquals(digest, restored.digest());
        }
    }

    private void bringBack(final long bytes) {
        final long leftBytes = cache.spilledBytes() - bytes;
        for (int pageId = 0; pageId < arena.pageCount() && cache.spilledBytes() > leftBytes; pageId++) {
            arena.address(pageId);
        }
    }

    private long digest(final Pin pin) {
        return StateDigest.of(state.tables().view(pin), 0, true);
    }

    private void apply(final int changes) {
        model.change(new SplittableRandom(++seed), changes, KEYS);
        arena.memory().beginBatch();
        state.change(new SplittableRandom(seed), changes, KEYS);
        arena.memory().endBatch();
    }
}
