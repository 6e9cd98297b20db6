package io.cairn.engine.node.events;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.Reason;
import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/**
 * What the Snapshotter has to say, on its own thread.
 */
public final class SnapshotEvents {
    private static final long SPACE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final EventLog log;
    private boolean hasReportedSpace;
    private long reportedSpaceNs;

    public SnapshotEvents(final EventLog log) {
        this.log = log;
    }

    /**
     * A snapshot was published.
     *
     * @param durationNs  from the decision to the publication.
     * @param copiedBytes of live pages that it has copied from older files.
     * @param nowNs       monotonic time.
     */
    public void onTaken(final long durationNs, final SnapshotManifest manifest, final Reason reason, final long copiedBytes, final long nowNs) {
        final double compression = (double)manifest.liveBytes() / Math.max(1, manifest.liveStoredBytes());
        log.tell(EventTopic.SNAPSHOT, level(reason, nowNs), "took " + (manifest.isIncremental() ? "an incremental" : "a") + " snapshot at entry " +
            manifest.index() + ": " + EventText.bytes(manifest.lengthBytes()) + " in " + EventText.duration(durationNs) + " (" +
            EventText.bytes(copiedBytes) + " copied from older files, compression " + EventText.ratio(compression) + "), because " + reason.text());
    }

    /** A short volume can call for many small snapshots a second. */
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

    /**
     * A compaction begins that nobody has requested.
     *
     * @param wasteBytes that it is expected to free.
     */
    public void onCompactionBegun(final Reason reason, final long wasteBytes) {
        // On a short volume one may follow each snapshot, whose line gives the same reason.
        log.tell(EventTopic.SNAPSHOT, reason == Reason.SPACE ? Level.DEBUG : Level.INFO,
            "compacting to free about " + EventText.bytes(wasteBytes) + ", because " + reason.text());
    }

    /** The fallback was given up for lack of space, or is kept again. */
    public void onFallback(final boolean isDropped, final long freeBytes) {
        if (isDropped) {
            log.tell(EventTopic.WARNING, Level.WARN, "gave up the fallback snapshot, because the volume has only " + EventText.bytes(freeBytes) +
                " free: damage to the newest snapshot now needs a backup or another member; delete data or free space");
        } else {
            log.tell(EventTopic.WARNING, Level.INFO, "keeping a fallback snapshot again: the volume has " + EventText.bytes(freeBytes) + " free");
        }
    }

    /**
     * A snapshot could not be taken, sent or installed.
     *
     * @param cause why, and the way out.
     */
    public void onFailed(final Throwable cause) {
        log.tell(EventTopic.SNAPSHOT, Level.WARN, EventText.of(cause) + "; the log is kept, and the snapshot is tried again", cause);
    }

    /**
     * Another member has installed what it was sent.
     *
     * @param index         last entry of it.
     * @param isIncremental true when that was what the member lacked, false when it was the whole.
     */
    public void onSent(final int peer, final long index, final long bytes, final boolean isIncremental) {
        log.tell(EventTopic.SNAPSHOT, Level.INFO,
            "sent member " + peer + (isIncremental ? " an incremental snapshot" : " a snapshot") +
                " up to entry " + index + ": " + EventText.bytes(bytes));
    }

    /**
     * A transfer ended before its time.
     *
     * @param why as the sender knows it.
     */
    public void onNotSent(final int peer, final String why) {
        log.tell(EventTopic.SNAPSHOT, Level.DEBUG, "a snapshot did not reach member " + peer + ", and is sent again if it still needs one: " + why);
    }

    /**
     * A snapshot of another member is the state here.
     *
     * @param index last entry of it.
     */
    public void onInstalled(final long index) {
        log.tell(EventTopic.SNAPSHOT, Level.INFO, "installed a snapshot of another member, up to entry " + index);
    }

    /**
     * Something on the disk is not what was written.
     *
     * @param finding what, where, and the way out.
     */
    public void onDamage(final Throwable finding) {
        log.tell(EventTopic.WARNING, Level.WARN, EventText.of(finding), finding);
    }
}
