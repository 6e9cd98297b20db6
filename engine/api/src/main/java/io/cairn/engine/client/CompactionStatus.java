package io.cairn.engine.client;

/**
 * The progress or result of a compaction.
 *
 * @param writtenBytes the snapshot bytes written so far.
 * @param totalBytes the total bytes to write; an estimate until the compaction ends.
 * @param diskBytesBefore the size of the snapshots and log when the compaction began, excluding preallocated log segments.
 * @param diskBytes their size now, or when the compaction ended.
 */
public record CompactionStatus(long writtenBytes, long totalBytes, long diskBytesBefore, long diskBytes) {
}
