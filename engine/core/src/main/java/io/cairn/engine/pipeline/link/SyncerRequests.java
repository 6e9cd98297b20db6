package io.cairn.engine.pipeline.link;

import io.cairn.engine.node.storage.ClockFile;
import io.cairn.wal.io.StorageException;
import org.agrona.DirectBuffer;

/**
 * What other agents ask of the Syncer, the only agent that may block on the log's device. The Sequencer submits to the {@linkplain RequestSlot slots}
 * and polls them for completion; requests to fsync or compact the log are positions with one writer each.
 */
public final class SyncerRequests {
    /** Raft's term and vote. */
    public record HardState(long term, int vote) {
    }

    /** The last entry that an installed snapshot includes. */
    public record LastIncluded(long index, long term, int chain) {
    }

    /** Intact copies of {@code count} damaged records from {@code index} on. The buffer must not change until the request is done. */
    public record Repair(DirectBuffer records, long index, int count, int length) {
    }

    /** How many records were written and fsynced, and the {@link io.cairn.wal.LogRepair} result of the last one that was tried. */
    public record Repaired(int count, int result) {
    }

    public final RequestSlot<HardState, Void> hardState;
    /** Removes the log's suffix from an index on. Nothing may be appended meanwhile. */
    public final RequestSlot<Long, Void> truncation;
    /** Restarts the log after an installed snapshot. Nothing may be appended meanwhile. */
    public final RequestSlot<LastIncluded, Void> reset;
    /** Stores the configuration that the cluster was bootstrapped with, or the id of the cluster that added this member. */
    public final RequestSlot<byte[], Void> bootstrap;
    /** Stores how many milliseconds log time is ahead of the wall clock. The result is whether the disk accepted it. */
    public final RequestSlot<Long, Boolean> clock;
    public final RequestSlot<Repair, Repaired> repair;
    /** Records that the lost end of the log has been found. */
    public final RequestSlot<Void, Void> endFound;
    /** Records that the log lacks nothing that was acknowledged before an unclean stop. */
    public final RequestSlot<Void, Void> verified;

    private final Position forceUpTo = new Position(0);
    private final Position syncUpTo = new Position(0);
    private final Position releaseBelow = new Position(0);
    private final Position releasedBelow = new Position(0);
    private final Position relieveBelow = new Position(0);
    private final Position followersNeedFrom = new Position(Long.MAX_VALUE);
    private final Position closeFollowersNeedFrom = new Position(Long.MAX_VALUE);
    private final Wakeup wakeup;
    private final RequestSlot<?, ?>[] slots;
    private byte[] founding;

    public SyncerRequests(final Wakeup wakeup) {
        this.wakeup = wakeup;
        hardState = new RequestSlot<>(wakeup);
        truncation = new RequestSlot<>(wakeup);
        reset = new RequestSlot<>(wakeup);
        bootstrap = new RequestSlot<>(wakeup);
        clock = new RequestSlot<>(wakeup);
        repair = new RequestSlot<>(wakeup);
        endFound = new RequestSlot<>(wakeup);
        verified = new RequestSlot<>(wakeup);
        slots = new RequestSlot<?, ?>[] {hardState, truncation, reset, bootstrap, clock, repair, endFound, verified};
    }

    /** Sequencer: whether a slot waits for the Syncer. */
    public boolean isAnyPending() {
        for (final RequestSlot<?, ?> slot : slots) {
            if (!slot.isDone()) {
                return true;
            }
        }
        return false;
    }

    /** Any thread: requests served in all slots. */
    public long completedCount() {
        long count = 0;
        for (final RequestSlot<?, ?> slot : slots) {
            count += slot.completedCount();
        }
        return count;
    }

    /** @return of the Syncer's thread, for work that is not a request: entries to fsync, or suspected damage. */
    public Wakeup wakeup() {
        return wakeup;
    }

    /** Sequencer: submits the first configuration of a cluster to {@link #bootstrap}, and keeps it for the Applier. */
    public void requestFounding(final byte[] configuration) {
        founding = configuration;
        bootstrap.submit(configuration);
    }

    public byte[] founding() {
        return founding;
    }

    /** Syncer: serves {@link #clock}. @return whether a request was waiting. */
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

    /** Snapshotter: everything up to this index is to be fsynced, whatever the durability level. */
    public void requestForce(final long index) {
        if (index > forceUpTo.getPlain()) {
            forceUpTo.set(index);
        }
        wakeup.signal();
    }

    /** Sequencer: a client waits for an fsync up to this index; 0 if none does. */
    public void requestSync(final long index) {
        if (index != syncUpTo.getPlain()) {
            syncUpTo.set(index);
            wakeup.signal();
        }
    }

    /** Syncer. */
    public long forceUpTo() {
        return Math.max(forceUpTo.get(), syncUpTo.get());
    }

    /** Snapshotter: entries below this index are covered by snapshots. */
    public void requestRelease(final long belowIndex) {
        if (belowIndex > releaseBelow.getPlain()) {
            releaseBelow.set(belowIndex);
        }
        wakeup.signal();
    }

    /** Snapshotter: on a full disk entries below this index may go as well, since a snapshot that was verified covers them. */
    public void requestRelief(final long belowIndex) {
        relieveBelow.set(belowIndex);
        wakeup.signal();
    }

    /** Syncer. */
    public long relieveBelow() {
        return relieveBelow.get();
    }

    /** Syncer. */
    public long releaseBelow() {
        return releaseBelow.get();
    }

    /** Sequencer: the first entry that a follower of this member lacks; the largest long unless it leads others. */
    public void followersNeedFrom(final long index) {
        followersNeedFrom.set(index);
    }

    /** Any thread. */
    public long followersNeedFrom() {
        return followersNeedFrom.get();
    }

    /** Sequencer: as {@link #followersNeedFrom(long)}, of the followers that are at most some seconds behind. */
    public void closeFollowersNeedFrom(final long index) {
        closeFollowersNeedFrom.set(index);
    }

    /** Any thread. */
    public long closeFollowersNeedFrom() {
        return closeFollowersNeedFrom.get();
    }

    /** Syncer: the request for this index is done. */
    public void released(final long belowIndex) {
        releasedBelow.set(belowIndex);
    }

    /** Any thread. */
    public long releasedBelow() {
        return releasedBelow.get();
    }
}
