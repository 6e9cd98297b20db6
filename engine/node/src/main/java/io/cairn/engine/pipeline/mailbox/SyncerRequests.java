package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.storage.ClockFile;
import io.cairn.wal.io.StorageException;
import org.agrona.DirectBuffer;

import java.util.concurrent.locks.LockSupport;

/**
 * The requests that other agents make to the Syncer, which performs their blocking log I/O. The Sequencer submits to the {@linkplain RequestSlot
 * slots} and polls them for completion. Requests to fsync or compact the log are positions with one writer each.
 */
public final class SyncerRequests {
    /** Raft's term and vote. */
    public record HardState(long term, int vote) {
    }

    /** The last entry that an installed snapshot includes. */
    public record LastIncluded(long index, long term, int chain) {
    }

    /** Intact copies of {@code count} damaged records, starting at {@code index}. The buffer must not change until the request is done. */
    public record Repair(DirectBuffer records, long index, int count, int length) {
    }

    /** How many records were written and fsynced, and the {@link io.cairn.wal.LogRepair} result of the last one that was tried. */
    public record Repaired(int count, int result) {
    }

    public final RequestSlot<HardState, Void> hardState;
    /** Truncates the log, starting at the given index. Nothing may be appended until it is done. */
    public final RequestSlot<Long, Void> truncation;
    /** Discards the log and restarts it after an installed snapshot. Nothing may be appended until it is done. */
    public final RequestSlot<LastIncluded, Void> reset;
    /** Deletes the segments below the given index, although no snapshot of this member covers them. */
    public final RequestSlot<Long, Void> discard;
    /** Stores the configuration that the cluster was bootstrapped with, or the id of the cluster that added this member. */
    public final RequestSlot<byte[], Void> bootstrap;
    /** Stores log time minus wall-clock time, in milliseconds. The result is true if the write succeeded. */
    public final RequestSlot<Long, Boolean> clock;
    public final RequestSlot<Repair, Repaired> repair;
    /** Records that a log that had lost its tail again holds every acknowledged entry. */
    public final RequestSlot<Void, Void> endRecovered;
    /** Records that the log still has every entry that was acknowledged before an unclean stop. */
    public final RequestSlot<Void, Void> logVerified;

    /** The index up to which the Snapshotter needs the log fsynced. It never decreases. */
    private final Position snapshotSyncUpTo = new Position(0);
    /** The index up to which the Sequencer needs the log fsynced, or 0. */
    private final Position clientSyncUpTo = new Position(0);
    /** The log may be compacted below this index. It never decreases, and a published snapshot covered those entries when it was set. */
    private final Position compactBelow = new Position(0);
    /** The last value of {@link #compactBelow} that the Syncer has served. */
    private final Position compactedBelow = new Position(0);
    /** Like {@link #compactBelow}, but used only while space is short. */
    private final Position compactIfFullBelow = new Position(0);
    private final Position followersNeedFrom = new Position(Long.MAX_VALUE);
    private final Position currentFollowersNeedFrom = new Position(Long.MAX_VALUE);
    private final Wakeup wakeup;
    private final RequestSlot<?, ?>[] slots;
    /** The first configuration of a cluster that this member has bootstrapped since startup, or null. */
    private byte[] firstConfiguration;
    /** The Snapshotter's thread while it waits for {@link #snapshotSyncUpTo}. It also polls, so a lost update only delays it. */
    private volatile Thread snapshotter;

    public SyncerRequests(final Wakeup wakeup) {
        this.wakeup = wakeup;
        hardState = new RequestSlot<>(wakeup);
        truncation = new RequestSlot<>(wakeup);
        reset = new RequestSlot<>(wakeup);
        discard = new RequestSlot<>(wakeup);
        bootstrap = new RequestSlot<>(wakeup);
        clock = new RequestSlot<>(wakeup);
        repair = new RequestSlot<>(wakeup);
        endRecovered = new RequestSlot<>(wakeup);
        logVerified = new RequestSlot<>(wakeup);
        slots = new RequestSlot<?, ?>[] {hardState, truncation, reset, discard, bootstrap, clock, repair, endRecovered, logVerified};
    }

    /** Returns true if any slot awaits the Syncer. Called by the Sequencer. */
    public boolean isAnyPending() {
        for (final RequestSlot<?, ?> slot : slots) {
            if (!slot.isDone()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the number of requests served in all slots. Any thread may call this. */
    public long completedCount() {
        long count = 0;
        for (final RequestSlot<?, ?> slot : slots) {
            count += slot.completedCount();
        }
        return count;
    }

    /** Returns the Syncer's wake-up, for work that needs no request: entries to fsync, or suspected damage. */
    public Wakeup wakeup() {
        return wakeup;
    }

    /** Keeps a cluster's first configuration for the Applier, and submits the form that is stored to {@link #bootstrap}. Called by the Sequencer. */
    public void requestBootstrap(final byte[] configuration, final byte[] stored) {
        firstConfiguration = configuration;
        bootstrap.submit(stored);
    }

    public byte[] firstConfiguration() {
        return firstConfiguration;
    }

    /** Serves a waiting {@link #clock} request, and returns true if there was one. Called by the Syncer. */
    public boolean storeClock(final ClockFile file) {
        if (!clock.isDue()) {
            return false;
        }
        try {
            file.write(clock.request());
            clock.complete(true);
        } catch (final StorageException ex) {
            clock.complete(false);
        }
        return true;
    }

    /** Requests an fsync up to this index, regardless of the durability level. Called by the Snapshotter. */
    public void requestSnapshotSync(final long index) {
        if (index > snapshotSyncUpTo.getPlain()) {
            snapshotSyncUpTo.set(index);
            snapshotter = Thread.currentThread();
        }
        wakeup.signal();
    }

    /** Unparks the Snapshotter if the log is now as durable as it has requested. Called by the Sequencer, which each fsync wakes. */
    public void onDurable(final long index) {
        final Thread waiting = snapshotter;
        if (waiting != null && index >= snapshotSyncUpTo.get()) {
            snapshotter = null;
            LockSupport.unpark(waiting);
        }
    }

    /** Requests an fsync up to this index for a waiting client; 0 withdraws the request. Called by the Sequencer. */
    public void requestClientSync(final long index) {
        if (index != clientSyncUpTo.getPlain()) {
            clientSyncUpTo.set(index);
            wakeup.signal();
        }
    }

    /** Returns the highest index for which an fsync has been requested. */
    public long syncRequestedUpTo() {
        return Math.max(snapshotSyncUpTo.get(), clientSyncUpTo.get());
    }

    /** Requests compaction of the log below this index, because snapshots cover those entries. Called by the Snapshotter. */
    public void requestCompaction(final long belowIndex) {
        if (belowIndex > compactBelow.getPlain()) {
            compactBelow.set(belowIndex);
        }
        wakeup.signal();
    }

    /** Allows further compaction below this index if space is short. A verified snapshot covers those entries. Called by the Snapshotter. */
    public void requestCompactionIfFull(final long belowIndex) {
        compactIfFullBelow.set(belowIndex);
        wakeup.signal();
    }

    public long compactIfFullBelow() {
        return compactIfFullBelow.get();
    }

    public long compactBelow() {
        return compactBelow.get();
    }

    /** Publishes the first index that any follower lacks; {@link Long#MAX_VALUE} if this member leads no followers. Called by the Sequencer. */
    public void followersNeedFrom(final long index) {
        followersNeedFrom.set(index);
    }

    public long followersNeedFrom() {
        return followersNeedFrom.get();
    }

    /** Like {@link #followersNeedFrom(long)}, but counts only followers that lag by at most a few seconds. */
    public void currentFollowersNeedFrom(final long index) {
        currentFollowersNeedFrom.set(index);
    }

    public long currentFollowersNeedFrom() {
        return currentFollowersNeedFrom.get();
    }

    /** Reports that the Syncer has served the compaction request for this index. */
    public void onCompacted(final long belowIndex) {
        compactedBelow.set(belowIndex);
    }

    public long compactedBelow() {
        return compactedBelow.get();
    }
}
