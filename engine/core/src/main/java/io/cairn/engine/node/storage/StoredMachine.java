package io.cairn.engine.node.storage;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotVerifier;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;

import java.nio.file.Path;

/** Finds out which state machine a data directory is for, and lets tools open the directory without that machine's class. */
public final class StoredMachine {
    private StoredMachine() {
    }

    /**
     * @param snapshots directory; a restored data directory names its machine only there until it is first opened.
     * @return the machine's name; null for a new directory.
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
                // Opening the directory reports the damage, and another snapshot has the same name.
            }
        }
        return null;
    }

    /** @return a machine for opening storage whose entries are not applied and of which no snapshot is taken. */
    public static StateMachine placeholder() {
        return new Placeholder();
    }

    private static final class Placeholder implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
            // The tables are not used.
        }

        @Override
        public int version() {
            return Integer.MAX_VALUE;
        }

        @Override
        public void restore(final SnapshotSource source) {
            // The machine's files are not used.
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            throw unusable();
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            throw unusable();
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            throw unusable();
        }

        @Override
        public MachineSnapshot snapshot() {
            throw unusable();
        }

        private static IllegalStateException unusable() {
            return new IllegalStateException("the directory was opened without its state machine");
        }
    }
}
