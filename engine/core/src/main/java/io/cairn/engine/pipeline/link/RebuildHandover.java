package io.cairn.engine.pipeline.link;

import io.cairn.engine.node.storage.NodeState;

/**
 * Passes a state that was restored from an older snapshot to the Applier, after a damaged page made the one in use worthless. One at a time; the
 * state field orders everything else.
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
    private NodeState spare;
    private boolean isContinued;

    public long state() {
        return state.get();
    }

    /**
     * Snapshotter.
     *
     * @param isLogContinued whether the log has the entries after it.
     */
    public void offer(final NodeState restored, final boolean isLogContinued) {
        spare = restored;
        isContinued = isLogContinued;
        state.set(OFFERED);
    }

    /** Applier. */
    public NodeState offered() {
        return spare;
    }

    public boolean isLogContinued() {
        return isContinued;
    }

    /** Applier. */
    public void swapped(final NodeState damaged) {
        spare = damaged;
        state.set(SWAPPED);
    }

    /** Sequencer. */
    public void adopted() {
        state.set(ADOPTED);
    }

    /** Snapshotter, or whoever closes the engine once no agent runs: closes the state that is not in use. */
    public void done() {
        if (spare != null) {
            spare.close();
            spare = null;
        }
        state.set(IDLE);
    }
}
