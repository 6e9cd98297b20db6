package io.cairn.engine.pipeline.clock;

import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.storage.ClockFile;

import java.util.concurrent.TimeUnit;

/**
 * Persists the offset between log time and the wall clock whenever it changes, and before this member can become leader. Owner: the Sequencer; the
 * Syncer performs the write.
 *
 * <p>Crash argument: a member that crashes without a stored offset cannot tell at restart how long it was down. So until the offset is durable, the
 * member appends no entry that could let it lead: neither the first entry of its own term, nor an entry that brings it up to the leader's commit
 * index. Without those entries its log is behind, and the others refuse to vote for it.
 *
 * <p>An offset from a cluster whose bootstrap never completed is meaningless in the next cluster. It is ignored while the log is empty, and is erased
 * from disk before the first entry from another member is accepted. One gap remains: a crash within milliseconds after such a member has caught up
 * through a snapshot.
 */
public final class ClockOffsetWriter {
    private static final long CHANGE_MIN_MS = 250;
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);
    /** After this many consecutive failed writes, the member continues without a stored offset. */
    private static final int ATTEMPTS_MAX = 5;

    private final SyncerRequests requests;
    /** The offset that was last stored, or UNKNOWN if there is none or it has been discarded. */
    private long storedMs;
    /** True once the offset is stored, or storing it has been given up. */
    private boolean isSettled;
    /** True while an obsolete offset may still be on disk. */
    private boolean isErasing;
    /** True from submitting a write of {@link #pendingMs} until its result is collected. At most one write is pending. */
    private boolean isWritePending;
    /** True if the last write failed, which is exactly when {@link #failureCount} is not 0. */
    private boolean hasFailed;
    /** The number of consecutive failed writes. */
    private int failureCount;
    private long pendingMs;
    /** After a failed write, {@link #onTime} does not retry before this time. */
    private long notBeforeNs;

    /** @param storedMs the stored offset (log time minus wall-clock time), or {@link ClockFile#UNKNOWN}. */
    public ClockOffsetWriter(final SyncerRequests requests, final long storedMs) {
        this.requests = requests;
        this.storedMs = storedMs;
        isSettled = storedMs != ClockFile.UNKNOWN;
    }

    /** Discards the offset, because the log entries from which it was derived are gone. */
    public void discard() {
        isErasing |= storedMs != ClockFile.UNKNOWN || isWritePending && pendingMs != ClockFile.UNKNOWN;
        isSettled = false;
        storedMs = ClockFile.UNKNOWN;
    }

    /** Erases a discarded offset from disk. Returns false until that is done. */
    public boolean ensureErased(final long nowNs) {
        if (isErasing) {
            collectResult(nowNs);
            if (isErasing && !isWritePending) {
                submitWrite(ClockFile.UNKNOWN);
            }
        }
        return !isErasing;
    }

    /**
     * Stores the offset if it has changed noticeably. Called periodically.
     *
     * @param offsetMs log time minus wall-clock time, or {@link ClockFile#UNKNOWN}.
     */
    public void onTime(final long offsetMs, final long nowNs) {
        collectResult(nowNs);
        if (!ensureErased(nowNs)) {
            return;
        }
        final boolean hasChanged = offsetMs != ClockFile.UNKNOWN && (storedMs == ClockFile.UNKNOWN || Math.abs(offsetMs - storedMs) >= CHANGE_MIN_MS);
        final boolean isBackingOff = hasFailed && nowNs - notBeforeNs < 0;
        if (hasChanged && !isWritePending && !isBackingOff) {
            submitWrite(offsetMs);
        }
    }

    /**
     * Ensures that an offset is stored before this member appends an entry that could let it lead.
     *
     * @param offsetMs that entry's log time minus wall-clock time.
     * @return false while the entry must wait for the write.
     */
    public boolean ensureStored(final long offsetMs, final long nowNs) {
        if (!isSettled && ensureErased(nowNs)) {
            collectResult(nowNs);
            if (!isSettled && !isWritePending) {
                submitWrite(offsetMs);
            }
        }
        return isSettled;
    }

    private void submitWrite(final long offsetMs) {
        isWritePending = true;
        pendingMs = offsetMs;
        requests.clock.submit(offsetMs);
    }

    /** Collects the result of a write. A failure is not fatal here; the log or the snapshots will report a faulty disk. */
    private void collectResult(final long nowNs) {
        if (!isWritePending || !requests.clock.isDone()) {
            return;
        }
        isWritePending = false;
        hasFailed = !requests.clock.result();
        failureCount = hasFailed ? failureCount + 1 : 0;
        notBeforeNs = nowNs + RETRY_NS;
        if (isErasing) {
            isErasing = (hasFailed || pendingMs != ClockFile.UNKNOWN) && failureCount < ATTEMPTS_MAX;
            return;
        }
        isSettled |= !hasFailed || failureCount >= ATTEMPTS_MAX;
        storedMs = hasFailed ? storedMs : pendingMs;
    }
}
