package io.cairn.engine.node.backup;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Reads log entries in batches for a backup, from a local disk or a remote member. Not thread-safe. */
@FunctionalInterface
public interface LogSource {
    /** A log source that always returns an empty batch. */
    LogSource NONE = (fromIndex, toIndex) -> new UnsafeBuffer(0, 0);

    /**
     * Reads a batch of consecutive entries that starts at {@code fromIndex} and ends at or before {@code toIndex}.
     *
     * @return a buffer that is valid until the next call; empty if the first entry is compacted, damaged or not written yet.
     */
    DirectBuffer read(long fromIndex, long toIndex);
}
