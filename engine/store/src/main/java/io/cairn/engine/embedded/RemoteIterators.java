package io.cairn.engine.embedded;

import io.cairn.engine.client.RowIterator;
import io.cairn.engine.embedded.call.CallDeadline;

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

    private final TableReads table;
    private final IteratorRequest request;
    private final long startNs = System.nanoTime();
    /** Null until it is requested. */
    private CompletableFuture<Long> readIndex;

    private RemoteIterators(final IteratorRequest request) {
        this.request = request;
        table = request.table();
    }

    static RowIterator open(final IteratorRequest request) {
        return CallDeadline.within(request.table().calls.versionTimeoutNs(), new RemoteIterators(request)::open);
    }

    private RowIterator open() {
        if (table.isPending() || table.calls.isClosed()) {
            // A version's requests would overtake the store's asynchronous writes. This query follows them, and fails if the store is closed.
            readIndex = CompletableFuture.completedFuture(table.readIndexes.await(table.isPending()));
        }
        final RowIterator scanned = request.tryOpenByScan(this::requestReadIndexIfSlow);
        return scanned != null ? scanned : request.openAt(readIndex == null ? table.readIndexes.await(false) : table.await(readIndex));
    }

    private void requestReadIndexIfSlow() {
        if (readIndex == null && System.nanoTime() - startNs > SLOW_NS) {
            readIndex = table.readIndexes.requestAhead(table.isPending());
        }
    }
}
