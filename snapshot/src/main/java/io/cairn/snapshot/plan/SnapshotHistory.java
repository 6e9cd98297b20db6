package io.cairn.snapshot.plan;

/**
 * What the {@link Planner} needs to know about past snapshots: the position of the newest one, pending requests, and the backoff after failures. The
 * caller reports how each snapshot begins and ends, and supplies all times. Owned by the Snapshotter.
 */
public final class SnapshotHistory {
    private static final long NS_PER_MS = 1_000_000L;
    /** Caps the backoff while writes are being rejected because the cache or the volume is full, so that a recovered disk is noticed quickly. */
    private static final long URGENT_BACKOFF_MAX_NS = 4_000 * NS_PER_MS;
    /** Room that returns within this time of a failure is taken for that of the failed snapshot's own files. */
    private static final long FAILED_FILES_FREED_NS = 100 * NS_PER_MS;

    private final PlanLimits limits;
    private final Measurements input;
    /** The newest snapshot's index, the log position of its capture, and the time from which its age counts. */
    private long snapshotIndex;
    private long snapshotLogPosition;
    private long snapshotNs;
    /** The time of the first plan. It is valid once {@link #hasPlanned} is true. */
    private long startNs;
    private boolean hasPlanned;
    /** The number of consecutive failed snapshots, and when the last one failed. */
    private int failures;
    private long failedNs;
    /** True if a snapshot did not fit at some time during this backoff, which then ends once one does. Otherwise the log would take that room. */
    private boolean hasLackedRoom;

    SnapshotHistory(final PlanLimits limits, final Measurements input) {
        this.limits = limits;
        this.input = input;
    }

    /** Records that the state was restored from a snapshot, or is empty. {@code logPosition} counts bytes of log and never decreases. */
    public void onRestored(final long index, final long logPosition, final long chainBytes, final long nowNs) {
        snapshotIndex = index;
        snapshotLogPosition = logPosition;
        snapshotNs = nowNs;
        input.chainBytes = chainBytes;
    }

    /**
     * Backdates the snapshot's age to before this start. Otherwise a node that restarts more often than the interval would never take a snapshot. The
     * wall clock may have been changed, so a time in the future counts as a full interval.
     */
    public void backdate(final long sinceMs, final long epochMs, final long nowNs) {
        final boolean isWithin = sinceMs <= epochMs && epochMs - sinceMs < limits.intervalNs() / NS_PER_MS;
        snapshotNs = nowNs - (isWithin ? (epochMs - sinceMs) * NS_PER_MS : limits.intervalNs());
    }

    /** Lowers the newest snapshot's index after a snapshot was found damaged, so that the entries it covered count towards the triggers again. */
    public void lowerNewestIndex(final long index) {
        snapshotIndex = Math.min(snapshotIndex, index);
    }

    /** Requests a snapshot, ignoring any backoff. The request is dropped if nothing was applied since the last snapshot. */
    public void requestSnapshot() {
        input.isRequested = true;
    }

    /** Records that a snapshot has started, which satisfies all requests so far. */
    public void onStarted() {
        input.isWriting = true;
        input.isRequested = false;
    }

    /** The snapshot's age includes the time for which the pace has held it back, or the pace would delay the next one. */
    public void onPublished(final long index, final long logPosition, final long chainBytes, final long nowNs) {
        final long heldNs = input.elapsedNs - input.writingNs;
        onRestored(index, logPosition, chainBytes, nowNs - heldNs);
        input.isWriting = false;
        failures = 0;
    }

    public void onFailed(final long nowNs) {
        input.isWriting = false;
        failures++;
        failedNs = nowNs;
        hasLackedRoom = false;
    }

    /** Records that the snapshot was cancelled, which causes no backoff. */
    public void onCancelled() {
        input.isWriting = false;
    }

    public int failures() {
        return failures;
    }

    /** Fills in the measurements that count from the newest snapshot or the last failure. {@code hasRoom} tells whether a snapshot would fit. */
    void measure(final long index, final long logPosition, final long nowNs, final boolean isVolumeFull, final boolean hasRoom) {
        input.entries = index - snapshotIndex;
        input.isRequested &= input.isWriting || input.entries > 0;
        input.logBytes = Math.max(0, logPosition - snapshotLogPosition);
        input.ageNs = nowNs - snapshotNs;
        startNs = hasPlanned ? startNs : nowNs;
        hasPlanned = true;
        input.uptimeNs = nowNs - startNs;
        final long urgentMaxNs = input.isCacheDirty || isVolumeFull ? URGENT_BACKOFF_MAX_NS : Long.MAX_VALUE;
        final double backoffNs = Math.min(Math.scalb((double)limits.backoffMinNs(), failures - 1), Math.min(limits.backoffMaxNs(), urgentMaxNs));
        hasLackedRoom |= !hasRoom && nowNs - failedNs >= FAILED_FILES_FREED_NS;
        input.isBackingOff = failures > 0 && nowNs - failedNs < backoffNs && !(hasLackedRoom && hasRoom);
    }
}
