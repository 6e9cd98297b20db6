package io.cairn.snapshot.store;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.cache.RemovedFiles;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.TestState.PAGE_SIZE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The space and the descriptors that pinned roots keep, seen from the disk. */
class RemovedFilesTest {
    private static final int KEYS = 600;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final List<StorageFile> opened = new ArrayList<>();
    private final SnapshotStore store = new SnapshotStore(context(io).storageIo(recording()).fallback(false).smallStateBytes(0).conclude());
    private final PageCache cache = new PageCache(64 * PAGE_SIZE, PAGE_SIZE);
    private final TestState state = new TestState(new Tables(cache.newArena(1 << 20)));
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<View> views = new ArrayList<>();
    private long index;
    private long nowNs;

    /** @param bytes of its pages in the snapshot at which it was opened. */
    private record View(Pin pin, long digest, long bytes) {
    }

    RemovedFilesTest() {
        state.tables().create("$a");
        state.tables().create("$b");
        write(2 * KEYS, false);
    }

    @AfterEach
    void close() {
        views.forEach(view -> view.pin.close());
        store.close();
        state.close();
        assertEquals(0, io.openHandles());
    }

    @Test
    void shouldHoldAtMostTwiceWhatOneLongViewNeeds() {
        final View view = open();
        for (int round = 0; round < 25; round++) {
            write(KEYS / 16, round % 4 != 0);
            passTime(2);
            assertTrue(heldBytes() <= 2 * view.bytes, heldBytes() + " bytes are held for " + view.bytes);
        }
        assertTrue(held().stream().anyMatch(file -> isScratch(file.path())));
        assertViewsIntact();
        closeOldest();
        passTime(1);
        assertEquals(List.of(), held());
        assertNull(store.lastError());
    }

    @Test
    @Tag("full")
    void shouldBoundSpaceAndDescriptorsWhileViewsOverlap() {
        for (int round = 0; round < 36; round++) {
            open();
            if (views.size() > 30) {
                closeOldest();
            }
            write(KEYS / 2, true);
            passTime(2);
            assertTrue(held().size() <= RemovedFiles.FILES_MAX, held().size() + " files are held");
            assertTrue(heldBytes() <= 2 * views.stream().mapToLong(View::bytes).sum());
        }
        assertViewsIntact();
        while (views.size() > 1) {
            closeOldest();
        }
        passTime(2);
        assertTrue(heldBytes() <= 2 * views.get(0).bytes, "scratch files shrink too");
        assertViewsIntact();
    }

    @Test
    void shouldCloseUnneededFilesBeforeTheNextSnapshotWithoutWaitingForACheck() {
        scatter();
        closeOldest();
        store.removeExpendable();
        assertEquals(List.of(), held());
    }

    @Test
    void shouldWaitSilentlyWhileTheVolumeIsFull() {
        final View view = scatter();
        io.capacityBytes(0);
        final long operations = io.operations();
        passTime(3);
        assertEquals(operations, io.operations());
        assertNull(store.lastError());

        io.capacityBytes(1L << 30);
        passTime(1);
        assertTrue(heldBytes() <= 2 * view.bytes);
        assertViewsIntact();
    }

    @ParameterizedTest
    @EnumSource(names = {"MAKE_DIRECTORY", "CREATE", "TRUNCATE", "DELETE", "WRITE", "FORCE"})
    void shouldKeepTheOldFilesWhileTheCopyFails(final SimulatedOperation failing) {
        final View view = scatter();
        final long before = heldBytes();
        io.faults((number, operation, path) -> operation == failing ? StorageException.Kind.IO : null);
        passTime(3);
        assertEquals(before, heldBytes());
        assertEquals(1, store.errorCount());
        assertViewsIntact();

        io.faults((number, operation, path) -> null);
        passTime(8);
        assertTrue(heldBytes() <= 2 * view.bytes);
        assertViewsIntact();
        assertNoLeftovers(io);
    }

    @Test
    void shouldLeavePagesThatCannotBeReadWhereTheyAre() {
        final View view = scatter();
        final StorageFile unreadable = held().get(held().size() - 1);
        io.faults((number, operation, path) -> path.equals(unreadable.path()) ? StorageException.Kind.IO : null);
        passTime(6);
        final long operations = io.operations();
        passTime(3);
        assertEquals(operations, io.operations(), "it is not tried for ever");
        assertTrue(held().contains(unreadable));
        assertTrue(heldBytes() <= 2 * view.bytes + unreadable.size());

        io.faults((number, operation, path) -> null);
        assertViewsIntact();
    }

    @Test
    void shouldLeaveNothingAfterACrashDuringACopy() {
        scatter();
        final List<SimulatedStorageIo> crashed = new ArrayList<>();
        io.observer((number, operation, path) -> crashed.addAll(List.of(io.afterProcessCrash(), io.afterPowerLoss(number))));
        passTime(2);
        assertTrue(crashed.stream().anyMatch(disk -> disk.files().stream().anyMatch(RemovedFilesTest::isScratch)));
        for (final SimulatedStorageIo disk : crashed) {
            try (disk; SnapshotStore reopened = new SnapshotStore(context(disk).conclude())) {
                assertEquals(index, reopened.newestIndex());
                assertEquals(List.of(), reopened.findings());
                assertNoLeftovers(disk);
            }
        }
    }

    private static void assertNoLeftovers(final SimulatedStorageIo disk) {
        assertFalse(disk.list(DIR).stream().anyMatch(name -> name.endsWith(".tmp")));
    }

    /** Spreads the pages of a view over many removed files. No time passes, so nothing is copied. */
    private View scatter() {
        final View view = open();
        for (int round = 0; round < 8; round++) {
            write(KEYS / 8, false);
        }
        assertTrue(heldBytes() > 3 * view.bytes, heldBytes() + " bytes are held for " + view.bytes);
        return view;
    }

    private void write(final int operations, final boolean isIncremental) {
        state.change(random, operations, KEYS);
        take(store, state, ++index, isIncremental);
        state.tables().forgetNewest();
        state.tables().arena().reclaimAll();
        store.removeExpendable();
    }

    private View open() {
        final Pin pin = state.freeze();
        views.add(new View(pin, digest(pin), store.liveStoredBytes()));
        return views.get(views.size() - 1);
    }

    private void closeOldest() {
        views.remove(0).pin.close();
        state.tables().arena().reclaimAll();
    }

    private long digest(final Pin pin) {
        return StateDigest.of(state.tables().view(pin), 0, true);
    }

    private void assertViewsIntact() {
        views.forEach(view -> assertEquals(view.digest, digest(view.pin)));
    }

    private void passTime(final int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowNs += TimeUnit.SECONDS.toNanos(1);
            for (int cycles = 0; store.doWork(nowNs) > 0; cycles++) {
                assertTrue(cycles < 10_000, "background work never ends");
            }
        }
    }

    private static boolean isScratch(final Path path) {
        return path.endsWith("scratch.dat");
    }

    private long heldBytes() {
        return held().stream().mapToLong(StorageFile::size).sum();
    }

    /** The files that are open and have no name. */
    private List<StorageFile> held() {
        opened.removeIf(RemovedFilesTest::isClosed);
        return opened.stream().filter(file -> !io.exists(file.path())).toList();
    }

    private static boolean isClosed(final StorageFile file) {
        try {
            return file.size() < 0;
        } catch (final IllegalStateException closed) {
            return true;
        }
    }

    /** The simulated disk, with a list of the files that were opened on it. */
    private StorageIo recording() {
        return (StorageIo)Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {StorageIo.class}, (proxy, method, arguments) -> record(method, arguments));
    }

    private Object record(final Method method, final Object[] arguments) throws Throwable {
        try {
            final Object result = method.invoke(io, arguments);
            if (result instanceof StorageFile file) {
                opened.add(file);
            }
            return result;
        } catch (final InvocationTargetException ex) {
            throw ex.getCause();
        }
    }
}
