package io.cairn.engine.node.events;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.plan.Reason;
import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/** Logs events about taking, sending and installing snapshots. Called on the Snapshotter's thread. */
public final class SnapshotEvents {
    private static final long SPACE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final EventLog log;
    private boolean hasReportedSpace;
    private long reportedSpaceNs;

    public SnapshotEvents(final EventLog log) {
        this.log = log;
    }

    /**
     * Logs a published snapshot.
     *
     * @param durationNs the time from the decision to take the snapshot until its publication.
     * @param copiedBytes the size of the live pages copied from older snapshot files.
     */
    public void onTaken(final long durationNs, final SnapshotManifest manifest, final Reason reason, final long copiedBytes, final long nowNs) {
        final double compression = (double)manifest.liveBytes() / Math.max(1, manifest.liveStoredBytes());
        log.emit(EventTopic.SNAPSHOT, level(reason, nowNs), "took " + (manifest.isIncremental() ? "an incremental" : "a") + " snapshot at entry " +
            manifest.index() + ": " + EventText.bytes(manifest.lengthBytes()) + " in " + EventText.duration(durationNs) + " (" +
            EventText.bytes(copiedBytes) + " copied from older files, compression " + EventText.ratio(compression) + "), because " + reason.text());
    }

    /**
     * Returns the log level for a snapshot. Low disk space can trigger many small snapshots per second, so only one of those per second is logged at
     * INFO.
     */
    Level level(final Reason reason, final long nowNs) {
        if (reason == Reason.SPACE) {
            if (hasReportedSpace && nowNs - reportedSpaceNs < SPACE_INTERVAL_NS) {
                return Level.DEBUG;
            }
            hasReportedSpace = true;
            reportedSpaceNs = nowNs;
        }
        return Level.INFO;
    }

    /** Logs that snapshots keep writing the same pages, and the cache size that would end it. */
    public void onCacheTooSmall(final long changedBytes, final long cacheBytes) {
        log.emit(EventTopic.SNAPSHOT, Level.WARN, "snapshots keep rewriting the same " + EventText.bytes(changedBytes) +
            " of pages, because changed pages may fill only 3/8 of the cache; set state.cache.size=" + Math.max(1, cacheBytes >> 20) + "m or more");
    }

    /** Logs the start of an automatic compaction that is expected to free {@code wasteBytes}. */
    public void onCompactionBegun(final Reason reason, final long wasteBytes) {
        // If disk space is low, a compaction may follow every snapshot, whose message already gives that reason.
        log.emit(EventTopic.SNAPSHOT, reason == Reason.SPACE ? Level.DEBUG : Level.INFO,
            "compacting to free about " + EventText.bytes(wasteBytes) + ", because " + reason.text());
    }

    /** Logs that the fallback snapshot was dropped for lack of disk space, or is being kept again. */
    public void onFallback(final boolean isDropped, final long freeBytes) {
        if (isDropped) {
            log.emit(EventTopic.WARNING, Level.WARN, "gave up the fallback snapshot, because the volume has only " + EventText.bytes(freeBytes) +
                " free: damage to the newest snapshot now needs a backup or another member; delete data or free space");
        } else {
            log.emit(EventTopic.WARNING, Level.INFO, "keeping a fallback snapshot again: the volume has " + EventText.bytes(freeBytes) + " free");
        }
    }

    /** Logs that a snapshot could not be taken, sent or installed. */
    public void onFailed(final Throwable cause) {
        log.emit(EventTopic.SNAPSHOT, Level.WARN, EventText.describe(cause) + "; the log is kept, and the snapshot is tried again", cause);
    }

    /** Logs that a peer has installed the snapshot up to entry {@code index} that this member sent. */
    public void onSent(final int peer, final long index, final long bytes, final boolean isIncremental) {
        log.emit(EventTopic.SNAPSHOT, Level.INFO,
            "sent member " + peer + (isIncremental ? " an incremental snapshot" : " a snapshot") +
                " up to entry " + index + ": " + EventText.bytes(bytes));
    }

    /** Logs that sending a snapshot to a peer failed or was aborted. */
    public void onNotSent(final int peer, final String why) {
        log.emit(EventTopic.SNAPSHOT, Level.DEBUG, "a snapshot did not reach member " + peer + ", and is sent again if it still needs one: " + why);
    }

    /** Logs that this member has installed a peer's snapshot up to entry {@code index}. */
    public void onInstalled(final long index) {
        log.emit(EventTopic.SNAPSHOT, Level.INFO, "installed a snapshot of another member, up to entry " + index);
    }

    /** Logs that reads have repaired a snapshot file from its parity. */
    public void onRepair(final SnapshotFinding finding) {
        log.emit(EventTopic.WARNING, Level.WARN, finding + "; the node replaces the file, but check the disk");
    }

    public void onNotice(final String text) {
        log.emit(EventTopic.SNAPSHOT, Level.INFO, text);
    }

    /** Logs corruption found on disk. The exception's message gives the location and the remedy. */
    public void onDamage(final Throwable finding) {
        log.emit(EventTopic.WARNING, Level.WARN, EventText.describe(finding), finding);
    }
}
