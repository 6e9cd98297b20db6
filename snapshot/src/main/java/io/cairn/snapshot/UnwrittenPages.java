package io.cairn.snapshot;

import io.cairn.snapshot.format.PageBitmap;

import java.util.function.IntPredicate;

/**
 * The pages that a snapshot has yet to read from memory. Only these need a copy before they change. The Snapshotter advances it; any thread tests it.
 */
final class UnwrittenPages implements IntPredicate {
    private final PageBitmap stored;
    private volatile int firstPageId;

    UnwrittenPages(final PageBitmap stored) {
        this.stored = stored.copy();
    }

    /** All pages below this one have been read. */
    void advanceTo(final int pageId) {
        firstPageId = pageId;
    }

    @Override
    public boolean test(final int pageId) {
        return pageId >= firstPageId && stored.contains(pageId);
    }
}
