package io.cairn.engine.storage;

import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.salvage.PartialState;
import io.cairn.fsm.session.SessionTable;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.PageCache;
import org.agrona.CloseHelper;

/**
 * A node's state: its tables, sessions and state machine, and the snapshot that they were restored from. Installing a snapshot at runtime creates a
 * second instance, which replaces the first between two entries.
 *
 * <p>Owned by the Applier once it has been handed over. The Sequencer also calls the state machine to validate commands, and any thread may use read
 * views.
 */
public final class NodeState implements AutoCloseable {
    private final Tables tables;
    private final ReadViews views;
    private final SnapshotManifest manifest;
    private final SnapshotSource source;
    private SessionTable sessions;
    private StateMachine machine;
    private PageCache cache;
    private String loss;

    /** Creates an empty state that has no snapshot. */
    NodeState(final Tables tables) {
        this(tables, null);
    }

    /** Creates a state from tables that were restored, updated by an incremental snapshot, and then published with the given manifest. */
    NodeState(final Tables tables, final SnapshotManifest manifest) {
        this.tables = tables;
        views = new ReadViews(tables);
        this.manifest = manifest;
        source = SnapshotSource.EMPTY;
    }

    NodeState(final LoadedSnapshot loaded) {
        tables = loaded.tables();
        views = new ReadViews(tables);
        manifest = loaded.manifest();
        source = loaded.source();
    }

    void complete(final SessionTable openedSessions, final StateMachine restoredMachine, final PageCache pageCache) {
        cache = pageCache;
        sessions = openedSessions;
        machine = restoredMachine;
    }

    void onPagesLost(final String description) {
        loss = description;
    }

    /** Returns true if this state only serves reads; see {@link LostPages}. */
    public boolean hasLostPages() {
        return loss != null;
    }

    /** Returns true for the key-value machine, also while another stands in for it because pages are lost. */
    public boolean isKeyValue() {
        return machine instanceof KeyValueStateMachine || machine instanceof PartialState;
    }

    /** Returns the damage and the remedy, if pages are lost. */
    public String describeLoss() {
        return loss;
    }

    SnapshotSource source() {
        return source;
    }

    public PageCache cache() {
        return cache;
    }

    public Tables tables() {
        return tables;
    }

    /** Returns the object that freezes this state and opens read views of it. */
    public ReadViews views() {
        return views;
    }

    public SessionTable sessions() {
        return sessions;
    }

    public StateMachine machine() {
        return machine;
    }

    /** Returns the directory of a machine that keeps its state in files of its own, or null. */
    public MachineDirectory machineDirectory() {
        return machine instanceof MachineDirectory.Owner owner ? owner.machineDirectory() : null;
    }

    /** Returns the manifest of the snapshot that this state was restored from, or null if it started empty. */
    public SnapshotManifest manifest() {
        return manifest;
    }

    /** Returns the last log index of the snapshot that this state was restored from, or 0 if it started empty. */
    public long index() {
        return manifest == null ? 0 : manifest.index();
    }

    /** Returns the term of the restored snapshot's last entry, or 0 if there is no snapshot. */
    public long term() {
        return manifest == null ? 0 : manifest.term();
    }

    /** Returns the timestamp of the restored snapshot's last entry, or 0 if there is no snapshot. */
    public long timestampMs() {
        return manifest == null ? 0 : manifest.timestampMs();
    }

    /** Returns the chain checksum of the restored snapshot's last entry, or 0 if there is no snapshot. */
    public int chain() {
        return manifest == null ? 0 : manifest.walChain();
    }

    /** Closes the state machine and then the pages. Pages that an open read view still uses are freed when that view is closed. */
    @Override
    public void close() {
        CloseHelper.closeAll(machine, tables.arena());
    }
}
