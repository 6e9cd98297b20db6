package io.cairn.fsm.page;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

class LeafHintsTest {
    private static final int PAGE_SIZE = 1024;
    private static final int KEYS = 2_000;

    private final PageArena arena = new PageArena(new DirectExtentSource(), PAGE_SIZE, 64, 1 << 12);
    private final Tables tables = new Tables(arena);
    private final BTree tree = tables.create("t");
    private final LeafHints hints = arena.hints();
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[16]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[100]);
    private final KeyBuffer sought = new KeyBuffer(PageDescriptor.keyLengthMax(PAGE_SIZE));
    private final TreePath path = new TreePath(arena);

    @AfterEach
    void close() {
        arena.close();
    }

    @Test
    void shouldSayWhereAnEntryIsOnceItWasFound() {
        load();
        for (int i = 0; i < KEYS; i++) {
            assertEquals(100, tree.get(key(i), 0, 16, value, 0, 100));
            assertHinted(i);
        }
    }

    @Test
    void shouldFollowAnEntryThatMovesInItsPage() {
        load();
        for (int i = 0; i < KEYS; i++) {
            tree.put(key(i), 0, 16, value, 0, 10);
            tree.put(key(i), 0, 16, value, 0, 60);
            assertEquals(60, tree.get(key(i), 0, 16, value, 0, 100));
            assertHinted(i);
        }
    }

    @Test
    void shouldLearnAboutACopyAndKeepWhatIsKnownOfTheOriginal() {
        load();
        tree.get(key(7), 0, 16, value, 0, 100);
        tables.freeze();
        final int before = leafOf(7);
        tree.put(key(7), 0, 16, value, 0, 100);
        assertTrue(before != leafOf(7), "the leaf was not copied");
        assertEquals(100, tree.get(key(7), 0, 16, value, 0, 100));
        assertHinted(7);
        assertTrue(LeafHints.matches(hints.get(before, LeafHints.hash(sought)), LeafHints.hash(sought)));
    }

    @Test
    void shouldFindWhatIsThereWhateverTheHintsSay() {
        load();
        final Random random = new Random(5);
        for (int i = 0; i < KEYS * 10; i++) {
            final int number = random.nextInt(KEYS * 2);
            final int leaf = leafOf(number);
            mislead(leaf, random);
            assertEquals(number < KEYS ? 100 : -1, tree.get(key(number), 0, 16, value, 0, 100));
            mislead(leaf, random);
            if (number < KEYS) {
                assertFalse(tree.put(key(number), 0, 16, value, 0, 100));
            }
        }
        assertEquals(KEYS, tree.size());
        TreeVerifier.verify(arena, tables.freeze());
    }

    @Test
    void shouldShareHintsAmongPagesBeyondTheBound() {
        final LeafHints shared = new LeafHints(3, 19, 10);
        shared.addExtent(0, false);
        shared.addExtent(1, false);
        shared.set(5, 0x1234_5678_9ABC_DEF0L, shared.hint(0x1234_5678_9ABC_DEF0L, 3, 512));
        final int hint = shared.get((1 << 19) + 5, 0x1234_5678_9ABC_DEF0L);
        assertEquals(3, LeafHints.slot(hint));
        assertEquals(512, shared.offset(hint));
    }

    private void load() {
        for (int i = 0; i < KEYS; i++) {
            assertTrue(tree.put(key(i), 0, 16, value, 0, 100));
        }
    }

    private UnsafeBuffer key(final int number) {
        key.putLong(0, number * 0x9E3779B97F4A7C15L);
        key.putLong(8, number);
        return key;
    }

    private int leafOf(final int number) {
        sought.load(key(number), 0, 16);
        path.descend(tree.rootPageId(), sought);
        return path.pageIds[path.leafDepth];
    }

    private void mislead(final int leaf, final Random random) {
        final long hash = LeafHints.hash(sought);
        hints.set(leaf, hash, hints.hint(hash, random.nextInt(LeafHints.SLOTS_MAX), random.nextInt(PAGE_SIZE + 1)));
    }

    private void assertHinted(final int number) {
        final int leaf = leafOf(number);
        final long page = path.pages[path.leafDepth];
        final int index = SlottedPage.search(page, 0, sought);
        final long hash = LeafHints.hash(sought);
        final int hint = hints.get(leaf, hash);
        assertTrue(LeafHints.matches(hint, hash));
        assertEquals(index, LeafHints.slot(hint));
        final int offset = SlottedPage.heapOffset(SlottedPage.slot(page, index));
        assertEquals(offset & -(PAGE_SIZE / 64), hints.offset(hint));
        assertTrue(SlottedPage.holds(page, index, sought));
        assertFalse(SlottedPage.holds(page, SlottedPage.count(page), sought));
    }
}
