package io.cairn.snapshot.plan;

/**
 * What the {@link Planner} needs to know of earlier snapshots: where the newest one was frozen, requests, and the backoff after failures. It keeps
 * no clock. Owner: the Snapshotter.
 */
public final class SnapshotHistory {
    private static final long NS_PER_MS = 1_000_000L;
    /** Writes are refused once changed pages fill the cache or the volume, so a disk that has room again must be noticed soon. */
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
    private boolean isDemanded;

    /** The backoff doubles from the first value to the second. Age counts from now until a snapshot is known. */
    public SnapshotHistory(final long backoffMinNs, final long backoffMaxNs, final long nowNs) {
        this.backoffMinNs = backoffMinNs;
        this.backoffMaxNs = backoffMaxNs;
        timeNs = nowNs;
    }

    /** The state was restored from a snapshot, or is empty. Log bytes are a position that only grows. */
    public void restored(final long snapshotIndex, final long logPosition, final long snapshotBytes, final long nowNs) {
        index = snapshotIndex;
        logBytes = logPosition;
        chainBytes = snapshotBytes;
        timeNs = nowNs;
    }

    /**
     * Counts the age from before this start, or a node that restarts more often than the interval would never take a snapshot. The wall clock may
     * have been set meanwhile, so a time in the future counts as a whole interval.
     */
    public void countsSince(final long sinceMs, final long epochMs, final long intervalNs, final long nowNs) {
        final boolean isWithin = sinceMs <= epochMs && epochMs - sinceMs < intervalNs / NS_PER_MS;
        timeNs = nowNs - (isWithin ? (epochMs - sinceMs) * NS_PER_MS : intervalNs);
    }

    /** A snapshot that was found damaged no longer counts, and neither do the entries that it saved. */
    public void newest(final long snapshotIndex) {
        index = Math.min(index, snapshotIndex);
    }

    /** Asks for a snapshot despite any backoff. The request is forgotten if nothing was applied since the last one. */
    public void demand() {
        isDemanded = true;
    }

    /** Serves the requests made so far. */
    public void begun() {
        isWriting = true;
        isDemanded = false;
    }

    public void published(final long snapshotIndex, final long logPosition, final long snapshotBytes, final long nowNs) {
        restored(snapshotIndex, logPosition, snapshotBytes, nowNs);
        isWriting = false;
        backoffNs = 0;
        failures = 0;
    }

    public void failed(final long nowNs) {
        isWriting = false;
        failures++;
        backoffNs = backoffNs == 0 ? backoffMinNs : backoffNs > backoffMaxNs / 2 ? backoffMaxNs : 2 * backoffNs;
        failedNs = nowNs;
    }

    /** Without a backoff. */
    public void cancelled() {
        isWriting = false;
    }

    /** @return how many snapshots have failed in a row. */
    public int failures() {
        return failures;
    }

    /** Fills in what it knows. The state of the cache and of the volume must be filled in already. */
    public void measure(final long appliedIndex, final long logPosition, final long nowNs, final Measurements now) {
        now.entries = appliedIndex - index;
        isDemanded &= isWriting || now.entries > 0;
        now.logBytes = Math.max(0, logPosition - logBytes);
        now.chainBytes = chainBytes;
        now.ageNs = nowNs - timeNs;
        now.isWriting = isWriting;
        now.isDemanded = isDemanded;
        final boolean isUrgent = now.isCacheDirty || now.isFull;
        now.isBackingOff = failures > 0 && nowNs - failedNs < (isUrgent ? Math.min(backoffNs, URGENT_BACKOFF_MAX_NS) : backoffNs);
    }
}
