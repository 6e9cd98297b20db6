package io.cairn.fsm.page;

import java.util.function.IntConsumer;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/** Enumerates the pages that a table's page refers to directly. */
final class PageLinks {
    private PageLinks() {
    }

    /**
     * Passes each referenced page id to the consumer once: a branch's children, an overflow page's successor, and the first overflow pages of long
     * keys and large values. Reads only the given page.
     */
    static void forEach(final long page, final int pageSize, final IntConsumer consumer) {
        if (PageDescriptor.type(page) == PageDescriptor.TYPE_OVERFLOW) {
            offer(PageDescriptor.overflowNext(page), consumer);
            return;
        }
        final boolean isLeaf = SlottedPage.isLeaf(page);
        for (int i = 0, count = SlottedPage.count(page); i < count; i++) {
            offer(LongKeys.firstOverflowPage(page, i, pageSize), consumer);
            offer(isLeaf ? LeafValues.ownedPage(page, i) : SlottedPage.child(page, i), consumer);
        }
    }

    private static void offer(final int pageId, final IntConsumer consumer) {
        if (pageId != NULL_PAGE) {
            consumer.accept(pageId);
        }
    }
}
