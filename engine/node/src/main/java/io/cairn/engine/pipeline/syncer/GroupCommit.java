package io.cairn.engine.pipeline.syncer;

import java.util.function.IntSupplier;

/**
 * Decides when the fsync of a group commit begins. Callers answered by one fsync send their next commands at nearly the same time. An fsync for the
 * first of them would make the others wait for two fsyncs, and double the work. So an fsync begins once as many entries wait as the previous one
 * covered, or at the latest a few fsync durations (up to a limit) after the previous one began. A lone caller never waits, and neither does the first
 * caller after an idle period.
 *
 * <p>Pipelined load gains nothing from that delay. It is recognized by the entries that queue up during an fsync: if there are enough, the next fsync
 * begins at once. A backlog of several batches is appended first, for at most the duration of the last fsync. Otherwise a slow disk would commit only
 * one batch per fsync.
 *
 * <p>Under those rules alone, blocking callers settle into two alternating groups, and each command takes two fsyncs. So an fsync also waits, for at
 * most one fsync duration, for callers that have their reply and are still waking up.
 *
 * <p>Only the start of an fsync is delayed, so durability is unaffected. Owner: the Syncer.
 */
final class GroupCommit {
    /** The longest delay, in typical fsync durations. It keeps the delay short on a fast device. */
    private static final int DELAY_SYNCS_MAX = 3;
    /** The typical fsync duration is a moving average over about this many samples. An outlier counts as at most twice the average. */
    private static final int AVERAGE_SAMPLES = 16;
    private static final int QUEUED_GROUP_MIN = 8;
    /** This many new entries in one duty cycle suggest that the Sequencer stopped at its batch limit and has more requests queued. */
    private static final int BACKLOG_ENTRIES = 128;

    private final long waitMaxNs;
    private final IntSupplier blockedCallers;
    /** The moving average of the fsync duration; 0 before the first fsync. */
    private long typicalSyncNs;
    /** With {@link #syncEndNs} and {@link #lastGroupEntries}, describes the last fsync: when it ran and how many entries it covered. */
    private long syncStartNs;
    private long lastGroupEntries;
    private long syncEndNs;
    /** The waiting entries at the last call of {@link #isSyncDue}; 0 if there was no call since the last fsync. */
    private long seenEntries;
    /** True if at least {@link #QUEUED_GROUP_MIN} entries were waiting at the first call after the last fsync. */
    private boolean hasQueuedUp;
    /** True if the last call of {@link #isSyncDue} found that the Sequencer was still appending a backlog. */
    private boolean isDraining;

    /**
     * @param waitMaxNs the longest time between two fsyncs while entries wait; 0 never delays an fsync.
     * @param blockedCallers supplies the number of threads inside a blocking command, answered or not.
     */
    GroupCommit(final long waitMaxNs, final IntSupplier blockedCallers) {
        this.waitMaxNs = waitMaxNs;
        this.blockedCallers = blockedCallers;
    }

    /**
     * Returns true if the fsync should begin now.
     *
     * @param waiting the number of entries that are not yet durable; at least 1.
     */
    boolean isSyncDue(final long waiting, final long nowNs) {
        hasQueuedUp |= seenEntries == 0 && waiting >= QUEUED_GROUP_MIN;
        isDraining = waitMaxNs > 0 && waiting - seenEntries >= BACKLOG_ENTRIES && nowNs - syncEndNs < syncEndNs - syncStartNs;
        seenEntries = waiting;
        if (nowNs - syncEndNs < Math.min(waitMaxNs, typicalSyncNs) && lastGroupEntries > 0 && waiting < blockedCallers.getAsInt()) {
            return false;
        }
        final boolean isGathered = hasQueuedUp || waiting >= lastGroupEntries;
        final boolean isOverdue = nowNs - syncStartNs >= Math.min(waitMaxNs, DELAY_SYNCS_MAX * typicalSyncNs);
        return !isDraining && (isGathered || isOverdue);
    }

    /** Returns true if the fsync is delayed to append queued requests, and false if it waits for more callers. */
    boolean isDraining() {
        return isDraining;
    }

    /** Records a completed fsync and the number of entries that it covered. */
    void onSynced(final long startNs, final long endNs, final long entries) {
        final long tookNs = endNs - startNs;
        typicalSyncNs += typicalSyncNs == 0 ? tookNs : (Math.min(tookNs, 2 * typicalSyncNs) - typicalSyncNs) / AVERAGE_SAMPLES;
        syncStartNs = startNs;
        lastGroupEntries = entries;
        syncEndNs = endNs;
        seenEntries = 0;
        hasQueuedUp = false;
    }

    long typicalSyncNs() {
        return typicalSyncNs;
    }
}
