package io.cairn.fsm.page;

/**
 * A fatal error in the page store: an invariant is violated, or the arena ran out of pages during a change. The in-memory state may be partially
 * modified, so the node must stop. The message describes the remedy, if there is one.
 */
public class PageStateException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a message that should state what failed, where, and how to recover. */
    public PageStateException(final String message) {
        super(message);
    }

    static void check(final boolean holds, final String message) {
        if (!holds) {
            throw new PageStateException(message);
        }
    }
}
