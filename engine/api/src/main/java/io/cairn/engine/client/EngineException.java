package io.cairn.engine.client;

/** Thrown if the engine cannot start or continue. The message is one line that gives the problem and its remedy. */
public class EngineException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message gives the problem and its remedy. */
    public EngineException(final String message) {
        super(message);
    }

    /** Creates an exception with a cause, whose message gives the problem and its remedy. */
    public EngineException(final String message, final Throwable cause) {
        super(message, cause);
    }
}
