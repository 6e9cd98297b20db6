package io.cairn.engine.embedded.live;

import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.OptimisticTree;

import java.util.NavigableMap;

/** A read of several rows, which is tried at ever newer versions of one tree until it succeeds. Owned by the calling thread. */
public interface ReadAttempt<T> {
    /**
     * Returns the result as of the version, or null after a conflict with the writer.
     *
     * @param buffered the buffered puts at that version. They and the log time must have been read before this call; see {@link LiveState}.
     */
    T read(LiveState state, OptimisticTree tree, NavigableMap<byte[], byte[]> buffered, long version, long timeMs);

    /** Returns true if further attempts are not worth their work. */
    default boolean isHopeless() {
        return false;
    }
}
