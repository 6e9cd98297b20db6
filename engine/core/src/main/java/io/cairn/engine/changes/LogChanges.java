package io.cairn.engine.changes;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.link.EntryDescriptor;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;

/**
 * Changes read without copies from the mapped segments of this node's log while it goes on. One thread at a time; pins the segment it stands in.
 */
public final class LogChanges implements Changes {
    private final LogCursor cursor;
    private final PipelinePositions positions;
    private long nextIndex;
    /** Of the command that was handed over last: kept here, since the memory it lay in may be gone when somebody asks. */
    private long sessionId;
    private long serial;
    private boolean isPositioned;
    private boolean isClosed;

    /**
     * @param cursor    of the log; closed with this.
     * @param positions of the node.
     * @param fromIndex first entry wanted.
     */
    public LogChanges(final LogCursor cursor, final PipelinePositions positions, final long fromIndex) {
        this.cursor = cursor;
        this.positions = positions;
        nextIndex = fromIndex;
    }

    /**
     * {@inheritDoc}
     *
     * @throws EngineException           when an entry does not match its checksum.
     * @throws io.cairn.wal.WalException when the log is damaged there.
     */
    @Override
    public int poll(final Taker taker, final int limit) {
        return poll(taker, limit, false);
    }

    /** What a command came to is known once it is applied. */
    @Override
    public int pollEffects(final Taker taker, final int limit) {
        return poll(taker, limit, true);
    }

    private int poll(final Taker taker, final int limit, final boolean isForEffects) {
        if (isClosed) {
            return CLOSED;
        }
        // In this order: whoever sees what is committed behind an installed snapshot sees that the log was discarded up to there.
        final long last = isForEffects ? positions.outcomes.lastIndex() : positions.committed.get();
        if (nextIndex <= last && nextIndex < cursor.discardedBelow()) {
            return COMPACTED;
        }
        int count = 0;
        while (count < limit && nextIndex <= last && !isClosed) {
            if (!isPositioned && !cursor.seek(nextIndex)) {
                return count == 0 ? COMPACTED : count;
            }
            isPositioned = false;
            if (!cursor.next()) {
                return count == 0 && cursor.isCompacted() ? COMPACTED : count;
            }
            if (cursor.type() == RecordDescriptor.COMMAND && (!isForEffects || positions.outcomes.mayHaveTakenEffect(nextIndex))) {
                handOver(taker);
            }
            nextIndex++;
            count++;
            isPositioned = true;
        }
        return count;
    }

    private void handOver(final Taker taker) {
        if (!cursor.verifyRecord()) {
            throw new EngineException(
                cursor.location() + ": the payload of entry " + cursor.index() + " does not match its checksum; run 'cairn wal verify'");
        }
        final int header = EntryDescriptor.commandOffset(cursor.flags());
        sessionId = header == 0 ? 0 : EntryDescriptor.sessionId(cursor.buffer(), cursor.payloadOffset());
        serial = header == 0 ? 0 : EntryDescriptor.serial(cursor.buffer(), cursor.payloadOffset());
        taker.take(
            cursor.index(),
            cursor.term(),
            cursor.timestampMs(),
            cursor.buffer(),
            cursor.payloadOffset() + header,
            cursor.payloadLength() - header);
    }

    @Override
    public long sessionId() {
        return sessionId;
    }

    @Override
    public long serial() {
        return serial;
    }

    @Override
    public long nextIndex() {
        return nextIndex;
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            cursor.close();
        }
    }
}
