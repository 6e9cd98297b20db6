package io.cairn.fsm.page;

import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;

import static org.agrona.BufferUtil.ARRAY_BASE_OFFSET;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class OverflowRunsTest {
    private static final int PAGE_BYTES = 1024;
    private static final int PIECE_BYTES = OverflowPages.pieceLengthMax(PAGE_BYTES);

    private final SplittableRandom random = new SplittableRandom(1);
    private final byte[] bytes = new byte[128 * PIECE_BYTES];

    private int write(final PageArena arena, final int pages) {
        return OverflowPages.write(arena, bytes, ARRAY_BASE_OFFSET, pages * PIECE_BYTES);
    }

    private static int runs(final PageArena arena, final int firstPageId) {
        int runs = 1;
        for (int pageId = firstPageId; arena.lists().link(pageId) != PageArena.NULL_PAGE; pageId = arena.lists().link(pageId)) {
            runs += arena.lists().link(pageId) == pageId - 1 ? 0 : 1;
        }
        return runs;
    }

    @Test
    void shouldKeepOverwrittenValuesInFewRunsAmongSinglePages() {
        try (PageArena arena = new PageArena(new DirectExtentSource(), PAGE_BYTES, 128, 1 << 20)) {
            final int[] chains = new int[800];
            int livePagesMax = 0;
            for (int i = 0; i < 40 * chains.length; i++) {
                final int row = i < chains.length ? i : random.nextInt(chains.length);
                final int old = i < chains.length ? PageArena.NULL_PAGE : chains[row];
                chains[row] = write(arena, row % 2 == 0 ? 12 + random.nextInt(25) : 1);
                livePagesMax = Math.max(livePagesMax, arena.livePages());
                OverflowPages.retire(arena, old);
            }
            int runs = 0;
            for (int row = 0; row < chains.length; row += 2) {
                runs += runs(arena, chains[row]);
            }
            assertTrue(runs <= 3 * chains.length / 2, runs + " runs");
            assertTrue(arena.pageCount() <= livePagesMax * 16 / 15 + 1, arena.pageCount() + " pages for " + livePagesMax);
            assertEquals(arena.pageCount(), arena.livePages() + arena.freePages());
        }
    }

    @Test
    void shouldTakeEveryAvailablePageWhenNoRunIsLeft() {
        try (PageArena arena = new PageArena(new DirectExtentSource(), PAGE_BYTES, 128, 4096)) {
            for (int i = 0; i < 4090; i++) {
                write(arena, 1);
            }
            for (int i = 0; i < 122; i++) {
                arena.retire(33 * i);
            }
            assertFalse(arena.lists().isAlive(33, arena.epoch()));
            assertEquals(128, arena.availablePages());
            random.nextBytes(bytes);

            final byte[] read = new byte[bytes.length];
            OverflowPages.read(arena, write(arena, 128), 0, read, ARRAY_BASE_OFFSET, read.length);

            assertArrayEquals(bytes, read);
            assertEquals(0, arena.availablePages());
        }
    }

    @Test
    void shouldLeaveTheOtherFreePagesInTheirOrder() {
        try (PageArena arena = new PageArena(new DirectExtentSource(), PAGE_BYTES, 128, 4096)) {
            final int older = write(arena, 1);
            write(arena, 50);
            final int large = write(arena, 30);
            write(arena, 1);
            final int newer = write(arena, 1);
            arena.retire(older);
            OverflowPages.retire(arena, large);
            arena.retire(newer);

            assertEquals(large, write(arena, 30));
            assertEquals(newer, write(arena, 1));
            assertEquals(older, write(arena, 1));
        }
    }
}
