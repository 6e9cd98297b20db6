package io.cairn.engine.storage;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;

import java.nio.file.Path;

/** Determines which state machine a data directory belongs to, and lets tools open the directory without that state machine's class. */
public final class StoredMachine {
    private StoredMachine() {
    }

    /**
     * Returns the name of a data directory's state machine, or null for a new directory.
     *
     * @param snapshots the snapshot directory. Until a restored data directory is first opened, only its snapshots record the name.
     */
    public static String nameOf(final StorageIo storageIo, final Path dataDirectory, final Path snapshots) {
        final String claimed = MachineIdentity.nameOf(storageIo, dataDirectory);
        if (claimed != null) {
            return claimed;
        }
        final SnapshotVerifier verifier = new SnapshotVerifier(storageIo);
        for (final String name : verifier.names(snapshots)) {
            try {
                return verifier.manifest(snapshots, name).machineName();
            } catch (final SnapshotException ex) {
                // Try the next snapshot, which records the same state machine. Opening the directory will report the damage.
            }
        }
        return null;
    }

    /** Returns a stub state machine, for tools that open storage without applying entries or taking snapshots. */
    public static StateMachine placeholder() {
        return new Placeholder();
    }

    private static final class Placeholder implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
            // The placeholder uses no tables.
        }

        @Override
        public int version() {
            return Integer.MAX_VALUE;
        }

        @Override
        public void restore(final SnapshotSource source) {
            // The placeholder ignores the real state machine's snapshot files.
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            throw unusableError();
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            throw unusableError();
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            throw unusableError();
        }

        @Override
        public MachineSnapshot snapshot() {
            throw unusableError();
        }

        private static IllegalStateException unusableError() {
            return new IllegalStateException("the directory was opened without its state machine");
        }
    }
}
