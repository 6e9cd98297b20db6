package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.embedded.pinned.VersionRows;

/** Opens the iterators of a remote client's tables. */
final class RemoteIterators {
    private RemoteIterators() {
    }

    /** Asks for a version that includes a read index, because the member that pins it may lag behind the one that serves queries. */
    static RowIterator open(final EmbeddedTable table, final KeyRange range) {
        return CallDeadline.within(
            table.calls.versionTimeoutNs(), () -> new VersionRows(table.version(table.awaitReadIndex(table.isPending())), table.id(), range));
    }
}
