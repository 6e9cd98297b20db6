package io.cairn.engine.node.backup.write;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.restore.NewDataDirectory;
import io.cairn.engine.node.backup.restore.NewLog;
import io.cairn.engine.node.backup.source.FixedState;
import io.cairn.engine.node.backup.source.NodeSource;
import io.cairn.engine.storage.SuspectMarkers;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.SnapshotHold;
import io.cairn.wal.LogCopy;
import io.cairn.wal.WalException;

import java.util.List;

/** Fills a checkpoint from a node in this process: links to a snapshot that it has, and its log from there to the fixed index. Not thread-safe. */
public final class NodeCheckpoint {
    private final CheckpointWriter writer;
    private final NewDataDirectory target;
    private final FixedState state;
    private final NodeSource node;

    public NodeCheckpoint(final CheckpointWriter writer, final FixedState state) {
        this.writer = writer;
        this.state = state;
        target = writer.target;
        node = state.node();
    }

    /** Creates the checkpoint. */
    public CheckpointWriter.Outcome run() {
        return writer.run(this::fillOrClear, true);
    }

    private CheckpointWriter.Content fillOrClear() {
        try {
            return fill();
        } catch (final RuntimeException ex) {
            // Links that are left behind would keep the source from freeing space.
            target.clear();
            throw state.snapshot().isRevoked() ? state.explain(ex) : ex;
        }
    }

    private CheckpointWriter.Content fill() {
        final SnapshotHold hold = state.snapshot();
        final SnapshotManifest snapshot = hold.top();
        final long linkedBytes = snapshot == null ? 0 : writer.links().linkChain(hold.chain());
        final LogCopy.Result log = copyLog(snapshot);
        state.releaseLog();
        if (snapshot != null && linkedBytes == 0) {
            writer.copy(snapshot);
        }
        state.close();
        if (linkedBytes > 0 && writer.verifies) {
            writer.links().verified(node.storage().snapshots().verified()).verifyLinked();
        }
        return new CheckpointWriter.Content(
            state.index(), log.timestampMs(), linkedBytes + log.linkedBytes(), node.settings().stateMachineName(), true, List.of());
    }

    /** A closing engine waits for the copy of its log, and has no clients left to protect. */
    private void onLogBytes(final long bytes) {
        if (node.pipeline().isOpen()) {
            writer.options.throttle().onRead(bytes);
        }
    }

    private LogCopy.Result copyLog(final SnapshotManifest snapshot) {
        final LogPoint start = snapshot == null ? LogPoint.ORIGIN : LogPoint.of(snapshot);
        final int level = node.featureLevel();
        target.io().createDirectories(target.wal());
        // Below that level an older release may still open the source, and would recycle a linked segment.
        final LogCopy copy = new LogCopy(node.storage().log(), target.io(), target.wal())
            .after(start.index(), start.term(), start.chain(), start.timestampMs())
            .link(level >= FeatureLevel.GUARDED_STATE).sync(writer.syncs).verify(writer.verifies).onBytes(this::onLogBytes);
        final boolean isOfCluster = snapshot != null && ConfigurationCodec.decode(snapshot.configuration()).clusterId() != 0;
        if (node.settings().member() || isOfCluster || node.pipeline().recoveredConfigurationIndex() > start.index()) {
            copy.endWithConfiguration(NewLog.singleNodeConfiguration(level, writer.historyId));
        }
        try {
            return copy.write(state.index());
        } catch (final WalException ex) {
            if (ex.kind() != WalException.Kind.CORRUPT) {
                throw ex;
            }
            node.onSuspect().accept(SuspectMarkers.LOG);
            throw new EngineException("the writes after the newest snapshot cannot be copied (" + ex.getMessage() +
                "); try again once the node has replaced them with a snapshot", ex);
        }
    }
}
