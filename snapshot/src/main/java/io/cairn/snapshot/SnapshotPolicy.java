package io.cairn.snapshot;

import io.cairn.snapshot.plan.FallbackMode;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.PlanLimits;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.plan.Reason;
import io.cairn.snapshot.plan.WriteLimit;

/**
 * Decides when the next snapshot is due. The triggers are entry count, log bytes, log bytes relative to the last snapshot's size, elapsed time, and
 * an explicit request. A value of 0 disables a trigger.
 *
 * <p>The caller supplies all positions and times. A failed snapshot is retried after a backoff that doubles from {@code backOffMinNs} to
 * {@code backOffMaxNs}; only a request made after the failure skips it. No trigger fires while a snapshot is in progress.
 *
 * <p>Log bytes count all bytes ever appended, so compacting the log does not affect the triggers. Not thread-safe.
 *
 * @deprecated the engine's planner also considers replay time and free disk space. This class exposes only its basic triggers.
 * @hidden
 */
@Deprecated
public final class SnapshotPolicy {
    /** The reason why a snapshot is due. */
    public enum Trigger {
        /** No snapshot is due. */
        NONE,
        /** The configured number of entries has been applied since the last snapshot. */
        ENTRIES,
        /** The configured number of log bytes has been written since the last snapshot. */
        BYTES,
        /** The log since the last snapshot has reached the configured multiple of that snapshot's size. */
        RATIO,
        /** The last snapshot has reached the configured age, and entries have been applied since. */
        TIME,
        /** The log's disk is full, and a snapshot would allow the log to be compacted. */
        LOG_FULL,
        /** A snapshot was explicitly requested. */
        ON_DEMAND,
        /** Dirty pages have filled their share of the page cache. */
        DIRTY,
        /** Replaying the log since the last snapshot would take too long, or the node is idle and can shorten the replay. */
        REPLAY
    }

    private final Planner planner;
    private final Measurements input;

    /**
     * Validates the settings and creates a policy.
     *
     * @param nowNs the monotonic time from which the time trigger counts, until the first snapshot, {@link #restored} or {@link #countsSince}.
     * @throws IllegalArgumentException if a setting is invalid.
     */
    public SnapshotPolicy(final Settings settings, final long nowNs) {
        final PlanLimits limits = new PlanLimits(
            notNegative("entries", settings.entries), notNegative("bytes", settings.bytes), (int)notNegative("ratioPercent", settings.ratioPercent),
            notNegative("ratioFloorBytes", settings.ratioFloorBytes), notNegative("intervalNs", settings.intervalNs), 0, 0, FallbackMode.NONE,
            false, settings.backOffMinNs, settings.backOffMaxNs);
        if (settings.backOffMaxNs < notNegative("backOffMinNs", settings.backOffMinNs)) {
            throw new IllegalArgumentException(
                "backOffMaxNs=" + settings.backOffMaxNs + " is below backOffMinNs=" + settings.backOffMinNs + ": give at least the same value");
        }
        planner = new Planner(limits, new WriteLimit());
        input = planner.input;
        planner.history.onRestored(0, 0, 0, nowNs);
    }

    /**
     * Records that the state was restored from a snapshot.
     *
     * @param index the last included index, or 0 for an empty state.
     * @param logBytes the log position from which the byte triggers count.
     * @param snapshotBytes the size of the snapshot and its chain, or 0 if there is none.
     */
    public void restored(final long index, final long logBytes, final long snapshotBytes, final long nowNs) {
        planner.history.onRestored(index, logBytes, snapshotBytes, nowNs);
        input.isFailing = false;
    }

    /**
     * Backdates the time trigger to before this start. Otherwise a node that restarts more often than the interval would never take a snapshot. If
     * the wall clock was changed and {@code sinceMs} is in the future or older than the interval, a snapshot is due at once, which costs at most one
     * extra snapshot.
     *
     * @param sinceMs the wall-clock time of the last snapshot, or of the start of the log if there is none.
     * @param epochMs the current wall-clock time.
     * @param nowNs the current monotonic time.
     */
    public void countsSince(final long sinceMs, final long epochMs, final long nowNs) {
        planner.history.backdate(sinceMs, epochMs, nowNs);
    }

    /**
     * Sets the index of the newest snapshot, or 0 if there is none. If a snapshot was found damaged, the entries that it covered count towards the
     * triggers again.
     */
    public void newest(final long index) {
        planner.history.lowerNewestIndex(index);
    }

    /** Sets whether the log is out of space, which makes a snapshot due so that the log can be compacted. */
    public void logFull(final boolean value) {
        planner.budget.use.isLogFull = value;
    }

    /** Sets whether dirty pages have filled their share of the page cache, which makes a snapshot due. */
    public void dirty(final boolean value) {
        input.isCacheDirty = value;
    }

    /**
     * Requests a snapshot to shorten the replay. Unlike {@link #demand()}, it respects the backoff and is satisfied by a snapshot already in
     * progress.
     */
    public void shortenReplay() {
        input.isFailing = true;
    }

    /** Returns the value last passed to {@link #dirty(boolean)}. */
    public boolean isDirty() {
        return input.isCacheDirty;
    }

    /** Requests a snapshot as soon as none is in progress. The request is dropped if nothing was applied since the last snapshot. */
    public void demand() {
        planner.history.requestSnapshot();
    }

    /**
     * Returns the first trigger that fires, or {@link Trigger#NONE} if no snapshot is due.
     *
     * @param logBytes the total bytes ever appended to the log.
     */
    public Trigger evaluate(final long appliedIndex, final long logBytes, final long nowNs) {
        planner.plan(appliedIndex, logBytes, nowNs);
        final Plan plan = planner.plan;
        if (plan.action != Plan.Action.SNAPSHOT) {
            return Trigger.NONE;
        }
        return plan.reason == Reason.RETRY ? Trigger.REPLAY : Trigger.valueOf(plan.reason.name());
    }

    /** Records that a snapshot has started, which satisfies all requests so far. No trigger fires until it is published, fails or is cancelled. */
    public void begun() {
        planner.history.onStarted();
    }

    /**
     * Records that a snapshot was published.
     *
     * @param index its last included index.
     * @param logBytes the log position at which its state was captured.
     * @param snapshotBytes the size of its files and those of its chain.
     */
    public void published(final long index, final long logBytes, final long snapshotBytes, final long nowNs) {
        planner.history.onPublished(index, logBytes, snapshotBytes, nowNs);
        input.isFailing = false;
    }

    /** Records that a snapshot failed, and starts the backoff. */
    public void failed(final long nowNs) {
        planner.history.onFailed(nowNs);
    }

    /** Records that a snapshot was cancelled, which causes no backoff. */
    public void cancelled() {
        planner.history.onCancelled();
    }

    /** Returns the number of consecutive failed snapshots. */
    public int failures() {
        return planner.history.failures();
    }

    private static long notNegative(final String name, final long value) {
        if (value < 0) {
            throw new IllegalArgumentException("snapshot " + name + "=" + value + " is negative: give 0 to switch it off");
        }
        return value;
    }

    /** The trigger thresholds, in nanoseconds and bytes. A value of 0 disables a trigger. */
    public static final class Settings {
        private long entries = 0;
        private long bytes = 1L << 30;
        private int ratioPercent = 200;
        private long ratioFloorBytes = 64L << 20;
        private long intervalNs = 0;
        private long backOffMinNs = 1_000_000_000L;
        private long backOffMaxNs = 300_000_000_000L;

        /**
         * Creates the defaults: a snapshot after 1 GiB of log, or after twice the last snapshot's size but at least 64 MiB, with a backoff from 1 s
         * to 5 min.
         */
        public Settings() {
        }

        /** Triggers a snapshot after this many applied entries; 0 disables the trigger. */
        public Settings entries(final long value) {
            entries = value;
            return this;
        }

        /** Triggers a snapshot after this many bytes of log; 0 disables the trigger. */
        public Settings bytes(final long value) {
            bytes = value;
            return this;
        }

        /** Triggers a snapshot when the new log reaches this percentage of the last snapshot's size; 0 disables the trigger. */
        public Settings ratioPercent(final int percent) {
            ratioPercent = percent;
            return this;
        }

        /** Sets the minimum bytes of log for the ratio trigger, so that a small state is not rewritten constantly. */
        public Settings ratioFloorBytes(final long value) {
            ratioFloorBytes = value;
            return this;
        }

        /** Triggers a snapshot when the last one reaches this age; 0 disables the trigger. */
        public Settings intervalNs(final long value) {
            intervalNs = value;
            return this;
        }

        /** Sets the backoff after the first failure. */
        public Settings backOffMinNs(final long value) {
            backOffMinNs = value;
            return this;
        }

        /** Sets the maximum backoff, which must be at least the initial one. */
        public Settings backOffMaxNs(final long value) {
            backOffMaxNs = value;
            return this;
        }
    }
}
