package io.cairn.fsm;

/**
 * A point-in-time capture of a state machine's state. The Applier creates it in O(1) time. A thread of its own then writes and closes it while the
 * machine continues to apply entries. Closing a snapshot without writing it abandons it; the engine's threads do that, so it must be quick.
 */
public interface MachineSnapshot extends AutoCloseable {
    /** The snapshot of a machine that keeps its entire state in the context's tables and so writes no files of its own. */
    MachineSnapshot IN_TABLES = new TablesOnly();

    /** Returns true if the entire state is in the tables, as for {@link #IN_TABLES}, so that {@link #writeTo} has nothing to write. */
    boolean inTables();

    /**
     * Writes the state that is kept outside the tables to the sink, as named files. Called at most once.
     *
     * <p>Closing the node, or receiving another member's snapshot, cancels this call and waits for it to end. The next {@link SnapshotSink#write}
     * then throws. Code that runs for long without writing should check {@link SnapshotSink#isCancelled}.
     */
    void writeTo(SnapshotSink sink);

    /** Releases the resources that this snapshot holds. */
    @Override
    void close();

    /** The implementation of {@link #IN_TABLES}, which writes no files. */
    final class TablesOnly implements MachineSnapshot {
        private TablesOnly() {
        }

        @Override
        public boolean inTables() {
            return true;
        }

        @Override
        public void writeTo(final SnapshotSink sink) {
        }

        @Override
        public void close() {
        }
    }
}
