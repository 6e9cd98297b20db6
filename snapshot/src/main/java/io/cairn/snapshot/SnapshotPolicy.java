package io.cairn.snapshot;

import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.PlanLimits;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.plan.Reason;
import io.cairn.snapshot.plan.SnapshotHistory;

/**
 * Decides when the next snapshot is due: entries, log bytes, log bytes relative to the last snapshot's size, time, or on demand, whichever comes
 * first. A value of 0 switches a trigger off.
 *
 * <p>Pure: it is fed with positions and times and keeps no clock. A snapshot that failed is tried again after a back-off that doubles from
 * {@code backOffMinNs} to {@code backOffMaxNs}; only a demand made after the failure cuts that short. While a snapshot is in progress nothing is
 * due.
 *
 * <p>Log bytes are a monotone position (bytes ever appended), not the size of a directory, so that releasing log does not move the trigger.
 *
 * <p>Owner: the thread that drives the Snapshotter. Not thread safe.
 *
 * @deprecated the engine also plans for the replay time and the free space. This is a view of its planner that knows only the triggers.
 */
@Deprecated
public final class SnapshotPolicy {
    /** What made a snapshot due. */
    public enum Trigger {
        /** Nothing did. */
        NONE,
        /** As many entries as configured were applied since the last one. */
        ENTRIES,
        /** As many log bytes as configured were written since the last one. */
        BYTES,
        /** The log since the last one has grown to the configured multiple of its size. */
        RATIO,
        /** The last one is as old as configured, and something was applied since. */
        TIME,
        /** The log's disk is full, and a snapshot lets some of the log go. */
        LOG_FULL,
        /** Somebody asked for it. */
        ON_DEMAND,
        /** Changed pages fill their share of the cache. */
        DIRTY,
        /** The log since the last one would take too long to replay, or the node is idle and has time to shorten it. */
        REPLAY
    }

    private final PlanLimits limits;
    private final SnapshotHistory history;
    private final Measurements now = new Measurements();
    private final Plan plan = new Plan();

    /**
     * A policy; the settings are validated here, once.
     *
     * @param settings what triggers.
     * @param nowNs    monotonic time; the time trigger counts from here until the first snapshot, {@link #restored} or {@link #countsSince}.
     * @throws IllegalArgumentException naming the value that is wrong.
     */
    public SnapshotPolicy(final Settings settings, final long nowNs) {
        limits = new PlanLimits(
            notNegative("entries", settings.entries), notNegative("bytes", settings.bytes), (int)notNegative("ratioPercent", settings.ratioPercent),
            notNegative("ratioFloorBytes", settings.ratioFloorBytes), notNegative("intervalNs", settings.intervalNs), 0, 0, false, false);
        if (settings.backOffMaxNs < notNegative("backOffMinNs", settings.backOffMinNs)) {
            throw new IllegalArgumentException(
                "backOffMaxNs=" + settings.backOffMaxNs + " is below backOffMinNs=" + settings.backOffMinNs + ": give at least the same value");
        }
        history = new SnapshotHistory(settings.backOffMinNs, settings.backOffMaxNs, nowNs);
    }

    /**
     * The state was restored from a snapshot (or is empty: index 0).
     *
     * @param index         last included index.
     * @param logBytes      the log position to count from.
     * @param snapshotBytes size of that snapshot and its chain, 0 when there is none.
     * @param nowNs         monotonic time.
     */
    public void restored(final long index, final long logBytes, final long snapshotBytes, final long nowNs) {
        history.restored(index, logBytes, snapshotBytes, nowNs);
        now.isFailing = false;
    }

    /**
     * The time trigger counts from before this start, or a node that restarts more often than the interval would never take a snapshot. The wall
     * clock may have been set meanwhile: what seems to be of the future, or older than the interval, is due, which is one snapshot too many at worst,
     * since that one is dated anew.
     *
     * @param sinceMs wall clock when the last snapshot was taken, or the log begun where there is none.
     * @param epochMs wall clock.
     * @param nowNs   monotonic time.
     */
    public void countsSince(final long sinceMs, final long epochMs, final long nowNs) {
        history.countsSince(sinceMs, epochMs, limits.intervalNs(), nowNs);
    }

    /**
     * Which snapshot is the newest now: one that was found damaged no longer counts, and neither do the entries it saved.
     *
     * @param index last included index of the newest snapshot, 0 when there is none.
     */
    public void newest(final long index) {
        history.newest(index);
    }

    /**
     * Has the log no room left, so that a snapshot is due which lets some of it go?
     *
     * @param value counts until it is said otherwise.
     */
    public void logFull(final boolean value) {
        now.isLogFull = value;
    }

    /**
     * Do changed pages fill their share of the cache?
     *
     * @param value counts until it is set again.
     */
    public void dirty(final boolean value) {
        now.isCacheDirty = value;
    }

    /** Asks for a snapshot to shorten the replay. Unlike a demand it respects the back-off, and a snapshot in progress satisfies it. */
    public void shortenReplay() {
        now.isFailing = true;
    }

    /**
     * Do changed pages fill their share of the cache?
     *
     * @return what {@link #dirty(boolean)} was told last.
     */
    public boolean isDirty() {
        return now.isCacheDirty;
    }

    /** Asks for a snapshot as soon as none is in progress; it is forgotten when nothing was applied since the last one. */
    public void demand() {
        history.demand();
    }

    /**
     * Is a snapshot due?
     *
     * @param appliedIndex highest index in the state.
     * @param logBytes     bytes ever appended to the log.
     * @param nowNs        monotonic time.
     * @return the first trigger that fires, or {@link Trigger#NONE}.
     */
    public Trigger evaluate(final long appliedIndex, final long logBytes, final long nowNs) {
        history.measure(appliedIndex, logBytes, nowNs, now);
        Planner.plan(limits, now, plan);
        if (plan.action != Plan.Action.SNAPSHOT) {
            return Trigger.NONE;
        }
        return plan.reason == Reason.RETRY ? Trigger.REPLAY : Trigger.valueOf(plan.reason.name());
    }

    /** A snapshot has begun: nothing is due until it is published, failed or cancelled. A demand made so far is served by it. */
    public void begun() {
        history.begun();
    }

    /**
     * A snapshot was published.
     *
     * @param index         its last included index.
     * @param logBytes      the log position when its root was frozen.
     * @param snapshotBytes size of what restoring it reads: its files and those of its chain.
     * @param nowNs         monotonic time.
     */
    public void published(final long index, final long logBytes, final long snapshotBytes, final long nowNs) {
        history.published(index, logBytes, snapshotBytes, nowNs);
        now.isFailing = false;
    }

    /**
     * A snapshot failed: the next try waits.
     *
     * @param nowNs monotonic time.
     */
    public void failed(final long nowNs) {
        history.failed(nowNs);
    }

    /** A snapshot was cancelled, which is nobody's fault: no back-off. */
    public void cancelled() {
        history.cancelled();
    }

    /**
     * How many snapshots failed in a row.
     *
     * @return 0 after a success.
     */
    public int failures() {
        return history.failures();
    }

    private static long notNegative(final String name, final long value) {
        if (value < 0) {
            throw new IllegalArgumentException("snapshot " + name + "=" + value + " is negative: give 0 to switch it off");
        }
        return value;
    }

    /** What triggers; 0 switches a trigger off. Times in ns, sizes in bytes. */
    public static final class Settings {
        private long entries = 0;
        private long bytes = 1L << 30;
        private int ratioPercent = 200;
        private long ratioFloorBytes = 64L << 20;
        private long intervalNs = 0;
        private long backOffMinNs = 1_000_000_000L;
        private long backOffMaxNs = 300_000_000_000L;

        /** The defaults: 1 GiB of log, or log of twice the last snapshot's size once that is 64 MiB; back-off from 1 s to 5 min. */
        public Settings() {
        }

        /**
         * Entries applied since the last one.
         *
         * @param value entries, 0 = off.
         * @return this.
         */
        public Settings entries(final long value) {
            entries = value;
            return this;
        }

        /**
         * Log bytes since the last one.
         *
         * @param value bytes, 0 = off.
         * @return this.
         */
        public Settings bytes(final long value) {
            bytes = value;
            return this;
        }

        /**
         * Log bytes since the last one relative to its size.
         *
         * @param percent 100 = as much log as the snapshot has bytes, 0 = off.
         * @return this.
         */
        public Settings ratioPercent(final int percent) {
            ratioPercent = percent;
            return this;
        }

        /**
         * The ratio does not fire below this much log, so that a small state is not written all the time.
         *
         * @param value bytes.
         * @return this.
         */
        public Settings ratioFloorBytes(final long value) {
            ratioFloorBytes = value;
            return this;
        }

        /**
         * Age of the last one.
         *
         * @param value ns, 0 = off.
         * @return this.
         */
        public Settings intervalNs(final long value) {
            intervalNs = value;
            return this;
        }

        /**
         * Wait after the first failure.
         *
         * @param value ns.
         * @return this.
         */
        public Settings backOffMinNs(final long value) {
            backOffMinNs = value;
            return this;
        }

        /**
         * Longest wait after failures.
         *
         * @param value ns, at least the first wait.
         * @return this.
         */
        public Settings backOffMaxNs(final long value) {
            backOffMaxNs = value;
            return this;
        }
    }
}
