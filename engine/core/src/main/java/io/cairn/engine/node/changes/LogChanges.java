package io.cairn.engine.node.changes;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.pipeline.link.OutcomeCursor;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.CommandRewriter;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Changes read without copies from the mapped segments of this node's log while it goes on. One thread at a time; pins the segment it stands in.
 */
public final class LogChanges implements Changes {
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(100);

    private final LogCursor cursor;
    private final PipelinePositions positions;
    private final OutcomeCursor outcomes;
    private final CommandRewriter rewriter = new CommandRewriter();
    private final Bytes command = new Bytes();
    private long historyId;
    private long appliedAtLastWait;
    private long nextIndex;
    /** Of the command that was handed over last: kept here, since the memory it lay in may be gone when somebody asks. */
    private long sessionId;
    private long serial;
    private boolean isPositioned;
    private boolean isClosed;

    /** @param cursor of the log; closed with this. */
    public LogChanges(final LogCursor cursor, final PipelinePositions positions, final long fromIndex) {
        this.cursor = cursor;
        this.positions = positions;
        nextIndex = fromIndex;
        outcomes = new OutcomeCursor(positions.outcomes);
        historyId = positions.historyId();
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
        if (!checkHistory()) {
            return 0;
        }
        if (nextIndex <= last && nextIndex < cursor.discardedBelow()) {
            return COMPACTED;
        }
        cursor.releaseIfDone();
        int count = 0;
        while (count < limit && nextIndex <= last && !isClosed) {
            if (!isPositioned && !cursor.seek(nextIndex)) {
                return count == 0 ? COMPACTED : count;
            }
            isPositioned = false;
            if (!cursor.next()) {
                return count == 0 && cursor.isCompacted() ? COMPACTED : count;
            }
            final boolean isCommand = cursor.type() == RecordDescriptor.COMMAND;
            if (isForEffects && (isCommand || taker.wantsDetails())) {
                if (!outcomes.moveTo(nextIndex)) {
                    return count == 0 ? COMPACTED : count;
                }
                if (!deliverEffects(taker, isCommand && outcomes.tookEffect())) {
                    return count == 0 ? CLOSED : count;
                }
            } else if (isCommand) {
                readCommand();
                deliver(taker);
            }
            nextIndex++;
            count++;
            isPositioned = true;
        }
        return count;
    }

    /** @return false while a required history cannot be checked, on a member that has not joined its cluster. */
    private boolean checkHistory() {
        final long current = positions.historyId();
        if (historyId == 0) {
            historyId = current;
        } else if (current != 0 && current != historyId) {
            throw new HistoryChangedException("the change stream", historyId, current);
        }
        return current == historyId;
    }

    /** @return false if the taker closed this between the details and the command. */
    private boolean deliverEffects(final Taker taker, final boolean hasCommand) {
        final Bytes details = outcomes.details();
        if (hasCommand) {
            readCommand();
            rewriter.narrowRange(command, details);
            rewriter.resolveExpiries(command, cursor.timestampMs());
        }
        if (!details.isEmpty() && taker.wantsDetails()) {
            taker.takeDetails(nextIndex, cursor.timestampMs(), details.buffer(), details.offset(), details.length());
        }
        if (hasCommand && !isClosed) {
            deliver(taker);
            return true;
        }
        return !hasCommand;
    }

    private void deliver(final Taker taker) {
        taker.take(cursor.index(), cursor.term(), cursor.timestampMs(), command.buffer(), command.offset(), command.length());
    }

    private void readCommand() {
        if (!cursor.verifyRecord()) {
            throw new EngineException(
                cursor.location() + ": the payload of entry " + cursor.index() + " does not match its checksum; run 'cairn wal verify'");
        }
        final int header = EntryDescriptor.commandOffset(cursor.flags());
        sessionId = header == 0 ? 0 : EntryDescriptor.sessionId(cursor.buffer(), cursor.payloadOffset());
        serial = header == 0 ? 0 : EntryDescriptor.serial(cursor.buffer(), cursor.payloadOffset());
        command.wrap(cursor.buffer(), cursor.payloadOffset() + header, cursor.payloadLength() - header);
    }

    /** While entries keep coming, a short pause spares the Applier a system call for each batch. */
    @Override
    public void await(final long timeoutNs) {
        final long applied = positions.outcomes.lastIndex();
        if (applied != appliedAtLastWait || nextIndex <= applied) {
            appliedAtLastWait = applied;
            LockSupport.parkNanos(Math.min(timeoutNs, PAUSE_NS));
        } else {
            positions.outcomes.await(nextIndex, timeoutNs);
        }
    }

    @Override
    public long historyId() {
        return historyId;
    }

    @Override
    public void requireHistory(final long required) {
        historyId = required;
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
