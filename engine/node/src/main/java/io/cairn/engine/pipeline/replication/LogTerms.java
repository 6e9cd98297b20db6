package io.cairn.engine.pipeline.replication;

import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftLog;
import io.cairn.wal.FaultyRange;
import io.cairn.wal.LogCursor;
import io.cairn.wal.LogRepair;
import io.cairn.wal.WriteAheadLog;

/**
 * Adapts the write-ahead log to {@link RaftLog}, giving the Raft core its terms, configuration and damaged ranges. Owned by the Sequencer's thread.
 */
final class LogTerms implements RaftLog {
    private static final long CHAIN_MASK = 0xFFFF_FFFFL;

    private final WriteAheadLog log;
    private final LogRepair repairs;
    private final Configurations configurations;
    /** Created at first use. It pins no segment between calls. */
    private LogCursor cursor;
    /** The last entry of the latest snapshot installed since startup, or 0. Damage up to it is not reported. */
    private long coveredIndex;
    /** The last entry of the snapshot that was restored or installed last. The log may begin right after it without knowing its term. */
    private long snapshotIndex;
    private long snapshotTerm;

    LogTerms(final WriteAheadLog log, final Configurations configurations, final long snapshotIndex, final long snapshotTerm) {
        this.snapshotIndex = snapshotIndex;
        this.snapshotTerm = snapshotTerm;
        this.log = log;
        this.configurations = configurations;
        repairs = log.repairs();
    }

    /** Records that an installed snapshot includes the entries up to {@code index}, so damage among them needs no repair. */
    void onSnapshotInstalled(final long index, final long term) {
        coveredIndex = index;
        snapshotIndex = index;
        snapshotTerm = term;
    }

    /**
     * Damaged entries that an installed snapshot includes are never repaired. The log then reports that it starts after the snapshot, as it will
     * after a restart.
     */
    @Override
    public long firstIndex() {
        final FaultyRange range = coveredIndex == 0 ? null : repairs.from(0);
        return range == null || range.first() > coveredIndex ? log.firstIndex() : Math.max(log.firstIndex(), coveredIndex + 1);
    }

    /** Returns the number of damaged ranges that still need repair. */
    int faultyCount() {
        if (coveredIndex == 0 || repairs.count() == 0) {
            return repairs.count();
        }
        int count = 0;
        for (FaultyRange range = repairs.from(coveredIndex + 1); range != null; range = repairs.from(range.last() + 1)) {
            count++;
        }
        return count;
    }

    @Override
    public Membership configuration() {
        return configurations.current().membership();
    }

    @Override
    public long configurationIndex() {
        return configurations.index();
    }

    @Override
    public boolean isConfigurationKnown() {
        return configurations.isKnown();
    }

    @Override
    public long termAt(final long index) {
        final long term = index == 0 ? 0 : log.termAt(index);
        // If damage has erased the entry before the log's first, a leader could otherwise continue no follower's log, not even after a snapshot.
        return term == UNKNOWN && index == snapshotIndex && index == firstIndex() - 1 ? snapshotTerm : term;
    }

    @Override
    public long termStart(final long index) {
        return index < firstIndex() ? firstIndex() - 1 : Math.max(log.termStart(index), firstIndex() - 1);
    }

    @Override
    public long faultyFrom(final long index) {
        final long from = Math.max(index, coveredIndex + 1);
        final FaultyRange range = repairs.from(from);
        return range == null ? NO_FAULT : Math.max(from, range.first());
    }

    @Override
    public int fault(final long index) {
        final FaultyRange range = repairs.from(index);
        if (range == null || range.first() > index || index <= coveredIndex) {
            return INTACT;
        }
        return range.isUndecided() ? UNDECIDED : CORRUPT;
    }

    @Override
    public long anchorIndex(final long index) {
        final FaultyRange range = anchorRange(index);
        return range == null ? 0 : range.last();
    }

    @Override
    public long anchorChain(final long index) {
        final FaultyRange range = anchorRange(index);
        return range == null ? 0 : range.lastChain();
    }

    /** Returns the first damaged range at or after an entry whose last chain checksum is known, or null if an intact entry comes first. */
    private FaultyRange anchorRange(final long index) {
        FaultyRange range = repairs.from(index);
        while (range != null && range.lastChain() == FaultyRange.UNKNOWN) {
            final long behind = range.last() + 1;
            range = repairs.from(behind);
            if (range != null && range.first() != behind) {
                return null;
            }
        }
        return range;
    }

    @Override
    public long chainAt(final long index) {
        if (cursor == null) {
            cursor = log.newCursor();
        }
        final boolean isRead = cursor.seek(index) && cursor.next();
        final long chain = isRead ? cursor.chain() & CHAIN_MASK : UNKNOWN;
        cursor.release();
        return chain;
    }
}
