package io.cairn.engine.embedded;

import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.versions.Version;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * Opens one iterator of a remote client's table, or the version of an index's stream, on the caller's thread.
 *
 * <p>It first asks the member that answers the gets for a read index, a version and the first page, in one request. If that member cannot serve it,
 * it gets a read index like any query, which waits out a failover, and asks one member after the other for a version that includes it.
 */
final class RemoteIterators {
    /** The stores look for another member only while one of their requests waits. So after this time, the read index is requested too. */
    private static final long SLOW_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final byte[] NO_SCAN = new byte[0];

    private final TableReads table;
    private final boolean followsWrites;
    private final long startNs = System.nanoTime();
    /** Null until it is requested. */
    private CompletableFuture<Long> readIndex;

    private RemoteIterators(final TableReads table, final boolean followsWrites) {
        this.table = table;
        this.followsWrites = followsWrites;
    }

    static RowIterator open(final IteratorRequest request) {
        final RemoteIterators opening = new RemoteIterators(request.table(), request.table().isPending());
        return CallDeadline.within(request.table().calls.versionTimeoutNs(), () -> opening.open(request::tryOpenByScan, request::openAt));
    }

    /** Pins a version for a stream that reads several ranges or tables. The caller sets the deadline. */
    static Version pin(final TableReads table, final StreamRead stream) {
        return new RemoteIterators(table, table.calls.pending.mayChangeAnything()).open(whileWaiting -> {
            final Version.FirstPage first = table.versions.tryPinByScan(stream, NO_SCAN, whileWaiting);
            return first == null ? null : first.version();
        }, leastIndex -> table.versions.pinForIterator(stream, leastIndex));
    }

    private <T> T open(final Function<Runnable, T> inOneRequest, final LongFunction<T> atIndex) {
        if (followsWrites || table.calls.isClosed()) {
            // A version's requests would overtake the store's asynchronous writes. This query follows them, and fails if the store is closed.
            readIndex = CompletableFuture.completedFuture(table.readIndexes.await(followsWrites));
        }
        final T opened = inOneRequest.apply(this::requestReadIndexIfSlow);
        return opened != null ? opened : atIndex.apply(readIndex == null ? table.readIndexes.await(false) : table.await(readIndex));
    }

    private void requestReadIndexIfSlow() {
        if (readIndex == null && System.nanoTime() - startNs > SLOW_NS) {
            readIndex = table.readIndexes.requestAhead(table.isPending());
        }
    }
}
