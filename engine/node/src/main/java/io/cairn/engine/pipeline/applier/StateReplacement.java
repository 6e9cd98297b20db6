package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.InstallHandover;
import io.cairn.engine.pipeline.mailbox.RebuildHandover;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;

import java.util.function.Consumer;

/**
 * Replaces the state between two entries: with a snapshot that another member has sent, or with an older state after a page was found damaged. The
 * handover is completed last, because other agents may then close the previous state and reset the log. An {@code int} result is the amount of work
 * done. Owner: the Applier.
 */
final class StateReplacement {
    private final AppliedState state;
    private final NodeStorage storage;
    private final PipelinePositions positions;
    private final InstallHandover installs;
    private final RebuildHandover rebuild;
    private final WriteThrottle throttle;
    private final Consumer<NodeState> useState;
    private final Runnable onReplaced;

    /** True from the replacement of the state until it is published as having caught up. */
    private boolean isRebuilding;

    /**
     * @param useState switches the Applier's other parts to the next state. It must read no page, so that it cannot fail on a damaged one.
     * @param onReplaced runs after the handover is completed.
     */
    StateReplacement(
        final AppliedState state,
        final NodeStorage storage,
        final PipelinePositions positions,
        final ApplierRequests requests,
        final WriteThrottle throttle,
        final Consumer<NodeState> useState,
        final Runnable onReplaced) {
        this.state = state;
        this.storage = storage;
        this.positions = positions;
        this.throttle = throttle;
        this.useState = useState;
        this.onReplaced = onReplaced;
        installs = requests.install();
        rebuild = requests.rebuild();
    }

    /** Switches to a state restored from another member's snapshot, if one is waiting and is ahead of the current state. */
    int installIfOffered() {
        if (installs.state() != InstallHandover.SWAPPING) {
            return 0;
        }
        final NodeState next = installs.next();
        if (next.index() <= state.index) {
            installs.unneeded();
            return 1;
        }
        final long before = state.indexMax;
        if (next.index() > before) {
            positions.appliedTerms.skip(before, next.index(), next.term());
        }
        final NodeState previous = replace(next);
        state.hasLogGap = false;
        if (state.index > before) {
            positions.outcomes.skipTo(state.index);
        }
        positions.applied.set(state.indexMax);
        installs.swapped(previous, before);
        onReplaced.run();
        return 1;
    }

    /** Switches to a state restored from a local snapshot, if one is waiting. */
    int rebuildIfOffered() {
        if (rebuild.state() != RebuildHandover.OFFERED) {
            return 0;
        }
        state.hasLogGap = !rebuild.isLogContinued();
        rebuild.swapped(replace(rebuild.offered()));
        onReplaced.run();
        return 1;
    }

    /** Switches to another state and returns the previous one. */
    private NodeState replace(final NodeState next) {
        isRebuilding = state.indexMax > 0;
        final NodeState previous = storage.adopt(next);
        state.use(next, next.index());
        state.configuration = next.manifest() == null ? state.configuration : next.manifest().configuration();
        useState.accept(next);
        // A state that is rebuilt from an empty one is not snapshotted, so throttling it until the next snapshot would be pointless.
        throttle.useCache(isRebuilding && next.manifest() == null ? null : storage.cache());
        storage.applierCursor().release();
        state.isCursorPositioned = false;
        positions.rebuiltIndex.set(state.isCatchingUp() ? state.index : -1);
        return previous;
    }

    /** Publishes how far a rebuilt state has caught up. Call it after publishing the applied index. */
    void publishProgress() {
        if (isRebuilding) {
            positions.rebuiltIndex.set(state.isCatchingUp() ? state.index : -1);
            if (!state.isCatchingUp()) {
                isRebuilding = false;
                throttle.useCache(storage.cache());
            }
        }
    }
}
