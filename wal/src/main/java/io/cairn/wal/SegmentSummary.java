package io.cairn.wal;

import java.nio.file.Path;

/**
 * One segment file as found by {@link WalInspector}.
 *
 * @param segmentId the segment id, which changes when the file is recycled; -1 if the header is invalid.
 * @param baseIndex the index of the first entry, or -1 if the segment is unused or damaged.
 * @param lastIndex the index of the last intact entry, or {@code baseIndex - 1} if there is none; -1 if the header is invalid.
 * @param entryCount the number of intact entries.
 * @param segmentBytes the length of the file.
 * @param usedBytes the offset at which the last intact entry ends.
 * @param generation the truncation generation in which the segment was first used.
 * @param createdMs the time at which the segment was prepared, in milliseconds since the epoch.
 * @param problem the reason why the segment is {@link State#DAMAGED}, or null in any other state.
 * @hidden
 */
public record SegmentSummary(
    Path file,
    State state,
    long segmentId,
    long baseIndex,
    long lastIndex,
    long entryCount,
    long segmentBytes,
    long usedBytes,
    long generation,
    long createdMs,
    String problem) {
    /** The stage of its life cycle that a segment file is in. */
    public enum State {
        /** The segment is prepared and empty. */
        SPARE,

        /** The segment is in use, but still has a spare's file name. */
        BEGUN,

        /** The segment has its final name and no footer, so it is normally the last one of the log. */
        ACTIVE,

        /** The segment has ended and has a valid footer. */
        SEALED,

        /** The segment's header or file length is invalid. */
        DAMAGED
    }
}
