package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.storage.NodeState;
import org.agrona.CloseHelper;

/**
 * Passes a state restored from an older snapshot to the Applier, to replace a state with a damaged page. One rebuild runs at a time, and each write
 * of the state field publishes the other fields.
 *
 * <pre>
 *   IDLE ──Snapshotter──► OFFERED ──Applier──► SWAPPED ──Sequencer: uses the new machine──► ADOPTED ──Snapshotter: closes the old state──► IDLE
 * </pre>
 */
public final class RebuildHandover {
    public static final long IDLE = 0;
    public static final long OFFERED = 1;
    public static final long SWAPPED = 2;
    public static final long ADOPTED = 3;

    private final Position state = new Position(IDLE);
    /** The state that is not in use: the restored one until the swap, then the damaged one. */
    private NodeState unusedState;
    /** True if the log holds the entries after the state that was last offered. It stays valid until the next offer. */
    private boolean isLogContinuous;

    public long state() {
        return state.get();
    }

    /**
     * Offers a restored state to the Applier. Called by the Snapshotter.
     *
     * @param isLogContinued true if the log holds the entries that follow the restored state.
     */
    public void offer(final NodeState restored, final boolean isLogContinued) {
        unusedState = restored;
        isLogContinuous = isLogContinued;
        state.set(OFFERED);
    }

    public NodeState offered() {
        return unusedState;
    }

    public boolean isLogContinued() {
        return isLogContinuous;
    }

    public void swapped(final NodeState damaged) {
        unusedState = damaged;
        state.set(SWAPPED);
    }

    public void adopted() {
        state.set(ADOPTED);
    }

    /** Closes the state that is not in use. Called by the Snapshotter, or by the closing thread after all agents have stopped. */
    public void finish() {
        CloseHelper.close(unusedState);
        unusedState = null;
        state.set(IDLE);
    }
}
