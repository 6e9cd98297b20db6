package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.disk.FileRefusal;
import org.slf4j.event.Level;

/**
 * Logs when the log becomes full, damaged or repaired, and when the host was suspended, based on the agents' counters. Owned by the monitor thread.
 */
final class HostWatch {
    private final EventLog log;
    private final WriteAheadLog wal;
    private final PipelineCounts counts;
    private final boolean isMember;
    private boolean isFull;
    private boolean isDamaged;
    private long repairedBefore;
    private long sleptNs;

    /** @param isMember true in a cluster, where another member can take over as leader if the disk is full. */
    HostWatch(final EventLog log, final WriteAheadLog wal, final PipelineCounts counts, final boolean isMember) {
        this.log = log;
        this.wal = wal;
        this.counts = counts;
        this.isMember = isMember;
    }

    void tick() {
        checkLogSpace();
        checkLogDamage();
        final long slept = counts.sleptNs.get();
        if (slept > sleptNs) {
            log.emit(EventTopic.WARNING, Level.WARN,
                "this machine slept for " + EventText.duration(slept - sleptNs) + ": keys and sessions expire as if it had not");
            sleptNs = slept;
        }
    }

    private void checkLogSpace() {
        final boolean isFullNow = wal.allocator().isOutOfSpace();
        if (isFullNow && !isFull) {
            final String noInodes = FileRefusal.describeLackOfInodes(wal.allocator().spaceFailure());
            final String cause = wal.allocator().isOutOfDescriptors() ?
                "the log cannot open a segment, because no file descriptor is left: close files or raise 'ulimit -n'; " :
                noInodes != null ? noInodes + "; " : "the disk of the log is full: free some space; ";
            log.emit(EventTopic.WARNING, Level.WARN, cause +
                (isMember ? "another member takes over as leader if possible" : "writes are refused until then, reads continue"));
        } else if (isFull && !isFullNow) {
            log.emit(EventTopic.WARNING, Level.INFO, "the disk of the log has room again");
        }
        isFull = isFullNow;
    }

    private void checkLogDamage() {
        final long ranges = counts.faultyRanges.get();
        final long repaired = counts.repairedRecords.get();
        if (ranges > 0 && !isDamaged) {
            log.emit(EventTopic.RECOVERY, Level.WARN, "the log is damaged in " + ranges + (ranges == 1 ? " place" : " places") +
                ": fetching the damaged entries from other members");
        } else if (ranges == 0 && repaired > repairedBefore) {
            log.emit(EventTopic.RECOVERY, Level.INFO,
                "the log is repaired: " + (repaired - repairedBefore) + " damaged records were fetched from other members");
            repairedBefore = repaired;
        }
        isDamaged = ranges > 0;
    }
}
