package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.space.SpaceLedger;
import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/**
 * Logs when the volume becomes full, when it has space again, and when a command is refused although it is not full. Each kind is reported at most
 * once in ten seconds.
 *
 * <p>The Snapshotter calls {@link #onVolume}, and the monitor thread calls {@link #tick}.
 */
public final class VolumeWatch {
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    private final EventLog log;
    private final TimerWatch timers;
    private volatile boolean isFull;
    private volatile long fullCount;
    private volatile long freeWhenFullBytes;
    private volatile long reservedWhenFullBytes;
    private volatile long freeBytes;
    private long reportedCount;
    private boolean isReportedFull;
    private long reportedNs;
    private long seenRefusalCount;
    private long refusalReportedNs;
    private boolean hasReportedRefusal;

    public VolumeWatch(final EventLog log) {
        this.log = log;
        timers = new TimerWatch(log);
    }

    /** Records that the volume has become full, so that writes that add data are rejected, or that it has space again. */
    public void onVolume(final boolean isFullNow, final long freeNowBytes, final long reservedBytes) {
        freeBytes = freeNowBytes;
        isFull = isFullNow;
        if (isFullNow) {
            freeWhenFullBytes = freeNowBytes;
            reservedWhenFullBytes = reservedBytes;
            fullCount++;
        }
    }

    /** Logs any change that {@link #onVolume} has recorded, and the refusals that it does not explain. */
    public void tick(final long nowNs, final SpaceLedger ledger) {
        timers.tick(ledger.areTimersWaiting(), nowNs);
        final long refusalCount = ledger.demands.refusalCount;
        final boolean isUnexplained = refusalCount != seenRefusalCount && !isFull && !isReportedFull && fullCount == reportedCount;
        seenRefusalCount = refusalCount;
        if (isUnexplained && (!hasReportedRefusal || nowNs - refusalReportedNs >= INTERVAL_NS)) {
            log.emit(EventTopic.WARNING, Level.WARN, "a write was refused with NO_SPACE: " + ledger.explainRefusal());
            hasReportedRefusal = true;
            refusalReportedNs = nowNs;
        }

        final long count = fullCount;
        final boolean hasBecomeFull = !isReportedFull && count != reportedCount;
        if (hasBecomeFull && (reportedCount == 0 || nowNs - reportedNs >= INTERVAL_NS)) {
            log.emit(EventTopic.WARNING, Level.WARN, "the volume is full, and writes that add data are refused with NO_SPACE: " +
                EventText.bytes(freeWhenFullBytes) + " are free, " + EventText.bytes(reservedWhenFullBytes) + " are reserved for snapshots and " +
                "deletes, and at least " + EventText.bytes(Math.max(1, reservedWhenFullBytes - freeWhenFullBytes)) +
                " more are needed; delete data or free space");
            isReportedFull = true;
            reportedNs = nowNs;
        }
        if (isReportedFull) {
            reportedCount = count;
            if (!isFull) {
                log.emit(EventTopic.WARNING, Level.INFO, "the volume has room again (" + EventText.bytes(freeBytes) + " free): writes are accepted");
                isReportedFull = false;
            }
        }
    }
}
