package io.cairn.snapshot;

/**
 * Thrown if a snapshot cannot be started, written or read. A running node survives it: the node keeps its log, counts the error and retries. If a
 * restore throws it, the node must not start from that state.
 */
public final class SnapshotException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message tells the operator what failed and how to fix it. */
    public SnapshotException(final String message) {
        super(message);
    }

    /** Creates an exception with a message for the operator and the underlying cause. */
    public SnapshotException(final String message, final Throwable cause) {
        super(message, cause);
    }
}
