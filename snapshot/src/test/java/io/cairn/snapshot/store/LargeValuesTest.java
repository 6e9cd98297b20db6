package io.cairn.snapshot.store;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageVersions;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.TreeVerifier;
import io.cairn.fsm.page.ValueView;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Counts the read calls that values of many pages cost when they are not in the cache. */
final class LargeValuesTest {
    private static final int PAGE_SIZE = 4096;
    private static final int PAGES_MAX = 1 << 16;
    private static final int VALUES = 60;
    private static final int LENGTH = 100 << 10;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final PageCache cache = new PageCache(512 * PAGE_SIZE, PAGE_SIZE);
    private final SnapshotStore store = new SnapshotStore(StoreFixture.context(io).storageIo(counting(StorageIo.class, io)).conclude());
    private TestState state = new TestState(new Tables(cache.newArena(PAGES_MAX)));
    private BTree tree = state.tables().create("t");
    private int pagesMax = PAGES_MAX;
    private long index;
    private int reads;

    @BeforeEach
    void load() {
        IntStream.range(0, VALUES).forEach(this::put);
    }

    @AfterEach
    void close() {
        state.close();
        store.close();
    }

    private <T> T counting(final Class<T> type, final T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            reads += "read".equals(method.getName()) ? 1 : 0;
            try {
                final Object result = method.invoke(real, arguments);
                return result instanceof StorageFile file ? counting(StorageFile.class, file) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private static UnsafeBuffer key(final int number) {
        return new UnsafeBuffer(new byte[] {(byte)number});
    }

    private static byte[] value(final int number) {
        final byte[] value = new byte[LENGTH];
        new SplittableRandom(number).nextBytes(value);
        return value;
    }

    private void put(final int number) {
        tree.put(key(number), 0, 1, new UnsafeBuffer(value(number)), 0, LENGTH);
    }

    private void assertValue(final int number) {
        final byte[] value = new byte[LENGTH];
        assertEquals(LENGTH, tree.get(key(number), 0, 1, new UnsafeBuffer(value), 0, LENGTH));
        assertArrayEquals(value(number), value);
    }

    private PageArena arena() {
        return state.tables().arena();
    }

    private SnapshotManifest snapshot() {
        final SnapshotManifest manifest = StoreFixture.take(store, state, ++index, true);
        state.tables().forgetNewest();
        return manifest;
    }

    private void restart() {
        snapshot();
        state.close();
        state = new TestState(store.restoreNewest((size, count) -> cache.newArena(pagesMax)).loaded().orElseThrow().tables());
        state.tables().forgetNewest();
        tree = state.tables().table("t");
        reads = 0;
    }

    @ParameterizedTest
    @ValueSource(strings = {"copy", "pieces", "optimistic"})
    void shouldReadAValueInFewCallsAlsoAfterOverwrites(final String reader) {
        final SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 4; round++) {
            snapshot();
            random.ints(VALUES / 2, 0, VALUES).forEach(this::put);
        }
        restart();
        final long version = new PageVersions(arena(), 0).published();
        final OptimisticTree optimistic = OptimisticTree.of(tree);
        for (int number = 0; number < VALUES; number++) {
            if ("copy".equals(reader)) {
                assertValue(number);
            } else if ("pieces".equals(reader)) {
                assertArrayEquals(value(number), readPieces(number));
            } else {
                final int guard = arena().enter();
                assertArrayEquals(value(number), optimistic.value(version, optimistic.find(version, key(number).byteArray()), 0));
                arena().exit(guard);
            }
        }
        assertTrue(reads >= VALUES && reads <= 3 * VALUES, reads + " reads");
    }

    private byte[] readPieces(final int number) {
        final ValueView view = new ValueView();
        final ByteBuffer value = ByteBuffer.allocate(LENGTH);
        for (boolean hasPiece = tree.find(key(number), 0, 1, view); hasPiece; hasPiece = view.nextPiece()) {
            view.piece().getBytes(0, value, view.piece().capacity());
        }
        return value.array();
    }

    @Test
    void shouldFailOnlyTheValueWithADamagedPage() {
        restart();
        damageOnePage();
        int failures = 0;
        for (int number = 0; number < VALUES; number++) {
            try {
                assertValue(number);
            } catch (final DamagedPageException damaged) {
                failures++;
            }
        }
        assertEquals(1, failures);
    }

    private void remove(final int number) {
        assertTrue(tree.remove(key(number), 0, 1));
    }

    private int leakedPages() {
        while (arena().readDroppedChains() + arena().reclaim() > 0) {
            continue;
        }
        return arena().livePages() - TreeVerifier.verify(arena(), state.tables().freeze()).count();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeleteAndOverwriteWithoutReadingTheOldValue(final boolean isRestored) {
        if (isRestored) {
            restart();
            arena().readDroppedChains();
        } else {
            snapshot();
            StoreFixture.settle(store);
            assertTrue(cache.evictionCount() > 900, cache.evictionCount() + " evictions");
        }
        final long missesBefore = cache.missCount();
        IntStream.range(20, 35).forEach(this::remove);
        IntStream.range(35, 50).forEach(this::put);
        arena().reclaim();

        assertTrue(cache.missCount() - missesBefore <= 15, "more than the leaves: " + (cache.missCount() - missesBefore));
        assertEquals(0, leakedPages());
        IntStream.range(35, VALUES).forEach(this::assertValue);
    }

    @Test
    void shouldStoreNoPageOfAChainThatWaitsToBeFreed() {
        restart();
        arena().readDroppedChains();
        IntStream.range(1, VALUES).forEach(this::remove);
        // The writer has freed what exceeded the queue.
        assertTrue(arena().livePages() > 900 && arena().livePages() < 1_100, arena().livePages() + " pages");

        assertTrue(snapshot().pages().livePages() < 30);
        restart();
        assertEquals(0, leakedPages());
        assertValue(0);
    }

    @Test
    void shouldKeepADeletedValueForAViewWhilePagesAreReused() {
        restart();
        arena().readDroppedChains();
        final long digest = state.digest();
        try (Pin pin = state.freeze()) {
            IntStream.range(0, 30).forEach(this::remove);
            assertEquals(0, leakedPages());
            IntStream.range(VALUES, VALUES + 30).forEach(this::put);
            assertEquals(digest, StateDigest.of(state.tables().view(pin), 0, true));
        }
    }

    @Test
    void shouldFreeUnreadChainsWhenThePagesRunOut() {
        pagesMax = 3_300;
        restart();
        arena().readDroppedChains();
        remove(40);
        remove(41);
        int number = VALUES;
        while (arena().availablePages() >= LENGTH / PAGE_SIZE) {
            put(number++);
        }
        put(number);

        assertEquals(0, leakedPages());
        assertValue(number);
    }

    @Test
    void shouldFreeAnUnreadChainAtOnceWhenTheStateIsNearlyFull() {
        pagesMax = 3_300;
        restart();
        arena().readDroppedChains();
        for (int number = VALUES; arena().availablePages() > pagesMax / 5; number++) {
            put(number);
        }
        final int liveBefore = arena().livePages();
        remove(40);
        final int freed = liveBefore - arena().livePages();
        assertTrue(freed >= LENGTH / PAGE_SIZE, freed + " pages");
    }

    @Test
    void shouldReportDamageInADeletedChainToTheWriter() {
        restart();
        damageOnePage();
        arena().readDroppedChains();
        remove(VALUES - 1);

        assertTrue(arena().readDroppedChains() > 0);
        assertThrows(DamagedPageException.class, arena()::reclaim);
    }

    private void damageOnePage() {
        final Path file = StoreFixture.DIR.resolve(store.newest().orElseThrow().name()).resolve(PageFile.FILE_NAME);
        final int offset = (int)io.sizeOf(file) - LENGTH / 2;
        StoreFixture.damageBeyondRepair(io, file, offset, (byte)~io.byteAt(file, offset));
    }
}
