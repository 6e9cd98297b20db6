package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.local.LocalWrite;

/**
 * Runs the writes of an engine's stores on their callers' threads. Thread-safe. Both methods throw {@link StackOverflowError}, before the write is
 * accepted, if the stack has no room even to queue it.
 */
public interface StoreWriter {
    /**
     * Runs a blocking write. It is done afterwards, unless its deadline has passed, the thread was interrupted or the engine has failed; its
     * outcome is then unknown, and it must not be reused.
     */
    default void write(final LocalWrite write) {
        write(write, null);
    }

    /** @param onQueued runs on this thread before it waits, once no later write can overtake this one; null for none. */
    void write(LocalWrite write, Runnable onQueued);

    /**
     * Appends or queues an asynchronous write, once the {@code WriteWindow} has room. The engine's thread commits and applies it.
     *
     * @return false if its deadline has passed before there was room. Its listener is then never called.
     */
    boolean writeAsync(LocalWrite write);

    /** Queues an asynchronous write even if the {@code WriteWindow} is full. The caller must limit the number of such writes. */
    void writeBeyondWindow(LocalWrite write);
}
