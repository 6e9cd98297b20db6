package io.cairn.engine.client;

/**
 * Thrown if a stream cannot continue exactly from its {@link StreamPosition}: the store was restored, a power loss has undone the entry, or what
 * follows it is no longer stored. Discard what you derived from the stream, read the state again, and subscribe from the position of that read.
 */
public class PositionLostException extends EngineException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message gives the cause and the remedy. */
    public PositionLostException(final String message) {
        super(message);
    }
}
