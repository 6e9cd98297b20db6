package io.cairn.engine.node.backup.source;

import io.cairn.engine.node.backup.LogSource;
import io.cairn.engine.storage.ClockFile;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * The snapshots and log that a backup reads from.
 *
 * @param directory the data directory whose log after the newest snapshot is copied too, or null if the backup ends at that snapshot.
 * @param indexMin the index that the newest snapshot must include.
 * @param currentAtMs the source has every write acknowledged before this wall-clock time; 0 if that was not confirmed.
 * @param clockOffsetMs log time minus wall-clock time, or {@link ClockFile#UNKNOWN}.
 * @param holds tells a source in this process which files are open.
 * @param onSuspect tells a running source the name of a snapshot that seems damaged, or {@code SuspectMarkers.LOG}.
 * @param home the source's directory, or null if it is on another machine.
 * @param id its {@code SourceId}.
 */
public record BackupSource(
    StorageIo io, Path snapshots, LogSource log, DirectorySource directory, long indexMin, long currentAtMs, long clockOffsetMs,
    SnapshotCopy.Holds holds, Consumer<String> onSuspect, Path home, long id) {
    /** Clock offsets below this value are within the measurement error, and are recorded as 0. */
    private static final long OFFSET_MIN_MS = 1_000;

    /**
     * Returns the smallest offset between log time and the wall clock that is consistent with a source's answer, or {@link ClockFile#UNKNOWN}.
     *
     * @param logTimeMs the log time that the source reported, or {@link ClockFile#UNKNOWN}.
     * @param askedMs the wall-clock time before the request.
     * @param answeredMs the wall-clock time after the response.
     */
    public static long offsetMs(final long logTimeMs, final long askedMs, final long answeredMs) {
        return logTimeMs == ClockFile.UNKNOWN ? logTimeMs : logTimeMs - Math.max(askedMs, Math.min(logTimeMs, answeredMs));
    }

    /** Returns {@code leastMs} if it exceeds the offset by more than the measurement error, and otherwise the offset. */
    public static long raised(final long offsetMs, final long leastMs) {
        return leastMs >= offsetMs + OFFSET_MIN_MS ? leastMs : offsetMs;
    }

    /** Returns true for a data directory of which only the snapshots are left. */
    public boolean hasLostItsLog() {
        return log == LogSource.NONE && home != null && !home.equals(snapshots);
    }

    /** Returns the clock offset to record in the backup, or {@code previousMs} if the source's offset is unknown. */
    public long clockOffsetMsOr(final long previousMs) {
        return clockOffsetMs == ClockFile.UNKNOWN ? previousMs : Math.abs(clockOffsetMs) < OFFSET_MIN_MS ? 0 : clockOffsetMs;
    }
}
