package io.cairn.snapshot.write;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotManifest;

import java.util.concurrent.Executor;

/**
 * Describes a snapshot to be written: a pinned root, the state machine's own data, and the log position.
 * {@link io.cairn.snapshot.store.SnapshotStore#begin} takes ownership of the pin and the machine snapshot, and releases both whatever the outcome.
 */
public final class SnapshotRequest {
    public final long index;
    public final long term;
    final long timestampMs;
    public long createdMs;
    int walChain;
    byte[] configuration = new byte[0];
    public Tables tables;
    public Pin pin;
    public MachineSnapshot machineSnapshot = MachineSnapshot.IN_TABLES;
    Executor machineExecutor = Runnable::run;
    public boolean incremental = true;
    public boolean isOrigin;
    int formatVersionMax = SnapshotManifest.FORMAT_VERSION;

    /**
     * Creates a request for the state as of a log entry.
     *
     * @param index the last included index, which must be durable in the log before the snapshot is published.
     * @param term the term of that entry.
     * @param timestampMs the timestamp of that entry.
     */
    public SnapshotRequest(final long index, final long term, final long timestampMs) {
        this.index = index;
        this.term = term;
        this.timestampMs = timestampMs;
        this.createdMs = timestampMs;
    }

    /** Creates a request for the empty state before the first entry, which has the index 0. */
    public static SnapshotRequest origin(final long timestampMs) {
        final SnapshotRequest request = new SnapshotRequest(0, 0, timestampMs);
        request.isOrigin = true;
        return request;
    }

    /** Sets the tables to write, and the pin that holds their root as of the snapshot's index. */
    public SnapshotRequest pages(final Tables value, final Pin acquired) {
        tables = value;
        pin = acquired;
        return this;
    }

    /** Sets the data that the state machine keeps outside its tables. The Applier must capture it together with the root. */
    public SnapshotRequest machineSnapshot(final MachineSnapshot value) {
        machineSnapshot = value;
        return this;
    }

    /** Sets where the machine's snapshot is written and closed. By default that happens within one {@link SnapshotWriter#doWork}. */
    public SnapshotRequest machineExecutor(final Executor value) {
        machineExecutor = value;
        return this;
    }

    /** Sets the creation time in epoch milliseconds, which becomes part of the snapshot's name. */
    public SnapshotRequest createdMs(final long value) {
        createdMs = value;
        return this;
    }

    /** Sets the log's chained checksum at the snapshot's index. */
    public SnapshotRequest walChain(final int value) {
        walChain = value;
        return this;
    }

    /** Sets the cluster configuration as of the snapshot's index, in the engine's encoding. */
    public SnapshotRequest configuration(final byte[] value) {
        configuration = value.clone();
        return this;
    }

    /**
     * Limits the snapshot format so that older releases can read it. The format is never lower than its base or its pages require.
     *
     * @param value a version from 2 to {@link SnapshotManifest#FORMAT_VERSION}, which is the default.
     */
    public SnapshotRequest formatVersionMax(final int value) {
        formatVersionMax = Math.max(2, Math.min(SnapshotManifest.FORMAT_VERSION, value));
        return this;
    }

    /** Sets whether the snapshot may be incremental. A full snapshot is still written if there is no base, or if most pages have changed. */
    public SnapshotRequest incremental(final boolean value) {
        incremental = value;
        return this;
    }
}
