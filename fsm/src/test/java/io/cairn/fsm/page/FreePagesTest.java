package io.cairn.fsm.page;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class FreePagesTest {
    private static final int PAGE_SHIFT = 12;
    private static final int PAGES = 1 << PAGE_SHIFT;
    private static final int RUN_FIRST = 400;
    private static final int RUN_PAGES = 8;

    @Test
    void shouldSearchOnlyAsFarAsAllocationsHavePaidFor() {
        final PageLists lists = new PageLists(PAGE_SHIFT);
        lists.addExtent(0);
        final FreePages free = new FreePages(lists);
        free.cover(PAGES);
        for (int i = 0; i < RUN_PAGES; i++) {
            free.add(RUN_FIRST + i);
        }
        for (int pageId = 0; pageId < RUN_FIRST; pageId += 2) {
            free.add(pageId);
        }

        for (int i = 0; i < 5; i++) {
            assertEquals(free.newest(), free.findRun(RUN_PAGES, PAGES), "200 single pages lie before the run");
            free.earnSearchSteps();
        }
        for (int i = 0; i < 30; i++) {
            free.earnSearchSteps();
        }
        assertEquals(RUN_FIRST, free.findRun(RUN_PAGES, PAGES));
    }
}
