package io.cairn.engine.pipeline.clock;

import io.cairn.engine.node.storage.ClockFile;
import io.cairn.engine.pipeline.link.SyncerRequests;

import java.util.concurrent.TimeUnit;

/**
 * Has the distance between log time and the wall clock written down, whenever it has changed, and before this member can lead by it. Owner: the
 * Sequencer; the Syncer writes.
 *
 * <p>Crash argument: a member that dies without having written the distance down cannot tell at its next start how long it was off. So it takes no
 * entry that could make it a leader before the distance is on the disk: not the first of a term of its own, and of another leader none that completes
 * what is committed. Entries before that one leave it behind the others, who do not vote for it. A distance by which it led, or followed, in a
 * cluster that never came to be says nothing about the next: as long as the log is empty it does not count, and it has left the disk before the first
 * entry of another member is taken. What is left is a crash in the milliseconds after such a member was brought up by a snapshot.
 */
public final class ClockKeeper {
    private static final long CHANGE_MIN_MS = 250;
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);
    /** In a row, before the member goes on without. */
    private static final int TRIES = 5;

    private final SyncerRequests requests;
    private long keptMs;
    /** Whether a member with this log could tell how long it was off, or its disk does not let it. */
    private boolean isSettled;
    /** Whether a distance that does not count any more may still be on the disk. */
    private boolean isForgetting;
    private boolean isAsked;
    private boolean isFailed;
    private int failures;
    private long askedMs;
    private long notBeforeNs;

    /** @param keptMs log time minus wall clock when this node ran last, or {@link ClockFile#UNKNOWN}. */
    public ClockKeeper(final SyncerRequests requests, final long keptMs) {
        this.requests = requests;
        this.keptMs = keptMs;
        isSettled = keptMs != ClockFile.UNKNOWN;
    }

    /** Nothing is left in the log of what the distance was taken from. */
    public void forget() {
        isForgetting |= keptMs != ClockFile.UNKNOWN || isAsked && askedMs != ClockFile.UNKNOWN;
        isSettled = false;
        keptMs = ClockFile.UNKNOWN;
    }

    /** @return false while a distance that was to be forgotten may still be on the disk. */
    public boolean isForgotten(final long nowNs) {
        if (isForgetting) {
            takeAnswer(nowNs);
            if (isForgetting && !isAsked) {
                ask(ClockFile.UNKNOWN);
            }
        }
        return !isForgetting;
    }

    /**
     * By the clock: write down what has changed.
     *
     * @param offsetMs log time minus wall clock, or {@link ClockFile#UNKNOWN}.
     */
    public void onTime(final long offsetMs, final long nowNs) {
        takeAnswer(nowNs);
        if (!isForgotten(nowNs)) {
            return;
        }
        final boolean isNews = offsetMs != ClockFile.UNKNOWN && (keptMs == ClockFile.UNKNOWN || Math.abs(offsetMs - keptMs) >= CHANGE_MIN_MS);
        if (isNews && !isAsked && (!isFailed || nowNs - notBeforeNs >= 0)) {
            ask(offsetMs);
        }
    }

    /**
     * An entry is to be logged with which this member could come to lead.
     *
     * @param offsetMs log time minus wall clock, as far as that entry tells.
     * @return false while it has to wait for the disk.
     */
    public boolean isKept(final long offsetMs, final long nowNs) {
        if (!isSettled && isForgotten(nowNs)) {
            takeAnswer(nowNs);
            if (!isSettled && !isAsked) {
                ask(offsetMs);
            }
        }
        return isSettled;
    }

    private void ask(final long offsetMs) {
        isAsked = true;
        askedMs = offsetMs;
        requests.clock.submit(offsetMs);
    }

    /** A disk that does not take it is no reason to stop: whoever needs the disk more says what is wrong with it. */
    private void takeAnswer(final long nowNs) {
        if (!isAsked || !requests.clock.isDone()) {
            return;
        }
        isAsked = false;
        isFailed = !requests.clock.result();
        failures = isFailed ? failures + 1 : 0;
        notBeforeNs = nowNs + RETRY_NS;
        if (isForgetting) {
            isForgetting = (isFailed || askedMs != ClockFile.UNKNOWN) && failures < TRIES;
            return;
        }
        isSettled |= !isFailed || failures >= TRIES;
        keptMs = isFailed ? keptMs : askedMs;
    }
}
