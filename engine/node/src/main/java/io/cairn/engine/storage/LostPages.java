package io.cairn.engine.storage;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.salvage.StoredTrees;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;

/**
 * Restores a state for reads from a damaged snapshot, on a node that has no other snapshot and no peer. The key-value machine then knows which keys
 * are lost. A custom machine runs on the snapshot as it is, until a command needs a lost page.
 *
 * <p>Meanwhile an iterator or export that reaches a lost page throws an exception that names the keys, and digests and {@code ReadView.scan} fail. A
 * write that was under way gets {@code UNKNOWN}. Once the node has recovered, the views that were opened meanwhile fail, and a change stream that
 * resumes from an earlier entry can get {@code COMPACTED}.
 *
 * <p>Crash argument: such a node logs no command, and neither writes nor deletes a snapshot or a part of the log. So a restart finds the same
 * damage, a salvage finds every entry, and the store is whole again if the files are brought back.
 */
record LostPages(NodeSettings settings, StateFactory states, WriteAheadLog log) {
    /**
     * Returns a complete state that the log continues, or null if too little is left.
     *
     * @param indexMax the last entry that the state may include.
     * @param damage describes the damage.
     */
    NodeState restore(final long indexMax, final String damage) {
        final SnapshotArchive archive = new SnapshotArchive(new SnapshotContext()
            .dir(NodeStorage.snapshotDirectory(settings)).storageIo(settings.storageIo()).preloadBytes(0).conclude());
        for (final SnapshotManifest top : archive.listWithDamaged()) {
            final boolean isContinued = top.index() + 1 >= log.firstIndex() && top.index() <= indexMax;
            if (isContinued && top.machineName().equals(settings.stateMachineName()) && isAlone(top)) {
                final NodeState state = settings.isKeyValue() ? restoreRows(archive, top) : restoreMachine(archive, top);
                if (state != null) {
                    state.onPagesLost("the store has lost pages (" + damage + "); it refuses writes, and reads that need them, " +
                        "until it can read them again: check the disk; if the damage lasts, " +
                        (settings.isKeyValue() ? "restore a backup, or save the other rows with 'cairn export --salvage'" : "restore a backup"));
                    return state;
                }
            }
        }
        return null;
    }

    /** The newest configuration decides, as it does in Raft. A joining member's may still list only the member that it joins. */
    private boolean isAlone(final SnapshotManifest top) {
        if (!settings.member()) {
            return true;
        }
        boolean isAlone = listsOnlyThisMember(ConfigurationCodec.decode(top.configuration()));
        try (LogCursor entry = log.newCursor()) {
            final boolean isContinued = entry.seek(top.index() + 1);
            while (isContinued && entry.next()) {
                if (entry.type() == RecordDescriptor.CONFIGURATION) {
                    isAlone = entry.verifyPayload() &&
                        listsOnlyThisMember(ConfigurationCodec.decode(entry.buffer(), entry.payloadOffset(), entry.payloadLength()));
                }
            }
            return isAlone && isContinued && !entry.isFaulty();
        }
    }

    private boolean listsOnlyThisMember(final ClusterConfiguration configuration) {
        final long members = configuration.membership().members();
        return Long.bitCount(members) == 1 && configuration.membership().incarnation(Long.numberOfTrailingZeros(members)) == log.incarnation();
    }

    private NodeState restoreRows(final SnapshotArchive archive, final SnapshotManifest top) {
        final StoredTrees stored = archive.openDamaged(top);
        if (!stored.hasCatalog()) {
            stored.close();
            return null;
        }
        final NodeState state = new NodeState(new Tables(states.newArena(top.pages().pageSize())), top);
        try {
            final StateMachine machine = state.views().partialMachine(stored);
            return states.complete(state, () -> machine);
        } catch (final RuntimeException failure) {
            CloseHelper.quietCloseAll(stored, state);
            throw failure;
        }
    }

    private NodeState restoreMachine(final SnapshotArchive archive, final SnapshotManifest top) {
        final LoadedSnapshot loaded =
            archive.restore(each -> each.name().equals(top.name()), false, (pageSize, pageCount) -> states.newArena(pageSize));
        if (loaded == null) {
            return null;
        }
        final NodeState state = new NodeState(states.withFormat(loaded));
        final PageMemory memory = state.tables().arena().memory();
        try {
            states.complete(state);
            memory.tolerateDamage();
            return state;
        } catch (final RuntimeException failure) {
            state.close();
            if (!memory.isDamaged()) {
                throw failure;
            }
            return null;
        }
    }
}
