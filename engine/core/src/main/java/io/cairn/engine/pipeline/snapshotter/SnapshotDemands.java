package io.cairn.engine.pipeline.snapshotter;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The futures of callers that have requested a snapshot. Owned by the Snapshotter, unless a method allows any thread. */
final class SnapshotDemands {
    private final Queue<CompletableFuture<SnapshotManifest>> queued = new ConcurrentLinkedQueue<>();
    private final List<CompletableFuture<SnapshotManifest>> waiting = new ArrayList<>();

    /** Queues a request. Any thread may call this. */
    CompletableFuture<SnapshotManifest> add() {
        final CompletableFuture<SnapshotManifest> future = new CompletableFuture<>();
        queued.add(future);
        return future;
    }

    /** Accepts the queued requests. Call it only between snapshots, so that no request is answered with a state captured before it was made. */
    void accept() {
        while (!queued.isEmpty()) {
            waiting.add(queued.poll());
        }
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    void complete(final SnapshotManifest manifest) {
        waiting.forEach(future -> future.complete(manifest));
        waiting.clear();
    }

    void fail(final SnapshotException cause) {
        waiting.forEach(future -> future.completeExceptionally(cause));
        waiting.clear();
    }

    /** Fails the requests that have not been accepted. Any thread may call this once the Snapshotter has closed. */
    void refuseQueued(final SnapshotException cause) {
        for (CompletableFuture<SnapshotManifest> future = queued.poll(); future != null; future = queued.poll()) {
            future.completeExceptionally(cause);
        }
    }
}
