package io.cairn.engine;

import io.cairn.engine.storage.AuthRequiredMarker;
import io.cairn.threads.Threads;
import org.agrona.ErrorHandler;

/**
 * Records that a running member has begun to require MACs, on a thread of its own, because the Sequencer must not wait for an fsync. If the
 * write fails, or a crash comes first, the next start accepts unauthenticated peers until all have authenticated again.
 */
final class ProofMarkerWrite implements AutoCloseable {
    private final AuthRequiredMarker marker;
    private final ErrorHandler errorHandler;
    private volatile Thread thread;

    ProofMarkerWrite(final AuthRequiredMarker marker, final ErrorHandler errorHandler) {
        this.marker = marker;
        this.errorHandler = errorHandler;
    }

    /** Call this at most once. */
    void start() {
        try {
            thread = Threads.daemon(this::write, "cairn-proof-marker");
            thread.start();
        } catch (final OutOfMemoryError noThread) {
            errorHandler.onError(noThread);
        }
    }

    private void write() {
        try {
            marker.require();
        } catch (final RuntimeException ex) {
            errorHandler.onError(ex);
        }
    }

    /** Waits for the write, which must end before the directory is unlocked. */
    @Override
    public void close() {
        if (thread != null) {
            Threads.joinUninterruptibly(thread);
        }
    }
}
