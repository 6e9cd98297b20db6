package io.cairn.engine.pipeline.snapshotter;

import io.cairn.snapshot.SnapshotException;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongConsumer;

/** The futures of callers that have requested a snapshot or a compaction. Owned by the Snapshotter, unless a method allows any thread. */
final class PendingRequests<T> {
    private final Queue<Request<T>> queued = new ConcurrentLinkedQueue<>();
    private final List<Request<T>> waiting = new ArrayList<>();

    private record Request<T>(CompletableFuture<T> future, LongConsumer onIndex) {
    }

    /** Queues a request, whose listener, if any, gets the values of {@link #announce}. Any thread may call this. */
    CompletableFuture<T> add(final LongConsumer onIndex) {
        final CompletableFuture<T> future = new CompletableFuture<>();
        queued.add(new Request<>(future, onIndex));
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

    boolean hasQueuedListener() {
        return hasQueued() && queued.stream().anyMatch(request -> request.onIndex() != null);
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Tells the accepted requests which log index their result is going to have. */
    void announce(final long index) {
        for (int i = 0; i < waiting.size(); i++) {
            if (waiting.get(i).onIndex() != null) {
                waiting.get(i).onIndex().accept(index);
            }
        }
    }

    void complete(final T result) {
        waiting.forEach(request -> request.future().complete(result));
        waiting.clear();
    }

    void fail(final SnapshotException cause) {
        waiting.forEach(request -> request.future().completeExceptionally(cause));
        waiting.clear();
    }

    /** Fails the requests that have not been accepted. Any thread may call this once the Snapshotter has closed. */
    void refuseQueued(final SnapshotException cause) {
        for (Request<T> request = queued.poll(); request != null; request = queued.poll()) {
            request.future().completeExceptionally(cause);
        }
    }
}
