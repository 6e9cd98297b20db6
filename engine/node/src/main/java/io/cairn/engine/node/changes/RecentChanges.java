package io.cairn.engine.node.changes;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.outcome.Outcomes;
import io.cairn.engine.pipeline.outcome.RecentEntries;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.CommandRewriter;

/** Delivers what {@link LogChanges#pollEffects} would, but from {@link RecentEntries}, so it never waits. Not thread-safe. */
public final class RecentChanges implements ChangeCursor {
    /** How many bytes of entries stay readable. */
    public static final int CAPACITY = RecentEntries.CAPACITY;

    private final RecentEntries entries;
    private final Outcomes outcomes;
    private final RecentEntries.Copy entry = new RecentEntries.Copy();
    private final CommandRewriter rewriter = new CommandRewriter();
    private final Bytes command = new Bytes();
    private final Bytes details = new Bytes();
    private long nextIndex;

    public RecentChanges(final PipelinePositions positions) {
        entries = positions.recentEntries;
        outcomes = positions.outcomes;
    }

    /** Makes the Applier keep entries from now on. Call it before reading. */
    public void enable() {
        entries.enable();
    }

    /** Returns the last entry that may be read. */
    public long lastIndex() {
        return outcomes.lastIndex();
    }

    /** See {@link RecentEntries#bytesFrom}. */
    public long bytesFrom(final long index) {
        return entries.bytesFrom(index);
    }

    /** Delivers a range of applied entries, with both ends included. Returns false as soon as one is missing or has another term. */
    public boolean tryRead(final long fromIndex, final long lastIndex, final long term, final Changes.Handler handler) {
        for (nextIndex = fromIndex; nextIndex <= lastIndex; nextIndex++) {
            if (!entries.tryCopy(nextIndex, entry) || entry.term() != term) {
                return false;
            }
            entry.wrapDetails(details);
            if (!details.isEmpty() && handler.wantsDetails()) {
                handler.onDetails(nextIndex, entry.timestampMs(), details.buffer(), details.offset(), details.length());
            }
            if (entry.tryWrapCommand(command)) {
                rewriter.narrowRange(command, details);
                rewriter.resolveExpiries(command, entry.timestampMs());
                handler.onCommand(nextIndex, term, entry.timestampMs(), command.buffer(), command.offset(), command.length());
            }
        }
        return true;
    }

    @Override
    public long nextIndex() {
        return nextIndex;
    }

    @Override
    public long sessionId() {
        return entry.sessionId();
    }

    @Override
    public long sequenceNumber() {
        return entry.sequenceNumber();
    }
}
