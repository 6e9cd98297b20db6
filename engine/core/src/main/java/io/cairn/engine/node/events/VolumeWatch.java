package io.cairn.engine.node.events;

import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/**
 * Reports that the volume is full, and that it has room again. A volume that keeps crossing the limit is reported once in ten seconds.
 *
 * <p>The Snapshotter calls {@link #onVolume}, the monitor's thread {@link #tick}.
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

    /** Writes that add data are refused from now on, or are accepted again. */
    public void onVolume(final boolean isFullNow, final long freeNowBytes) {
        freeBytes = freeNowBytes;
        isFull = isFullNow;
        if (isFullNow) {
            freeWhenFullBytes = freeNowBytes;
            fullCount++;
        }
    }

    /** @param nowNs monotonic time. */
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
