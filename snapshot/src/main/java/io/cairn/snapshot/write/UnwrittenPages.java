package io.cairn.snapshot.write;

import io.cairn.snapshot.format.PageBitmap;

import java.util.function.IntPredicate;

/**
 * The pages that a snapshot has not read from memory yet. Only these must be copied before they are modified. The Snapshotter advances the set, and
 * any thread may test it.
 */
final class UnwrittenPages implements IntPredicate {
    private final PageBitmap stored;
    private volatile int firstPageId;

    UnwrittenPages(final PageBitmap stored) {
        this.stored = stored.copy();
    }

    /** Records that the snapshot has read all pages with a lower id. */
    void advanceTo(final int pageId) {
        firstPageId = pageId;
    }

    @Override
    public boolean test(final int pageId) {
        return pageId >= firstPageId && stored.contains(pageId);
    }
}
