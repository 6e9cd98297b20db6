package io.cairn.engine.node.backup;

import io.cairn.snapshot.SnapshotManifest;

/**
 * Identifies a log entry, and thereby the log position after it.
 *
 * @param chain the chain checksum of the log up to the entry, which distinguishes different entries with the same index.
 */
public record LogPoint(long index, long term, long timestampMs, int chain) {
    /** The position before the first entry. */
    public static final LogPoint ORIGIN = new LogPoint(0, 0, 0, 0);

    public static LogPoint of(final SnapshotManifest manifest) {
        return new LogPoint(manifest.index(), manifest.term(), manifest.timestampMs(), manifest.walChain());
    }

    public boolean isSameEntry(final LogPoint other) {
        return index == other.index && chain == other.chain;
    }

    /** Returns true if a log that ends here is less up to date than one with the given last entry, by Raft's rule: term first, then index. */
    public boolean isBefore(final long otherIndex, final long otherTerm) {
        return term == otherTerm ? index < otherIndex : term < otherTerm;
    }
}
