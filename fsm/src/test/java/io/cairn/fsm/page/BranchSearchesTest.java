package io.cairn.fsm.page;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Arrays;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BranchSearchesTest {
    private static final int CAPACITY = 16;
    private static final byte[] LETTERS = {0, 1, 'a', 0x7F, (byte)0x80, (byte)0xFE, (byte)0xFF};

    /** Keys differ only in every so many bytes, so that they tie in their heads, in the bytes after them, or in both. */
    @ParameterizedTest
    @CsvSource({"512, 1", "512, 5", "512, 20", "4096, 1", "4096, 3", "4096, 7", "4096, 8", "4096, 17"})
    @Tag("full")
    void shouldChooseTheSameChildAsASingleSearch(final int pageSize, final int stride) {
        final Random random = new Random(stride);
        try (PageArena arena = new PageArena(new DirectExtentSource(), pageSize, 256, 1 << 16)) {
            final BTree tree = new Tables(arena).create("t");
            final UnsafeBuffer value = new UnsafeBuffer(new byte[pageSize / 8]);
            for (int i = 0; i < 10_000; i++) {
                final UnsafeBuffer key = key(random, stride, 8 * stride);
                tree.put(key, 0, key.capacity(), value, 0, value.capacity());
            }

            final BranchSearches searches = new BranchSearches(CAPACITY, pageSize);
            final TreePath path = new TreePath(arena);
            final KeyBuffer[] keys = new KeyBuffer[CAPACITY];
            Arrays.setAll(keys, i -> new KeyBuffer(arena));
            final long[] branches = new long[CAPACITY];
            final int[] numbers = new int[CAPACITY];
            for (int round = 0; round < 2_000; round++) {
                final int count = 1 + random.nextInt(CAPACITY);
                searches.clear();
                for (int i = 0; i < count; i++) {
                    final UnsafeBuffer key = key(random, stride, Math.min(8 * stride, PageDescriptor.keyLengthMax(pageSize)));
                    keys[i].load(key, 0, key.capacity());
                    // Now and then the branch of another key, whose prefix this one lacks.
                    path.descend(tree.rootPageId(), keys[random.nextInt(8) == 0 ? 0 : i]);
                    assertTrue(path.leafDepth > 1);
                    branches[i] = path.pages[random.nextInt(path.leafDepth)];
                    numbers[i] = searches.add(branches[i], keys[i]);
                }
                searches.run();
                for (int i = 0; i < count; i++) {
                    assertEquals(SlottedPage.childIndex(branches[i], keys[i]), searches.childIndex(numbers[i], keys[i]), "round " + round);
                }
            }
        }
    }

    private static UnsafeBuffer key(final Random random, final int stride, final int lengthMax) {
        final byte[] key = new byte[random.nextInt(lengthMax + 1)];
        for (int i = 0; i < key.length; i += stride) {
            key[i] = LETTERS[random.nextInt(LETTERS.length)];
        }
        return new UnsafeBuffer(key);
    }
}
