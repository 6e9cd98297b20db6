package io.cairn.engine.pipeline.syncer;

import java.util.function.IntSupplier;

/**
 * When the next force of a group of commands begins. Callers that were answered by one force come back together, but not at the same instant: who
 * forces for the first of them lets all others wait for that force and then for their own, and processor and device work twice. So a force begins
 * when as many entries wait as the last one covered, and at the latest some time after the last one began: a few times what a force takes, within
 * a bound. A single caller never waits, since the last force covered one entry; neither does who comes when nothing was forced for that long.
 *
 * <p>Load that does not wait for its replies gains nothing from this: each group would only be held back until it is as large as the one before. Such
 * load shows in the entries that queue up during an fsync. Where they are already a good group, the next fsync begins at once. A backlog of
 * several batches is appended first, for at most as long as the last fsync took, or a slow disk would commit only one batch per fsync.
 *
 * <p>By those rules alone, blocking callers settle into two groups that take turns, and each command takes two fsyncs. So an fsync also waits for
 * callers that have their reply and are still waking up, for at most as long as an fsync takes.
 *
 * <p>Only the beginning of a force is put off, so nothing is acknowledged that is not forced. Owned by the Syncer.
 */
final class GroupCommit {
    /** A device that is quick must not be waited for much longer than it takes. */
    private static final int FORCES_MAX = 3;
    /** What a force takes is learned slowly, and an outlier counts as no more than twice that. */
    private static final int MEMORY = 16;
    private static final int QUEUED_GROUP_MIN = 8;
    /** So many new entries in one duty cycle suggest that the Sequencer stopped at its batch limit and has more to take. */
    private static final int BACKLOG_ENTRIES = 128;

    private final long waitMaxNs;
    private final IntSupplier blockedCallers;
    private long usualForceNs;
    private long beganNs;
    private long lastEntries;
    private long endedNs;
    private long seenEntries;
    private boolean hasQueuedUp;
    private boolean isDraining;

    /**
     * @param waitMaxNs      longest time between two fsyncs while entries wait; 0 fsyncs at once.
     * @param blockedCallers how many threads are inside a blocking command, answered or not.
     */
    GroupCommit(final long waitMaxNs, final IntSupplier blockedCallers) {
        this.waitMaxNs = waitMaxNs;
        this.blockedCallers = blockedCallers;
    }

    /**
     * @param waiting entries that are not forced, at least one.
     * @param nowNs   monotonic clock.
     * @return whether to force now.
     */
    boolean isComplete(final long waiting, final long nowNs) {
        hasQueuedUp |= seenEntries == 0 && waiting >= QUEUED_GROUP_MIN;
        isDraining = waitMaxNs > 0 && waiting - seenEntries >= BACKLOG_ENTRIES && nowNs - endedNs < endedNs - beganNs;
        seenEntries = waiting;
        if (nowNs - endedNs < Math.min(waitMaxNs, usualForceNs) && lastEntries > 0 && waiting < blockedCallers.getAsInt()) {
            return false;
        }
        return !isDraining && (hasQueuedUp || waiting >= lastEntries || nowNs - beganNs >= Math.min(waitMaxNs, FORCES_MAX * usualForceNs));
    }

    /** @return whether the group is incomplete because requests are queued, and not because callers are yet to come. */
    boolean isDraining() {
        return isDraining;
    }

    /**
     * @param startNs when the force began.
     * @param endNs   when it was over.
     * @param entries how many it covered.
     */
    void forced(final long startNs, final long endNs, final long entries) {
        final long tookNs = endNs - startNs;
        usualForceNs += usualForceNs == 0 ? tookNs : (Math.min(tookNs, 2 * usualForceNs) - usualForceNs) / MEMORY;
        beganNs = startNs;
        lastEntries = entries;
        endedNs = endNs;
        seenEntries = 0;
        hasQueuedUp = false;
    }

    long usualForceNs() {
        return usualForceNs;
    }
}
