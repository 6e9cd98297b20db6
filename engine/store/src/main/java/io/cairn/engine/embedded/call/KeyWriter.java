package io.cairn.engine.embedded.call;

/**
 * Runs blocking writes of one key without allocating. A table calls it directly, because the JIT compiler inlines only so many frames of the way to
 * the tree.
 */
public abstract sealed class KeyWriter permits LocalCommands, StoreConnection {
    /** Probes the stack, so that an overflow happens here and not in the middle of work that other callers depend on. */
    abstract void requireStack();

    /** Returns the write's log index, and throws unless it has succeeded. */
    public abstract long write(KeyCall write);
}
