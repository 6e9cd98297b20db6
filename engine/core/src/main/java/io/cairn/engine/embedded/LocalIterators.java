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
        final RowIterator copied = table.calls.hasTimeout() ? tryCopy(table, range) : null;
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

    /** A caller with a timeout needs a query before it can pin a version, so it reads a short range from the live state. */
    private static RowIterator tryCopy(final EmbeddedTable table, final KeyRange range) {
        final LiveReader reads = table.blockingReader(table.isPending());
        final LiveReader.IndexedPage live = reads == null ? null : reads.page(table.id(), range, VersionRows.SHORT_BYTES_MAX, true);
        return live == null || live.page().hasMore() ? null :
            VersionRows.copied(live.index(), table.group().positionOf(live.index()), live.page(), range);
    }
}
