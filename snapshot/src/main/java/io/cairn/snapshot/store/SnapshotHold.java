package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;

import java.util.List;

/**
 * Keeps a snapshot's chain from retention, and the log after it from compaction. A snapshot that is found damaged is still set aside, and a member
 * that installs a snapshot still starts a new log. Thread-safe.
 *
 * @hidden
 */
public final class SnapshotHold implements AutoCloseable {
    private final SnapshotHolds holds;
    private final List<SnapshotManifest> chain;
    private volatile boolean isRevoked;

    SnapshotHold(final SnapshotHolds holds, final List<SnapshotManifest> chain) {
        this.holds = holds;
        this.chain = chain;
    }

    /** Returns the snapshot and its bases, oldest first, or an empty list if there was no snapshot. */
    public List<SnapshotManifest> chain() {
        return chain;
    }

    /** Returns the snapshot, or null. */
    public SnapshotManifest top() {
        return chain.isEmpty() ? null : chain.get(chain.size() - 1);
    }

    /** Returns the snapshot's last included index, or 0. */
    public long index() {
        return chain.isEmpty() ? 0 : top().index();
    }

    /** Returns true if the node has ended the hold, because its writers needed the disk space. */
    public boolean isRevoked() {
        return isRevoked;
    }

    void revoke() {
        isRevoked = true;
        close();
    }

    /** Ends the hold. Idempotent. */
    @Override
    public void close() {
        holds.end(this);
    }
}
