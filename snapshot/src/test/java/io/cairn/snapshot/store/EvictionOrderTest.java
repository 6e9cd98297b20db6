package io.cairn.snapshot.store;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteOrder;
import java.util.SplittableRandom;

import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.TestState.PAGE_SIZE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Which pages a full cache keeps. A leaf holds three keys, and the state is about eight times as large as the cache. */
final class EvictionOrderTest {
    private static final int CACHE_PAGES = 2_048;
    private static final int KEYS = 45_000;
    private static final int HOT_KEYS = 3_000;

    private final PageCache cache = new PageCache((long)CACHE_PAGES * PAGE_SIZE, PAGE_SIZE);
    private final SnapshotStore store = new SnapshotStore(context(new SimulatedStorageIo(1)).conclude());
    private final TestState state = new TestState(new Tables(cache.newArena(1 << 20)));
    private final BTree tree = state.tables().create("$a");
    private final UnsafeBuffer row = new UnsafeBuffer(new byte[50]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[50]);
    private final int[] versions = new int[KEYS];

    @BeforeEach
    void load() {
        for (int key = 0; key < KEYS; key++) {
            put(key);
        }
        save(1);
        missesOfReading(0, KEYS);
    }

    @AfterEach
    void close() {
        state.close();
        store.close();
    }

    @Test
    @Tag("full")
    void shouldKeepTheWorkingSetThroughAScanThatIsLargerThanTheCache() {
        for (int round = 0; round < 4; round++) {
            missesOfReading(0, HOT_KEYS);
        }
        assertTrue(missesOfReading(HOT_KEYS, KEYS) > 5 * CACHE_PAGES);

        final long misses = missesOfReading(0, HOT_KEYS);
        assertTrue(misses < CACHE_PAGES / 8, misses + " misses");
    }

    @Test
    void shouldFollowAWorkingSetThatMoves() {
        for (int first = 0; first < KEYS; first += 3 * HOT_KEYS) {
            for (int round = 0; round < 6; round++) {
                missesOfReading(first, first + HOT_KEYS);
            }
            final long misses = missesOfReading(first, first + HOT_KEYS);
            assertTrue(misses < 100, misses + " misses from key " + first);
        }
    }

    @Test
    @Tag("full")
    void shouldKeepAPageThatIsChangedRightAfterItWasRead() {
        final SplittableRandom random = new SplittableRandom(1);
        for (int index = 2; index < 12; index++) {
            for (int i = 0; i < 200; i++) {
                final int key = random.nextInt(KEYS - 10);
                put(key);
                missesOfReading(key, key + 10);
            }
            save(index);
        }
        assertTrue(missesOfReading(0, KEYS) > 5 * CACHE_PAGES, "the values were not read from the files");
    }

    /** Also lets the cache shrink to its bound. */
    private void save(final long index) {
        take(store, state, index, true);
        for (int turn = 0; turn < 1_000 && cache.usedBytes() > cache.capacityBytes(); turn++) {
            store.doWork(0);
        }
    }

    private void put(final int key) {
        row.putInt(0, key, ByteOrder.BIG_ENDIAN);
        row.putInt(Integer.BYTES, ++versions[key]);
        tree.put(row, 0, Integer.BYTES, row, 0, row.capacity());
    }

    private long missesOfReading(final int from, final int to) {
        final long before = cache.missCount();
        for (int key = from; key < to; key++) {
            row.putInt(0, key, ByteOrder.BIG_ENDIAN);
            assertEquals(value.capacity(), tree.get(row, 0, Integer.BYTES, value, 0, value.capacity()));
            assertEquals(key, value.getInt(0, ByteOrder.BIG_ENDIAN));
            assertEquals(versions[key], value.getInt(Integer.BYTES));
        }
        return cache.missCount() - before;
    }
}
