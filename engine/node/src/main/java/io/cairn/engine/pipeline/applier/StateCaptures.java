package io.cairn.engine.pipeline.applier;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover.FrozenState;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.Invariants;
import io.cairn.engine.pipeline.report.MachineGuard;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.state.EpochHistory;

/**
 * Freezes the state between two entries, for full and incremental snapshots and digests. An {@code int} result is the amount of work
 * done. Owner: the Applier.
 */
final class StateCaptures {
    private final AppliedState state;
    private final NodeStorage storage;
    private final PipelinePositions positions;
    private final SyncerRequests syncerRequests;
    private final SnapshotHandover handover;
    private final SnapshotHandover incrementalHandover;
    private final RequestedDigests digests;
    private final EpochHistory epochs = new EpochHistory();
    /** The last entry that the log had at startup. */
    private final long startupLastIndex;
    private final long startupLastTerm;

    /** The applied index when the current state was last frozen, or -1. */
    private long frozenIndex;
    /** The count of waits for a snapshot's pages, as last seen. */
    private long pageShortages;
    /** The encoded configuration that {@link #raiseSingleNodeLevel} last left, and the state's level then. */
    private byte[] raisedConfiguration;
    private int raisedLevel;

    StateCaptures(
        final NodeStorage storage,
        final AppliedState state,
        final PipelinePositions positions,
        final ApplierRequests requests,
        final SyncerRequests syncerRequests) {
        this.storage = storage;
        this.state = state;
        this.positions = positions;
        this.syncerRequests = syncerRequests;
        handover = requests.snapshot();
        incrementalHandover = requests.incremental();
        digests = new RequestedDigests(requests.digests(), storage);
        startupLastIndex = positions.appended.get();
        startupLastTerm = storage.log().lastTerm();
    }

    void useState(final NodeState next) {
        frozenIndex = -1;
        epochs.clear();
        if (next.tables().newest() != null) {
            // Snapshots preserve page epochs, so an incremental snapshot can be based on this index.
            epochs.add(next.index(), next.tables().newest().epoch());
        }
    }

    /** A single node raises its level without a configuration entry. Its snapshots must name that level, so that older programs refuse them. */
    private void raiseSingleNodeLevel() {
        final int level = state.sessions.featureLevel();
        if (state.configuration != raisedConfiguration || level != raisedLevel) {
            final ClusterConfiguration configuration = ConfigurationCodec.decode(state.configuration);
            if (configuration.clusterId() == 0 && level > configuration.featureLevel()) {
                state.configuration = ConfigurationCodec.encode(configuration.withFeatureLevel(level));
            }
            raisedConfiguration = state.configuration;
            raisedLevel = level;
        }
    }

    /** Freezes the state for a snapshot, between two entries. A failure of the state machine's snapshot fails only this request. */
    void captureSnapshot(final SnapshotHandover to) {
        // The bootstrap configuration holds until an entry replaces it. It was stored before this member first voted, so it is visible here.
        state.configuration = state.configuration == null ? syncerRequests.firstConfiguration() : state.configuration;
        if (state.configuration == null) {
            to.fail(new EngineException("entry " + state.index + " is applied, and no entry up to it says who the members of the cluster are"));
            return;
        }
        // An installed state can be ahead of the published commit index for a moment.
        Invariants.checkAtMost(
            state.index, Math.max(positions.committed.get(), storage.state().index()), "a snapshot would hold an uncommitted entry");
        freeze();
        final Pin pin = state.tables.newPin();
        try {
            raiseSingleNodeLevel();
            if (!pin.acquire()) {
                throw new EngineException("the state that was just frozen cannot be pinned");
            }
            final boolean isCurrent = !state.isCatchingUp();
            final MachineSnapshot snapshot = digests.observe(state.machine.snapshot());
            to.capture(new FrozenState(
                pin, snapshot, state.index, state.term, state.timestampMs, state.chain, state.logBytes, state.configuration, isCurrent));
        } catch (final Throwable ex) {
            pin.release();
            MachineGuard.rethrowIfFatal(ex);
            to.fail(ex instanceof RuntimeException known ? known : new EngineException("the state machine cannot take a snapshot: " + ex, ex));
        }
    }

    /** Freezes the state if an incremental snapshot is requested, or fails the request if the changes since its base index are unknown. */
    int serveIncremental() {
        if (!incrementalHandover.isRequested()) {
            return 0;
        }
        if (digests.hasSeenOwnFiles()) {
            // The machine may be writing them now, and need not support two open snapshots.
            refuseIncremental("the state machine keeps state outside the tables");
            return 1;
        }
        final long since = incrementalHandover.baseIndex();
        if (epochs.indexAt(since) < 0) {
            incrementalHandover.fail(new EngineException("this member does not know what has changed after entry " + since));
            return 1;
        }
        incrementalHandover.setBase(epochs.indexAt(since), epochs.epochAt(since));
        captureSnapshot(incrementalHandover);
        return 1;
    }

    void refuseSnapshots(final String reason) {
        failIfRequested(handover, reason);
        refuseIncremental(reason);
    }

    void refuseIncremental(final String reason) {
        failIfRequested(incrementalHandover, reason);
    }

    private static void failIfRequested(final SnapshotHandover request, final String reason) {
        if (request.isRequested()) {
            request.fail(new EngineException(reason));
        }
    }

    /** Starts the digest of the state, whose last entry is a mark. */
    void onDigestMarkApplied() {
        // Nobody waits for the digest of a mark that is replayed at startup. An entry of a later term is new, even if it replaces an old one.
        final boolean isNew = state.index > startupLastIndex || state.term > startupLastTerm;
        if (isNew && digests.canQueue()) {
            freeze();
            digests.queueDigest(state.views, state.machine, state.index);
        }
    }

    /**
     * Replaces a frozen state that keeps the pages of deleted data, and so their files, or old page versions that a write waits for. No entry would
     * come to do that.
     */
    int releaseOldPages() {
        final long shortages = positions.space.demands.pageShortages;
        final boolean isAwaited = shortages != pageShortages && frozenIndex != state.index;
        pageShortages = shortages;
        if (!isAwaited && !state.tables.arena().needsFreezeToReclaim()) {
            return 0;
        }
        freeze();
        return 1;
    }

    private void freeze() {
        epochs.add(state.index, state.views.freeze(state.index, state.timestampMs).epoch());
        frozenIndex = state.index;
    }
}
