package io.cairn.snapshot.store;

import io.cairn.fsm.ReadView;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The disk budget and the snapshot triggers rest on the count of changed pages, so readers must not raise it. */
final class ChangedPagesTest {
    private static final int PAGE_SIZE = 4096;
    private static final int KEYS = 2_000;
    private static final int KEY = 7;

    private final PageCache cache = new PageCache(16 << 20, PAGE_SIZE);
    private final PageArena arena = cache.newArena(1 << 14);
    private final Tables tables = new Tables(arena);
    private final ReadViews views = new ReadViews(tables);
    private final BTree tree = tables.create("rows");
    private long index;

    @BeforeEach
    void fill() {
        IntStream.range(0, KEYS).forEach(this::put);
    }

    @AfterEach
    void close() {
        arena.close();
    }

    @Test
    void shouldCountAPageOnceBetweenTwoSnapshotsWhenViewsMakeTheWriterCopyIt() {
        final long withoutViews = changedAfterFreeze(() -> put(KEY));
        assertTrue(withoutViews >= PAGE_SIZE);

        assertEquals(withoutViews, changedAfterFreeze(() -> IntStream.range(0, 100).forEach(round -> putBesideView())));
    }

    @Test
    void shouldNotCountAPageAgainWhenTheStateIsFrozenForALongEntry() {
        final long withoutFreeze = changedAfterFreeze(() -> put(KEY));

        assertEquals(withoutFreeze, changedAfterFreeze(() -> {
            put(KEY);
            tables.freezeForReaders();
            put(KEY);
        }));
    }

    private long changedAfterFreeze(final Runnable writes) {
        views.freeze(index, 0);
        final long before = cache.changedBytes(arena);
        writes.run();
        return cache.changedBytes(arena) - before;
    }

    private void putBesideView() {
        try (ReadViews.Request request = views.request(); ReadView view = request.poll()) {
            put(KEY);
            assertEquals(index - 1, view.index());
        }
    }

    private void put(final long key) {
        final UnsafeBuffer bytes = new UnsafeBuffer(ByteBuffer.allocate(Long.BYTES).putLong(key).array());
        tree.put(bytes, 0, Long.BYTES, bytes, 0, Long.BYTES);
        views.publish(++index, 0);
    }
}
