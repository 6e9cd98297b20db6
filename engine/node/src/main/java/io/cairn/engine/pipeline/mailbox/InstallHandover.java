package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.storage.NodeState;
import io.cairn.snapshot.SnapshotManifest;

/**
 * Passes a state restored from another member's snapshot from the Snapshotter to the Applier. The Sequencer takes part because it owns the log and
 * the Raft state. One installation runs at a time, and each write of the state field publishes the other fields.
 *
 * <pre>
 *   IDLE ──Snapshotter──► OFFERED ──Sequencer──► SWAPPING ──Applier──► SWAPPED ──Sequencer: log reset or kept──► INSTALLED ──Snapshotter──► IDLE
 *                            └──Sequencer: not needed──► DECLINED ◄──Sequencer── UNNEEDED ◄──Applier: has come further meanwhile
 * </pre>
 */
public final class InstallHandover {
    public static final long IDLE = 0;
    public static final long OFFERED = 1;
    public static final long SWAPPING = 2;
    public static final long SWAPPED = 3;
    public static final long UNNEEDED = 4;
    public static final long INSTALLED = 5;
    public static final long DECLINED = 6;

    /**
     * Not null while the Sequencer is asked to discard the log up to this snapshot of a peer, which found no room. The Snapshotter sets it while the
     * handover is idle, and offers no state until the Sequencer has cleared it.
     */
    public volatile SnapshotManifest discardUpTo;

    private final Position state = new Position(IDLE);
    /** The restored state. It is null exactly while the handover is idle. */
    private NodeState next;
    /** The replaced state, and the last index answered before the swap. Valid from {@link #SWAPPED} until {@link #finish}. */
    private NodeState previous;
    private long appliedBefore;

    public long state() {
        return state.get();
    }

    public void offer(final NodeState restored) {
        next = restored;
        previous = null;
        state.set(OFFERED);
    }

    public void requestSwap() {
        state.set(SWAPPING);
    }

    /** Called by the Applier, between two entries, once the new state is in use. */
    public void swapped(final NodeState replaced, final long appliedIndexBefore) {
        previous = replaced;
        appliedBefore = appliedIndexBefore;
        state.set(SWAPPED);
    }

    /** Called by the Applier if it has already applied everything in the snapshot. */
    public void unneeded() {
        state.set(UNNEEDED);
    }

    public void installed() {
        state.set(INSTALLED);
    }

    public void declined() {
        state.set(DECLINED);
    }

    public void finish() {
        next = null;
        previous = null;
        state.set(IDLE);
    }

    public NodeState next() {
        return next;
    }

    /** Returns the replaced state. No agent uses it once the handover is {@code INSTALLED}. */
    public NodeState previous() {
        return previous;
    }

    /** Returns the last index that was applied before the state was replaced. */
    public long appliedBefore() {
        return appliedBefore;
    }
}
