package io.cairn.engine.client;

/** Thrown if a request was rejected or its outcome is unknown. */
public sealed class KeyValueException extends RuntimeException permits TransactionConflictException {
    private static final long serialVersionUID = 1L;

    private final int status;

    /** Creates an exception with the standard message for a {@link ReplyStatus}. */
    public KeyValueException(final int status) {
        super(ReplyStatus.name(status) + ": " + ReplyStatus.explain(status));
        this.status = status;
    }

    /** Creates an exception with a {@link ReplyStatus} and a message that gives the problem and its remedy. */
    public KeyValueException(final int status, final String message) {
        super(ReplyStatus.name(status) + ": " + message);
        this.status = status;
    }

    /** Wraps an exception from another thread, so that the stack trace shows the caller that waited for the request. */
    public KeyValueException(final KeyValueException cause) {
        super(cause.getMessage(), cause);
        this.status = cause.status;
    }

    /** Returns the {@link ReplyStatus} code. */
    public int status() {
        return status;
    }
}
