package io.cairn.engine.pipeline;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.fixture.Members;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.ThreadedDisk;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Stores share their background threads, and yet the trouble of one store's disk stays with that store. */
@Tag("full")
@Timeout(120)
final class TroubledNeighbourTest {
    private static final Path DATA = Path.of("/data");
    private static final byte[] KEY = {1};
    private static final byte[] VALUE = new byte[10_000];

    @TempDir
    private Path dir;
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void close() {
        CloseHelper.quietCloseAll(opened);
    }

    @Test
    void shouldGoOnWhileTheDisksOfOtherStoresAreStuck() {
        final ThreadedDisk disk = newDisk();
        final List<Cairn> stuck = Stream.of("a", "b", "c", "d").map(name -> open(DATA.resolve(name), disk.io())).toList();
        stuck.forEach(store -> store.put(KEY, VALUE));
        final List<CompletableFuture<?>> snapshots = new ArrayList<>();
        // Every operation of the disk needs its monitor.
        synchronized (disk) {
            stuck.forEach(store -> snapshots.add(store.engine().takeSnapshot()));
            Members.await(() -> blockedSharedThreadCount() >= stuck.size());
            useAnotherStore();
            snapshots.forEach(snapshot -> assertFalse(snapshot.isDone()));
        }
        snapshots.forEach(CompletableFuture::join);
    }

    @Test
    void shouldGoOnWhileTheDiskOfAnotherStoreIsFull() {
        final ThreadedDisk disk = newDisk();
        final Cairn full = open(DATA, disk.io());
        disk.setFull(true);
        assertThrows(KeyValueException.class, () -> fill(full, 10_000));
        useAnotherStore();
        assertNull(full.engine().failure());
    }

    @Test
    void shouldStopOnlyTheStoreWhoseDiskFails() {
        final Cairn sound = open(DATA, newDisk().io());
        final ThreadedDisk disk = newDisk();
        final Cairn failing = open(DATA, disk.io());
        failing.put(KEY, VALUE);
        disk.crash(new SplittableRandom(1)).close();
        assertThrows(KeyValueException.class, () -> fill(failing, 10_000));
        Members.await(() -> failing.engine().failure() != null);
        use(sound);
        CloseHelper.quietClose(failing);
        use(sound);
    }

    private static long blockedSharedThreadCount() {
        return Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> "cairn-snapshotter".equals(thread.getName()) && thread.getState() == Thread.State.BLOCKED).count();
    }

    private void useAnotherStore() {
        try (Cairn store = Cairn.open(context(dir))) {
            use(store);
        }
    }

    /** Needs all three agents: the allocator for several segments, the Syncer and the Snapshotter. */
    private static void use(final Cairn store) {
        final long index = fill(store, 1_000);
        assertTrue(store.sync() >= index);
        assertTrue(store.engine().takeSnapshot().join().index() >= index);
        assertArrayEquals(VALUE, store.get("key0".getBytes()));
        assertEquals(0, store.engine().errorCount());
    }

    private static long fill(final Cairn store, final int count) {
        long index = 0;
        for (int i = 0; i < count; i++) {
            index = store.put(("key" + i).getBytes(), VALUE);
        }
        return index;
    }

    private ThreadedDisk newDisk() {
        final ThreadedDisk disk = new ThreadedDisk(new SimulatedStorageIo(1));
        opened.add(disk);
        return disk;
    }

    private Cairn open(final Path directory, final StorageIo io) {
        final Cairn store = Cairn.open(context(directory).storageIo(io));
        opened.add(0, store);
        return store;
    }

    private static EngineContext context(final Path directory) {
        return new EngineContext().dataDirectory(directory).profile("small").set("durability", "interval").set("wal.segment.size", "4m")
            .set("state.cache.size", "16m");
    }
}
