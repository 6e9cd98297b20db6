package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageRecord;

/**
 * A cursor over the pages that a chain reads from one snapshot, in ascending id order, with each page's location and checksum. Advancing takes
 * amortized constant time. Not thread-safe.
 */
final class StoredPages {
    private final ChainElement element;
    private final PageBitmap stored;
    private final PageBitmap assigned;
    private final int end;
    private int page;
    private int rank;
    private long bytesBefore;

    /** Creates a cursor over the page ids in the range [from, end). */
    StoredPages(final ChainElement element, final int from, final int end) {
        this.element = element;
        this.end = end;
        stored = element.index().stored();
        assigned = element.assigned();
        page = stored.next(from);
        rank = stored.rank(page);
        bytesBefore = element.index().lengthBytes(0, rank);
        skip();
    }

    boolean isOnPage() {
        return page < end;
    }

    int page() {
        return page < end ? page : -1;
    }

    long location() {
        return element.index().location(page, rank, bytesBefore);
    }

    int checksum() {
        return element.index().checksum(rank);
    }

    void advance() {
        step();
        skip();
    }

    private void skip() {
        while (page < end && !assigned.contains(page)) {
            step();
        }
    }

    private void step() {
        bytesBefore += PageRecord.length(element.index().entry(rank++));
        page = stored.next(page + 1);
    }
}
