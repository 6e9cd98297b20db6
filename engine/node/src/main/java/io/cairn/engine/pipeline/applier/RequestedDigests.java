package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.mailbox.DigestMailbox;
import io.cairn.engine.pipeline.report.MachineGuard;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.StateMachine;

/**
 * Starts the digest of the state at an entry that {@code cluster digest} has logged. A digest covers the tables, so a machine that keeps state
 * outside them gets none: equal numbers would prove nothing. Owner: the Applier.
 */
final class RequestedDigests {
    private final DigestMailbox mailbox;
    private final NodeStorage storage;
    /** True once the state machine has taken a snapshot. Only then is {@link #isInTables} valid. */
    private boolean hasSeenSnapshot;
    private boolean isInTables;

    RequestedDigests(final DigestMailbox mailbox, final NodeStorage storage) {
        this.mailbox = mailbox;
        this.storage = storage;
    }

    /** Records whether the state machine keeps all its state in tables, and returns the snapshot for the engine to use. */
    MachineSnapshot observe(final MachineSnapshot snapshot) {
        hasSeenSnapshot = true;
        isInTables = snapshot.inTables();
        return snapshot == MachineSnapshot.IN_TABLES ? snapshot : new GuardedSnapshot(snapshot, isInTables);
    }

    /** Returns true if the state machine's last snapshot had state outside the tables. */
    boolean hasSeenOwnFiles() {
        return hasSeenSnapshot && !isInTables;
    }

    boolean canQueue() {
        return mailbox.canQueue();
    }

    /** Queues the digest of the state, which must already be frozen at the index. */
    void queueDigest(final ReadViews views, final StateMachine machine, final long index) {
        try {
            // Probe only before the first snapshot, because a state machine need not support two open snapshots.
            if (!hasSeenSnapshot) {
                observe(machine.snapshot()).close();
            }
        } catch (final Throwable ex) {
            MachineGuard.rethrowIfFatal(ex);
            mailbox.refuse(index, "the state machine cannot take a snapshot: " + ex);
            return;
        }
        if (!isInTables) {
            mailbox.refuse(index, "the state machine '" + storage.machineName() + "' keeps state outside Cairn's tables, which a running member " +
                "cannot digest: compare stopped members or backups with 'cairn wal replay'");
            return;
        }
        final ReadView view = views.open();
        if (view != null) {
            mailbox.enqueue(view, pinned -> storage.digest(pinned, false));
        }
    }
}
