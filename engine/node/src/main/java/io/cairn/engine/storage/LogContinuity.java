package io.cairn.engine.storage;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WalException;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;

/**
 * Compares an open log with a snapshot by the chain value of the snapshot's last entry, as replays and backups do with a closed one. Terms are not
 * enough, because two copies of a store go through the same terms with different entries.
 */
public final class LogContinuity {
    /** The first release could leave this in a snapshot that it took before it had applied an entry. */
    private static final int NO_CHAIN = 0;

    private LogContinuity() {
    }

    /** Returns true if the log shows that the snapshot is of another history. Nothing may be appending to the log. */
    static boolean contradicts(final WriteAheadLog log, final SnapshotManifest snapshot) {
        final long term = log.termAt(snapshot.index());
        if (term >= 0 && term != snapshot.term()) {
            return true;
        }
        return snapshot.index() == log.lastIndex() ? differs(snapshot, log.lastChain()) : nextEntryContradicts(log, snapshot);
    }

    /** Returns true if the entry after the snapshot follows another history. A missing or damaged one cannot be applied anyway. Thread-safe. */
    public static boolean nextEntryContradicts(final WriteAheadLog log, final SnapshotManifest snapshot) {
        try (LogCursor next = log.newCursor()) {
            if (!next.seek(snapshot.index() + 1) || !next.next()) {
                return false;
            }
            final int headerOffset = next.payloadOffset() - RecordDescriptor.HEADER_LENGTH;
            return differs(snapshot, next.buffer().getInt(headerOffset + RecordDescriptor.PREV_CHAIN_OFFSET));
        } catch (final WalException failure) {
            if (failure.kind() != WalException.Kind.CORRUPT) {
                throw failure;
            }
            return false;
        }
    }

    private static boolean differs(final SnapshotManifest snapshot, final int chain) {
        return snapshot.walChain() != NO_CHAIN && snapshot.walChain() != chain;
    }
}
