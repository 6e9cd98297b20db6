package io.cairn.snapshot.plan;

/**
 * Tracks what the {@link Planner} needs to know about past snapshots: the log position of the newest one, pending requests, and the backoff after
 * failures. The caller supplies all times. Owned by the Snapshotter.
 */
public final class SnapshotHistory {
    private static final long NS_PER_MS = 1_000_000L;
    /** Caps the backoff while writes are being rejected because the cache or the volume is full, so that a recovered disk is noticed quickly. */
    private static final long URGENT_BACKOFF_MAX_NS = 4_000 * NS_PER_MS;

    private final long backoffMinNs;
    private final long backoffMaxNs;

    private long index;
    private long logBytes;
    private long chainBytes;
    private long timeNs;
    private long backoffNs;
    private long failedNs;
    private int failures;
    private boolean isWriting;
    private boolean isRequested;

    /** The backoff doubles from {@code backoffMinNs} up to {@code backoffMaxNs}. Until there is a snapshot, its age counts from {@code nowNs}. */
    public SnapshotHistory(final long backoffMinNs, final long backoffMaxNs, final long nowNs) {
        this.backoffMinNs = backoffMinNs;
        this.backoffMaxNs = backoffMaxNs;
        timeNs = nowNs;
    }

    /** Records that the state was restored from a snapshot, or is empty. {@code logPosition} counts bytes of log and never decreases. */
    public void onRestored(final long snapshotIndex, final long logPosition, final long snapshotBytes, final long nowNs) {
        index = snapshotIndex;
        logBytes = logPosition;
        chainBytes = snapshotBytes;
        timeNs = nowNs;
    }

    /**
     * Backdates the snapshot's age to before this start. Otherwise a node that restarts more often than the interval would never take a snapshot. The
     * wall clock may have been changed, so a time in the future counts as a full interval.
     */
    public void backdate(final long sinceMs, final long epochMs, final long intervalNs, final long nowNs) {
        final boolean isWithin = sinceMs <= epochMs && epochMs - sinceMs < intervalNs / NS_PER_MS;
        timeNs = nowNs - (isWithin ? (epochMs - sinceMs) * NS_PER_MS : intervalNs);
    }

    /** Lowers the newest snapshot's index after a snapshot was found damaged, so that the entries it covered count towards the triggers again. */
    public void lowerNewestIndex(final long snapshotIndex) {
        index = Math.min(index, snapshotIndex);
    }

    /** Requests a snapshot, ignoring any backoff. The request is dropped if nothing was applied since the last snapshot. */
    public void request() {
        isRequested = true;
    }

    /** Records that a snapshot has started, which satisfies all requests so far. */
    public void onStarted() {
        isWriting = true;
        isRequested = false;
    }

    public void onPublished(final long snapshotIndex, final long logPosition, final long snapshotBytes, final long nowNs) {
        onRestored(snapshotIndex, logPosition, snapshotBytes, nowNs);
        isWriting = false;
        backoffNs = 0;
        failures = 0;
    }

    public void onFailed(final long nowNs) {
        isWriting = false;
        failures++;
        backoffNs = backoffNs == 0 ? backoffMinNs : backoffNs > backoffMaxNs / 2 ? backoffMaxNs : 2 * backoffNs;
        failedNs = nowNs;
    }

    /** Records that the snapshot was cancelled, which causes no backoff. */
    public void onCancelled() {
        isWriting = false;
    }

    /** Returns the number of consecutive failed snapshots. */
    public int failures() {
        return failures;
    }

    /** Fills in the history's fields of {@code now}. The backoff is capped if {@code isUrgent}, because writes are being refused. */
    public void measure(final long appliedIndex, final long logPosition, final long nowNs, final boolean isUrgent, final Measurements now) {
        now.entries = appliedIndex - index;
        isRequested &= isWriting || now.entries > 0;
        now.logBytes = Math.max(0, logPosition - logBytes);
        now.chainBytes = chainBytes;
        now.ageNs = nowNs - timeNs;
        now.isWriting = isWriting;
        now.isRequested = isRequested;
        now.isBackingOff = failures > 0 && nowNs - failedNs < (isUrgent ? Math.min(backoffNs, URGENT_BACKOFF_MAX_NS) : backoffNs);
    }
}
