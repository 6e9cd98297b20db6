package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.embedded.pinned.TimedVersion;
import io.cairn.engine.embedded.pinned.VersionRows;
import io.cairn.engine.versions.Version;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Opens one iterator of a remote client's table, on the caller's thread.
 *
 * <p>It first asks the member that answers the gets for a read index, a version and the first page, in one request. If that member cannot serve it,
 * it gets a read index like any query, which waits out a failover, and asks one member after the other for a version that includes it.
 */
final class RemoteIterators {
    /** The stores look for another member only while one of their requests waits. So after this time, the read index is requested too. */
    private static final long SLOW_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final byte[] ANY_NAME = {'x'};

    private final EmbeddedTable table;
    private final KeyRange range;
    private final long startNs = System.nanoTime();
    /** Null until it is requested. */
    private CompletableFuture<Long> readIndex;

    private RemoteIterators(final EmbeddedTable table, final KeyRange range) {
        this.table = table;
        this.range = range;
    }

    static RowIterator open(final EmbeddedTable table, final KeyRange range) {
        return CallDeadline.within(table.calls.versionTimeoutNs(), new RemoteIterators(table, range)::open);
    }

    private RowIterator open() {
        if (table.isPending() || table.calls.isClosed()) {
            // A version's requests would overtake the store's asynchronous writes. This query follows them, and fails if the store is closed.
            readIndex = CompletableFuture.completedFuture(table.awaitReadIndex(table.isPending()));
        }
        final Version.FirstPage first = table.group().tryScan(VersionRows.firstScan(table.id(), range), this::requestReadIndexIfSlow);
        if (first != null) {
            return VersionRows.owning(TimedVersion.of(first.version(), table.calls.versionTimeoutNs()), table.id(), range, first.answer());
        }
        return VersionRows.owning(table.version(readIndex == null ? table.awaitReadIndex(false) : table.await(readIndex)), table.id(), range);
    }

    private void requestReadIndexIfSlow() {
        if (readIndex == null && System.nanoTime() - startNs > SLOW_NS) {
            readIndex = table.queryAhead(out -> out.requests().tableByName(out.wrap(0, ANY_NAME)), (status, index, answer) -> index);
        }
    }
}
