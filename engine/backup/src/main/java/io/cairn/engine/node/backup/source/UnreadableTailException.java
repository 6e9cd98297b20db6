package io.cairn.engine.node.backup.source;

/** Thrown if the log after a data directory's newest snapshot cannot be read. If the node is running, a retry from its next snapshot may succeed. */
public final class UnreadableTailException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UnreadableTailException(final String message) {
        super(message);
    }
}
