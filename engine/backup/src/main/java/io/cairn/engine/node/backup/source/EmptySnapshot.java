package io.cairn.engine.node.backup.source;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;

/**
 * The snapshot at index 0, which stands for the start of the log in the backup of a store that has no snapshot yet. It gives that backup what every
 * other has: the ids of log and history, the state machine's name, and an entry for the log to continue. It is never loaded. A restore or a replay
 * begins with an empty state instead, as the source did.
 */
final class EmptySnapshot {
    private static final int PAGE_BYTES = 4096;
    private static final int PAGES_MAX = 64;

    private EmptySnapshot() {
    }

    /** Writes the snapshot into the empty directory of {@code context}, with the log time of the first entry. */
    static void write(final SnapshotContext context, final ClusterConfiguration configuration, final long timestampMs) {
        try (PageArena arena = new PageCache(PAGES_MAX * PAGE_BYTES, PAGE_BYTES).newArena(PAGES_MAX);
            SnapshotStore store = new SnapshotStore(context.spaceReserveBytes(0).rateBytesPerSecond(0).conclude())) {
            final Tables tables = new Tables(arena);
            tables.freeze();
            final SnapshotWriter writer = store.begin(
                SnapshotRequest.origin(timestampMs).configuration(ConfigurationCodec.encode(configuration)).pages(tables, tables.pinNewest()));
            while (!writer.isDone()) {
                writer.doWork(0);
            }
            if (writer.state() != SnapshotWriter.State.PUBLISHED) {
                throw writer.failure();
            }
        }
    }
}
