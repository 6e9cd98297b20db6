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

    static RowIterator open(final EmbeddedTable table, final KeyRange range) {
        final RowIterator copied = table.calls.hasTimeout() || table.stateOfSingleNode() != null ? tryCopy(table, range) : null;
        if (copied != null) {
            return copied;
        }
        try {
            return VersionRows.owning(table.version(table.indexToPin(table.isPending())), table.id(), range);
        } catch (final DamagedPageException damaged) {
            // The query waits until the state is rebuilt. If the page is lost for good, the next version fails too.
            return VersionRows.owning(table.version(table.awaitReadIndex(false)), table.id(), range);
        }
    }

    /** Reads a short range from the live state. A pin would make a concurrent writer copy pages, and with a timeout it needs a query. */
    private static RowIterator tryCopy(final EmbeddedTable table, final KeyRange range) {
        final LiveReader reads = table.blockingReader(table.isPending());
        final LiveReader.IndexedPage live = reads == null ? null : reads.pageIfShort(table.id(), range);
        return live == null || live.page().hasMore() ? null :
            VersionRows.copied(live.index(), table.group().positionOf(live.index()), live.page(), range);
    }
}
