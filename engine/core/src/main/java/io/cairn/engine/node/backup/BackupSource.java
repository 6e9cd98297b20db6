package io.cairn.engine.node.backup;

import io.cairn.engine.node.storage.ClockFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * What a backup reads.
 *
 * @param log           the source's entries.
 * @param directory     the data directory whose log after the newest snapshot is copied too; null if the snapshot is all there is to copy.
 * @param leastIndex    that the newest snapshot must include.
 * @param currentAtMs   the source has every write acknowledged before this wall-clock time; 0 if that was not confirmed.
 * @param clockOffsetMs log time minus wall clock, or {@link ClockFile#UNKNOWN}.
 */
public record BackupSource(
    StorageIo io, Path snapshots, LogSource log, DirectorySource directory, long leastIndex, long currentAtMs, long clockOffsetMs) {
    /** A smaller offset is within the error of measuring it. */
    private static final long OFFSET_MIN_MS = 1_000;

    /**
     * @param logTimeMs  that the source reported, or {@link ClockFile#UNKNOWN}.
     * @param askedMs    wall clock before it was asked.
     * @param answeredMs wall clock after it answered.
     * @return the smallest clock offset that explains the answer, or {@link ClockFile#UNKNOWN}.
     */
    public static long offsetMs(final long logTimeMs, final long askedMs, final long answeredMs) {
        return logTimeMs == ClockFile.UNKNOWN ? logTimeMs : logTimeMs - Math.max(askedMs, Math.min(logTimeMs, answeredMs));
    }

    /** The offset to record: that of the previous backup if the source knows none. */
    long clockOffsetMsOr(final long previousMs) {
        return clockOffsetMs == ClockFile.UNKNOWN ? previousMs : Math.abs(clockOffsetMs) < OFFSET_MIN_MS ? 0 : clockOffsetMs;
    }
}
