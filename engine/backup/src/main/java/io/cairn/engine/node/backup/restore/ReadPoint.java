package io.cairn.engine.node.backup.restore;

import io.cairn.engine.node.backup.BackupCatalog;
import org.agrona.concurrent.EpochClock;

import java.time.Instant;

/**
 * The earlier point at which a backup is read in place.
 *
 * @param index the last entry to include, unless there is a time.
 * @param time the entries logged up to this time are included; or null.
 * @param stopsClock true to judge expiry as of that point, and false to judge it as of now, as a restored node would.
 */
public record ReadPoint(long index, Instant time, boolean stopsClock) {
    /** Returns the last entry to include, and throws if the backup does not cover it. */
    public long indexIn(final BackupCatalog backup) {
        return time == null ? backup.planUntil(null, index).index() : backup.indexAt(time);
    }

    /** Returns the wall clock by which rows expire. A time before the last entry counts as the time of that entry. */
    public EpochClock clockOr(final EpochClock running) {
        if (!stopsClock) {
            return running;
        }
        return () -> time == null ? 0 : time.toEpochMilli();
    }
}
