package io.cairn.bench.timeline;

/**
 * The kind of an operation in a {@link LatencyTrace}.
 *
 * @param isWrite true if it can wait for a write stall, or for an fsync on another thread.
 */
public record TracedOperation(String name, boolean isWrite) {
}
