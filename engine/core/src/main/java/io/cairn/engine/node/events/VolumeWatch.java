package io.cairn.engine.node.events;

import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/**
 * Logs when the volume becomes full and when it has space again. A volume that keeps crossing the limit is reported at most once in ten seconds.
 *
 * <p>The Snapshotter calls {@link #onVolume}, and the monitor thread calls {@link #tick}.
 */
public final class VolumeWatch {
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    private final EventLog log;
    private volatile boolean isFull;
    private volatile long fullCount;
    private volatile long freeWhenFullBytes;
    private volatile long freeBytes;
    private long reportedCount;
    private boolean isReportedFull;
    private long reportedNs;

    public VolumeWatch(final EventLog log) {
        this.log = log;
    }

    /** Records that the volume has become full, so that writes that add data are rejected, or that it has space again. */
    public void onVolume(final boolean isFullNow, final long freeNowBytes) {
        freeBytes = freeNowBytes;
        isFull = isFullNow;
        if (isFullNow) {
            freeWhenFullBytes = freeNowBytes;
            fullCount++;
        }
    }

    /** Logs any change that {@link #onVolume} has recorded. */
    public void tick(final long nowNs) {
        final long count = fullCount;
        if (!isReportedFull && count != reportedCount && (reportedCount == 0 || nowNs - reportedNs >= INTERVAL_NS)) {
            log.tell(EventTopic.WARNING, Level.WARN, "the volume is full, and writes that add data are refused with NO_SPACE: the last " +
                EventText.bytes(freeWhenFullBytes) + " are kept for snapshots and deletes; delete data or free space");
            isReportedFull = true;
            reportedNs = nowNs;
        }
        if (isReportedFull) {
            reportedCount = count;
            if (!isFull) {
                log.tell(EventTopic.WARNING, Level.INFO, "the volume has room again (" + EventText.bytes(freeBytes) + " free): writes are accepted");
                isReportedFull = false;
            }
        }
    }
}
