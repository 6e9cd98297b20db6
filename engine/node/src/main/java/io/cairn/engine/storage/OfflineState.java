package io.cairn.engine.storage;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotStore;
import org.agrona.CloseHelper;

/** The snapshots of a directory that a restore is filling, and the state of the newest, without a log or a fallback. Not thread-safe. */
public final class OfflineState implements AutoCloseable {
    private final SnapshotStore store;
    private NodeState state;

    /** @param origin the snapshot that the directory was filled from; one of index 0 stands for the empty state. */
    public OfflineState(final NodeSettings settings, final SnapshotManifest origin) {
        // A member's pages keep the format that its log prescribes.
        final StateFactory states = new StateFactory(settings, ConfigurationCodec.decode(origin.configuration()).clusterId() != 0);
        store = new SnapshotStore(NodeRecovery.snapshotContext(settings, null).clusterId(origin.clusterId()).fallback(false)
            .fallbackUntilProtected(false).conclude());
        try {
            store.upkeep().shortOfSpace(true);
            store.upkeep().unthrottle(true);
            store.warming(false);
            if (origin.index() == 0) {
                state = new NodeState(states.newTables());
            } else {
                final SnapshotManifest newest = store.newest().orElseThrow();
                state = new NodeState(states.withFormat(store.restore(newest, (pageSize, pageCount) -> states.newArena(pageSize))));
                store.onStateReplaced(newest);
            }
            states.complete(state);
        } catch (final RuntimeException | Error ex) {
            CloseHelper.quietCloseAll(store, state);
            throw ex;
        }
    }

    public SnapshotStore store() {
        return store;
    }

    public NodeState state() {
        return state;
    }

    public PageCache cache() {
        return state.cache();
    }

    @Override
    public void close() {
        CloseHelper.closeAll(store, state);
    }
}
