package io.cairn.engine.node.backup;

import io.cairn.snapshot.SnapshotManifest;

/**
 * The position after a log entry.
 *
 * @param chain checksum of the log up to the entry, which tells apart entries that share an index.
 */
record LogPoint(long index, long term, long timestampMs, int chain) {
    static LogPoint of(final SnapshotManifest manifest) {
        return new LogPoint(manifest.index(), manifest.term(), manifest.timestampMs(), manifest.walChain());
    }

    /** Compares the ends of two logs as Raft does: by term, then by index. */
    boolean isBefore(final long otherIndex, final long otherTerm) {
        return term == otherTerm ? index < otherIndex : term < otherTerm;
    }
}
