package io.cairn.engine.pipeline.applier;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.report.MachineGuard;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSink;

/** Applies {@link MachineGuard}'s rule to the part of a snapshot that runs later: unless it is fatal, what it throws fails only that snapshot. */
record GuardedSnapshot(MachineSnapshot snapshot, boolean inTables) implements MachineSnapshot {
    @Override
    public void writeTo(final SnapshotSink sink) {
        try {
            snapshot.writeTo(sink);
        } catch (final Throwable ex) {
            throw asFailure(ex);
        }
    }

    @Override
    public void close() {
        try {
            snapshot.close();
        } catch (final Throwable ex) {
            throw asFailure(ex);
        }
    }

    private static RuntimeException asFailure(final Throwable thrown) {
        MachineGuard.rethrowIfFatal(thrown);
        return thrown instanceof RuntimeException known ? known : new EngineException("the state machine cannot write a snapshot: " + thrown, thrown);
    }
}
