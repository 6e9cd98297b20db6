package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.pinned.VersionRows;
import io.cairn.fsm.page.DamagedPageException;

/** Opens the iterators of an embedded table, on the caller's thread. */
final class LocalIterators {
    private LocalIterators() {
    }

    static RowIterator open(final IteratorRequest request) {
        final TableReads table = request.table();
        final RowIterator copied = table.calls.hasTimeout() || table.readIndexes.stateOfSingleNode() != null ? tryCopy(table, request.range()) : null;
        if (copied != null) {
            return copied;
        }
        try {
            return request.openAt(table.readIndexes.toPin(table.isPending()));
        } catch (final DamagedPageException damaged) {
            // The query waits until the state is rebuilt. If the page is lost for good, the next version fails too.
            return request.openAt(table.readIndexes.await(false));
        }
    }

    /** Reads a short range from the live state. A pin would make a concurrent writer copy pages, and with a timeout it needs a query. */
    private static RowIterator tryCopy(final TableReads table, final KeyRange range) {
        final LiveReader reads = table.liveReader(table.isPending());
        final LiveReader.IndexedPage live = reads == null ? null : reads.pageIfShort(table.id, range);
        return live == null || live.page().hasMore() ? null :
            VersionRows.copied(live.index(), table.group.positionOf(live.index()), live.page(), range);
    }
}
