package io.cairn.engine.client;

/**
 * Thrown if a log index comes from a different history than the store's current one. A restore or {@code cluster recover} starts a new history, in
 * which the same indices refer to different entries. Data derived from the old history must be read again.
 *
 * <p>A change stream also throws this if a power loss has undone the last entry that it passed. Both ids are then equal.
 */
public final class HistoryChangedException extends PositionLostException {
    private static final long serialVersionUID = 1L;

    private final long expectedId;
    private final long actualId;

    /**
     * Creates an exception that names both histories.
     *
     * @param what the holder of the index, such as "this watch".
     */
    public HistoryChangedException(final String what, final long expectedId, final long actualId) {
        super(what + " belongs to history " + Long.toHexString(expectedId) + ", but the store now has history " + Long.toHexString(actualId) +
            " (it was restored, recovered or replaced): read the current state and start again from there");
        this.expectedId = expectedId;
        this.actualId = actualId;
    }

    /** Creates an exception for an entry that a power loss has undone. */
    public HistoryChangedException(final StreamPosition undone) {
        super("the store no longer has entry " + undone.index() + " of term " + undone.term() +
            " (a power loss has undone it, which durability=group prevents): read the current state and start again from there");
        expectedId = undone.historyId();
        actualId = undone.historyId();
    }

    /** Returns the id of the history that the index came from. */
    public long expectedId() {
        return expectedId;
    }

    /** Returns the id of the store's current history. */
    public long actualId() {
        return actualId;
    }
}
