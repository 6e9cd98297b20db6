package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.signal.Sleep;
import io.cairn.engine.storage.NodeStorage;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a node's {@link Sleep} begins, and ends it for anything but a command. Ticks do not keep a node awake, so one whose keys have a time
 * to live sleeps between them. Runs on the Snapshotter.
 */
final class SleepSchedule {
    /** Longer than the pauses within the Snapshotter's work, such as its wait for a shrinking state to settle. */
    private static final long QUIET_NS = TimeUnit.MILLISECONDS.toNanos(1_500);
    /** A shared timer may be this part of its delay late, so a deadline is approached in steps. */
    private static final int EARLY_DIVISOR = 16;

    private final Sleep sleep;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final NodeStorage storage;
    /** When the node was last seen in use. */
    private long activeNs;
    /** The values of {@link #activity} and of {@code isIdle} at the last park. */
    private volatile long seenActivity;
    private boolean wasIdle;
    /** When the current park ends, unless it is signalled. */
    private long parkEndNs;

    SleepSchedule(final PipelinePositions positions, final PipelineCounts counts, final NodeStorage storage, final long nowNs) {
        this.positions = positions;
        this.counts = counts;
        this.storage = storage;
        sleep = positions.sleep;
        activeNs = nowNs;
        parkEndNs = nowNs;
        sleep.watch(() -> activity() != seenActivity);
    }

    /** Returns a sum that changes when the node is used, or a reader finds damage. It takes no lock. */
    private long activity() {
        final boolean isDamaged = storage.state().tables().arena().memory().isDamaged() || storage.snapshots().damage().hasSuspects();
        final long damage = (isDamaged ? 1 : 0) + storage.log().repairs().lastDamagedIndex();
        return counts.commands.get() + storage.cache().missCount() + storage.log().diskBytes() + counts.sleptNs.get() + damage;
    }

    /** Keeps the node awake if the duty cycle that began at {@code nowNs} has done work, or was signalled during a sleep. */
    void onCycle(final long nowNs, final int work) {
        if (work > 0 || nowNs - parkEndNs < 0) {
            stayAwake(nowNs);
        }
    }

    private void stayAwake(final long nowNs) {
        activeNs = nowNs;
        parkEndNs = nowNs;
        sleep.end();
    }

    /**
     * Returns the Snapshotter's park timeout.
     *
     * @param awakeNs the timeout on a node that is awake.
     * @param dueNs   the time until the Snapshotter's next deadline; 0 if it waits for something else.
     * @param isIdle  true after {@code snapshot.trigger.idle}, when the other agents begin to free disk space.
     */
    long parkNs(final long nowNs, final long awakeNs, final long dueNs, final boolean isIdle) {
        if (!sleep.isAllowed()) {
            return awakeNs;
        }
        final long commands = counts.commands.get();
        final long activity = activity();
        if (activity != seenActivity || isIdle != wasIdle || dueNs <= 0 || positions.isClosing) {
            seenActivity = activity;
            wasIdle = isIdle;
            stayAwake(nowNs);
        }
        if (nowNs - activeNs < QUIET_NS) {
            return awakeNs;
        }
        sleep.begin(commands);
        final long parkNs = Math.min(Sleep.PARK_MAX_NS, dueNs - dueNs / EARLY_DIVISOR);
        parkEndNs = nowNs + parkNs;
        return parkNs;
    }
}
