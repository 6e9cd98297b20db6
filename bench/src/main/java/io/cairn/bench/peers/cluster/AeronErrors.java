package io.cairn.bench.peers.cluster;

import io.aeron.exceptions.AeronException;
import org.agrona.ErrorHandler;

import java.util.concurrent.atomic.AtomicReference;

/**
 * Captures the first error on any Aeron Cluster thread, so that the generator thread can rethrow it. Warnings are ignored, because elections and
 * closing sessions produce them routinely. Thread-safe.
 */
final class AeronErrors implements ErrorHandler {
    private final AtomicReference<Throwable> first = new AtomicReference<>();

    @Override
    public void onError(final Throwable error) {
        if (!(error instanceof final AeronException known && known.category() == AeronException.Category.WARN)) {
            first.compareAndSet(null, error);
        }
    }

    /** Throws if any Aeron Cluster thread has reported an error. */
    void check() {
        final Throwable error = first.get();
        if (error != null) {
            throw new IllegalStateException("a member of Aeron Cluster failed: " + error.getMessage(), error);
        }
    }
}
