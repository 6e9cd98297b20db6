package io.cairn.fsm.page;

/**
 * Thrown if an uncached page cannot be read from its file or fails its checksum. If a read throws it, the state is unchanged. If a write throws it,
 * the state may be partially modified and must be restored from another snapshot.
 */
public final class DamagedPageException extends PageStateException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a message that should name the file and the page. */
    public DamagedPageException(final String message) {
        super(message);
    }
}
