package io.cairn.engine.status;

/** Thrown if the counters file cannot be created or read, or the endpoint cannot listen. The message is one line with the problem and its remedy. */
public final class StatusException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean noSpace;

    /** Creates an exception with a one-line message. */
    public StatusException(final String message) {
        this(message, false);
    }

    StatusException(final String message, final boolean noSpace) {
        super(message);
        this.noSpace = noSpace;
    }

    /** Returns true if the cause is a full disk. */
    public boolean isNoSpace() {
        return noSpace;
    }
}
