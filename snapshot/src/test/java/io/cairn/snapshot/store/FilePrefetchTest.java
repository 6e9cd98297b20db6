package io.cairn.snapshot.store;

import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.Consumer;

import static io.cairn.snapshot.store.TestState.PAGE_SIZE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class FilePrefetchTest {
    private static final int STATE_BYTES = 8 << 20;

    @TempDir
    private Path dir;
    private long prefetchedBytes;
    private long fileBytes;
    /** How far a read has waited for the prefetch, and the most that was ever requested beyond that. */
    private long awaitedBytes;
    private long inFlightBytesMax;
    private IoBudget budget;

    /** Passes every call on to the real files, and counts what is prefetched. */
    private <T> T counting(final Class<T> type, final T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if ("prefetch".equals(method.getName())) {
                assertEquals(prefetchedBytes, arguments[0]);
                prefetchedBytes += (int)arguments[1];
                fileBytes = ((StorageFile)target).size();
                inFlightBytesMax = Math.max(inFlightBytesMax, prefetchedBytes - awaitedBytes);
            } else if ("read".equals(method.getName()) && prefetchedBytes > 0) {
                awaitedBytes = (long)arguments[0] + 1;
            }
            try {
                final Object result = method.invoke(target, arguments);
                return result instanceof StorageFile file ? counting(StorageFile.class, file) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private void restore(final long cacheBytes, final long preloadBytes, final Consumer<CachedPages> check) {
        restore(cacheBytes, preloadBytes, 0, check);
    }

    private void restore(final long cacheBytes, final long preloadBytes, final int deletedRows, final Consumer<CachedPages> check) {
        final SnapshotContext context = StoreFixture.context(new SimulatedStorageIo(1)).dir(dir)
            .storageIo(counting(StorageIo.class, new MappedStorageIo()));
        try (SnapshotStore store = new SnapshotStore(context.verifyStructure(false).preloadBytes(preloadBytes).conclude())) {
            try (TestState state = new TestState()) {
                final UnsafeBuffer value = new UnsafeBuffer(new byte[STATE_BYTES / 64]);
                new SplittableRandom(1).nextBytes(value.byteArray());
                for (int i = 0; i < 64 + deletedRows; i++) {
                    state.tables().table("$a").put(value, i, Long.BYTES, value, 0, value.capacity());
                }
                for (int i = 0; i < deletedRows; i++) {
                    assertTrue(state.tables().table("$a").remove(value, i, Long.BYTES));
                }
                StoreFixture.take(store, state, 1, true);
            }
            final PageCache cache = new PageCache(cacheBytes, PAGE_SIZE);
            try (TestState state = new TestState(store.restoreNewest((size, count) -> cache.newArena(1 << 20)).loaded().orElseThrow().tables())) {
                store.ioBudget(budget);
                check.accept((CachedPages)state.tables().arena().memory());
            }
        }
    }

    @Test
    void shouldPrefetchTheWholeFileOnlyIfItFitsBesideThePages() {
        restore(2 * STATE_BYTES, 0, pages -> {
            assertTrue(pages.tryClaimFilePrefetch());
            assertFalse(pages.tryClaimFilePrefetch());
            pages.prefetchFiles(2 * STATE_BYTES, () -> false);
            assertEquals(0, prefetchedBytes);
            pages.prefetchFiles(3 * STATE_BYTES, () -> false);
            assertTrue(fileBytes > STATE_BYTES);
            assertEquals(fileBytes, prefetchedBytes);
        });
    }

    @Test
    void shouldPrefetchEverythingInSlicesWhileTheLogStaysLoaded() {
        budget = new IoBudget(3, 1_000_000, Long.MAX_VALUE);
        final long startNs = System.nanoTime();
        budget.onLogSynced(startNs, 1_234_567);
        restore(2 * STATE_BYTES, 0, pages -> pages.prefetchFiles(Long.MAX_VALUE, () -> false));
        assertTrue(prefetchedBytes > STATE_BYTES);
        assertEquals(fileBytes, prefetchedBytes);
        assertEquals(IoBudget.SLICE_BYTES_MIN, inFlightBytesMax);
        assertTrue(budget.isPausing(startNs), "the slices were charged");
    }

    @Test
    void shouldKeepTwoWindowsInFlightWhileTheLogIsIdle() {
        budget = new IoBudget();
        final long startNs = System.nanoTime();
        restore(2 * STATE_BYTES, 0, pages -> pages.prefetchFiles(Long.MAX_VALUE, () -> false));
        assertEquals(fileBytes, prefetchedBytes);
        assertEquals(4 << 20, inFlightBytesMax);
        assertFalse(budget.isPausing(startNs));
    }

    @Test
    void shouldStopWhenCancelledOrWarm() {
        restore(2 * STATE_BYTES, 0, pages -> {
            pages.prefetchFiles(Long.MAX_VALUE, () -> prefetchedBytes >= 1 << 20);
            while (pages.warm() > 0) {
                continue;
            }
            pages.prefetchFiles(Long.MAX_VALUE, () -> false);
            assertEquals(1 << 20, prefetchedBytes);
        });
    }

    @Test
    void shouldNotPrefetchAStateBeyondTheCache() {
        restore(STATE_BYTES / 2, 0, pages -> assertFalse(pages.tryClaimFilePrefetch()));
    }

    @Test
    void shouldPrefetchAStateThatHasShrunkToFitTheCache() {
        restore(3 * STATE_BYTES / 2, 0, 40, pages -> {
            assertTrue(pages.exceedsCache(), "with the free page ids");
            assertTrue(pages.tryClaimFilePrefetch());
            pages.prefetchFiles(3 * STATE_BYTES, () -> false);
            assertTrue(prefetchedBytes > STATE_BYTES);
        });
    }

    @Test
    void shouldNotPrefetchAPreloadedState() {
        restore(2 * STATE_BYTES, 2 * STATE_BYTES, pages -> assertFalse(pages.tryClaimFilePrefetch()));
    }
}
