package io.cairn.engine.pipeline.snapshotter;

import io.cairn.snapshot.SnapshotException;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The futures of callers that have requested a snapshot or a compaction. Owned by the Snapshotter, unless a method allows any thread. */
final class PendingRequests<T> {
    private final Queue<CompletableFuture<T>> queued = new ConcurrentLinkedQueue<>();
    private final List<CompletableFuture<T>> waiting = new ArrayList<>();

    /** Queues a request. Any thread may call this. */
    CompletableFuture<T> add() {
        final CompletableFuture<T> future = new CompletableFuture<>();
        queued.add(future);
        return future;
    }

    /** Accepts the queued requests. Call it only between operations, so that no request is answered by one that began before it was made. */
    void accept() {
        while (!queued.isEmpty()) {
            waiting.add(queued.poll());
        }
    }

    boolean hasQueued() {
        return !queued.isEmpty();
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    void complete(final T result) {
        waiting.forEach(future -> future.complete(result));
        waiting.clear();
    }

    void fail(final SnapshotException cause) {
        waiting.forEach(future -> future.completeExceptionally(cause));
        waiting.clear();
    }

    /** Fails the requests that have not been accepted. Any thread may call this once the Snapshotter has closed. */
    void refuseQueued(final SnapshotException cause) {
        for (CompletableFuture<T> future = queued.poll(); future != null; future = queued.poll()) {
            future.completeExceptionally(cause);
        }
    }
}
