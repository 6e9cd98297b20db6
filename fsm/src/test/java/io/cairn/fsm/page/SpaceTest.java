package io.cairn.fsm.page;

import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.TreeSet;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The pages of a table against its keys and values. A value has one byte more than is counted, as in the key-value machine. */
final class SpaceTest {
    private static final int PAGE_SIZE = PageDescriptor.PAGE_SIZE_DEFAULT;
    private static final int PAGES_MAX = 4_096;
    private static final int KEY_LENGTH = 16;
    private static final int CONTENT_LENGTH = PAGE_SIZE - PageDescriptor.HEADER_LENGTH;
    private static final double RATIO_MAX = 1.7;

    private enum Order { RANDOM, ASCENDING, DESCENDING }

    private final ByteBuffer memory = BufferUtil.allocateDirectAligned(PAGES_MAX * PAGE_SIZE, PAGE_SIZE);
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[KEY_LENGTH]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[(1 << 20) + 1]);
    private final SplittableRandom random = new SplittableRandom(4);
    private Tables tables;
    private BTree tree;
    private long[] keys;
    private int[] lengths;

    @Test
    void shouldStayWithinTheBoundAtCommonValueLengths() {
        for (final int length : new int[]{1_024, 2_048, 4_096}) {
            check(length, Order.RANDOM, 1 << 20);
        }
    }

    @Test
    void shouldFillLeavesWithAscendingKeysBetweenExistingOnes() {
        for (final int existing : new int[]{1, 7}) {
            begin(6_000, Order.ASCENDING);
            for (int i = 1; i <= existing; i++) {
                put(i * keys.length / existing - 1, 300);
            }
            for (int i = 0; i < keys.length; i++) {
                put(i, 300);
            }
            assertRatio(1.2, "ascending keys between " + existing + " others");
        }
    }

    @Test
    void shouldNotLeaveLeavesEmptyWhenAscendingKeysTurnToDescending() {
        for (int turn = 100; turn < 115; turn++) {
            begin(600, Order.ASCENDING);
            put(keys.length - 1, 300);
            for (int i = 0; i < keys.length - 1; i++) {
                put(i < turn ? i : keys.length - 2 - (i - turn), 300);
            }
            assertRatio(RATIO_MAX, "a turn after " + turn + " keys");
        }
    }

    /** Steps of 4 %, and the lengths at which one entry fewer fits into a leaf or a value needs one page more, which are the worst. */
    @Test
    @Tag("full")
    void shouldStayWithinTheBoundAtEveryValueLength() {
        final TreeSet<Integer> sweep = new TreeSet<>();
        for (int length = 100; length < 1 << 20; length += length < 4 * PAGE_SIZE ? length / 25 : length / 2) {
            sweep.add(length);
        }
        sweep.add(1 << 20);
        final int overhead = KEY_LENGTH - Long.BYTES + PageDescriptor.SLOT_LENGTH;
        for (int entries = 2; entries <= 16; entries++) {
            sweep.add(CONTENT_LENGTH / entries - overhead);
        }
        for (int pages = 0; pages <= 2; pages++) {
            for (final int rest : new int[]{CONTENT_LENGTH / 3, CONTENT_LENGTH / 2, CONTENT_LENGTH * 7 / 10, CONTENT_LENGTH}) {
                for (int below = 0; below <= 40; below += 8) {
                    sweep.add(pages * CONTENT_LENGTH + rest - below);
                }
            }
        }
        for (final int length : sweep) {
            for (final Order order : Order.values()) {
                check(length, order, length < 1_000 ? 1 << 20 : 6 << 20);
            }
        }
    }

    @Test
    @Tag("full")
    void shouldStayWithinTheBoundWhileValuesOfMixedLengthsAreOverwritten() {
        begin(20_000, Order.RANDOM);
        for (int round = 0; round < 8; round++) {
            for (int i = 0; i < keys.length; i++) {
                final int share = random.nextInt(100);
                put(i, share < 70 ? random.nextInt(20, 200) : share < 92 ? random.nextInt(200, 800) : random.nextInt(1_000, 2_500));
            }
            assertRatio(round == 0 ? 1.5 : RATIO_MAX, "round " + round);
        }
    }

    @Test
    @Tag("full")
    void shouldGivePagesBackWhenMostKeysAreRemovedOrTheirValuesShrink() {
        for (final int length : new int[]{100, 360, 1_100, 2_100}) {
            begin((6 << 20) / length, Order.RANDOM);
            for (int i = 0; i < keys.length; i++) {
                put(i, length);
            }
            for (int i = 0; i < keys.length; i++) {
                if (i % 10 != 0) {
                    key.putLong(0, keys[i], BIG_ENDIAN);
                    assertTrue(tree.remove(key, 0, KEY_LENGTH));
                    lengths[i] = 0;
                }
            }
            assertRatio(2.0, "a tenth of the values of " + length + " bytes");
            for (int i = 0; i < keys.length; i += 10) {
                put(i, 100);
            }
            assertRatio(2.2, "values of " + length + " bytes, replaced by short ones");
        }
    }

    private void check(final int length, final Order order, final int dataLength) {
        begin(Math.max(1, dataLength / length), order);
        for (int i = 0; i < keys.length; i++) {
            put(i, length);
        }
        assertRatio(RATIO_MAX, order + " values of " + length + " bytes");
        for (int i = 0; i < keys.length; i++) {
            put(random.nextInt(keys.length), length);
        }
        assertRatio(RATIO_MAX, order + " values of " + length + " bytes, overwritten");
    }

    private void begin(final int count, final Order order) {
        tables = new Tables(new PageArena(new ExtentSource() {
            @Override
            public long allocate(final int lengthBytes) {
                return BufferUtil.address(memory);
            }

            @Override
            public void close() {
                // The one extent is used again by the next arena.
            }
        }, PAGE_SIZE, PAGES_MAX, PAGES_MAX));
        tree = tables.create("t");
        keys = new long[count];
        lengths = new int[count];
        for (int i = 0; i < count; i++) {
            keys[i] = order == Order.RANDOM ? random.nextLong() : order == Order.ASCENDING ? i : count - i;
        }
    }

    private void put(final int index, final int length) {
        key.putLong(0, keys[index], BIG_ENDIAN);
        tree.put(key, 0, KEY_LENGTH, value, 0, length + 1);
        lengths[index] = KEY_LENGTH + length;
    }

    private void assertRatio(final double ratioMax, final String what) {
        final int pages = TreeVerifier.verify(tables.arena(), tables.freeze()).count();
        tables.forgetNewest();
        assertEquals(tables.arena().livePages(), pages, what);
        long data = 0;
        for (final int length : lengths) {
            data += length;
        }
        final double ratio = (double)pages * PAGE_SIZE / data;
        assertTrue(ratio <= ratioMax, what + ": " + ratio);
    }
}
