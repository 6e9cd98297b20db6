package io.cairn.engine.client;

/** Thrown if a stream cannot deliver the events of an entry. The stream stays at that entry. Query the state, and subscribe from its position. */
public final class EventGapException extends PositionLostException {
    private static final long serialVersionUID = 1L;

    private final long index;

    /**
     * Creates an exception that names the entry.
     *
     * @param reason completes "the events of entry N".
     */
    public EventGapException(final long index, final String reason) {
        super("the events of entry " + index + " " + reason + ": query the state, and subscribe after the position of the answer");
        this.index = index;
    }

    /** Returns the index of the first entry whose events are missing. */
    public long index() {
        return index;
    }
}
