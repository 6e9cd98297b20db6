package io.cairn.engine.client;

/** Thrown if a write or a build would put a second row under one key of a unique {@link Index}. That write had no effect. */
public final class DuplicateKeyException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String indexName;

    /**
     * Internal: only an index throws this.
     *
     * @hidden
     */
    public DuplicateKeyException(final String indexName, final String message) {
        super(message);
        this.indexName = indexName;
    }

    /** Returns the name of the unique index. */
    public String indexName() {
        return indexName;
    }
}
