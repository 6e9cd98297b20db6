package io.cairn.engine.node.changes;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.outcome.OutcomeCursor;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.CommandRewriter;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Reads changes from the mapped segments of this node's live log, without copying. It pins the segment that it is reading. Not thread-safe. */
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
    /** The session id of the last delivered command. It is copied because the command's segment may be unmapped by the time a caller asks. */
    private long sessionId;
    private long sequenceNumber;
    /** The terms of the two entries before {@link #nextIndex}, and of the entry that the cursor read last; 0 if unknown. */
    private long earlierTerm;
    private long lastTerm;
    private long cursorTerm;
    /** Non-null until the entry before the stream's first has been checked: what is known of the log before it. */
    private LogTerms termsBeforeStart = LogTerms.UNKNOWN;
    private boolean isPositioned;
    private boolean isClosed;

    /** @param cursor the log cursor to read with; closed together with this stream. */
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
     * @throws EngineException if an entry does not match its checksum.
     * @throws io.cairn.wal.WalException if the log is damaged at the next entry.
     */
    @Override
    public int pollAll(final Handler handler, final int limit) {
        return poll(handler, limit, false);
    }

    /** Delivers only applied entries, because a command's effect is not known until it has been applied. */
    @Override
    public int pollEffects(final Handler handler, final int limit) {
        return poll(handler, limit, true);
    }

    private int poll(final Handler handler, final int limit, final boolean isForEffects) {
        if (isClosed) {
            return CLOSED;
        }
        // Read the last index before discardedBelow(). A thread that sees an index beyond an installed snapshot then also sees that the log was
        // discarded up to it.
        final long last = isForEffects ? positions.outcomes.lastIndex() : positions.committed.get();
        if (!checkHistory()) {
            return 0;
        }
        if (nextIndex <= last && nextIndex < cursor.discardedBelow()) {
            return COMPACTED;
        }
        if (termsBeforeStart != null) {
            final long applied = isForEffects ? last : Math.min(last, positions.outcomes.lastIndex());
            if (!checkStart(applied, isForEffects) && lastTerm != 0) {
                return nextIndex <= applied ? COMPACTED : 0;
            }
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
            cursorTerm = cursor.term();
            final boolean isCommand = cursor.type() == RecordDescriptor.COMMAND;
            if (!isCommand) {
                // Damage to its type would otherwise make a command vanish from the stream.
                verify();
            }
            if (isForEffects && (isCommand || handler.wantsDetails())) {
                if (!outcomes.moveTo(nextIndex)) {
                    return count == 0 ? COMPACTED : count;
                }
                if (!deliverEffects(handler, isCommand && outcomes.tookEffect())) {
                    return count == 0 ? CLOSED : count;
                }
            } else if (isCommand) {
                readCommand();
                deliver(handler);
            }
            earlierTerm = lastTerm;
            lastTerm = cursorTerm;
            termsBeforeStart = null;
            nextIndex++;
            count++;
            isPositioned = true;
        }
        return count;
    }

    /** Throws if the entry before the stream's first was undone. Returns false if that entry's term is not known. */
    private boolean checkStart(final long applied, final boolean isForEffects) {
        final long index = Math.min(nextIndex - 1, applied);
        long term = positions.appliedTerms.termOf(index);
        if (term == 0 && nextIndex <= applied) {
            // While a snapshot is installed, the log can have conflicting entries. Those have no outcome, and are beyond the commit index.
            term = !isForEffects || outcomes.moveTo(nextIndex) ? cursor.termAt(index) : 0;
        }
        if (term <= 0 && nextIndex > 1) {
            return false;
        }
        term = Math.max(0, term);
        if (termsBeforeStart.lastIndex() != index) {
            termsBeforeStart = new LogTerms(term, index, term);
        }
        if (termsBeforeStart.excludes(nextIndex - 1, lastTerm)) {
            throw new HistoryChangedException(new StreamPosition(historyId, nextIndex - 1, lastTerm));
        }
        if (index == nextIndex - 1) {
            earlierTerm = term;
            lastTerm = term;
            termsBeforeStart = null;
        }
        return termsBeforeStart == null;
    }

    /** Returns true if the entry that the last poll passed last is the first of its term. */
    public boolean hasEnteredTerm() {
        return earlierTerm != lastTerm;
    }

    /** Returns the terms of the entries that were passed last, or that of the last applied entry if the stream starts beyond it. */
    public LogTerms terms() {
        return termsBeforeStart == null ? new LogTerms(earlierTerm, nextIndex - 1, lastTerm) : termsBeforeStart;
    }

    @Override
    public void requireTerm(final long term) {
        lastTerm = term;
    }

    @Override
    public long termOf(final long index) {
        return index < nextIndex ? lastTerm : cursorTerm;
    }

    /**
     * Throws if the node's history differs from this stream's. Returns false while a required history cannot be checked, because the member has not
     * joined its cluster yet.
     */
    private boolean checkHistory() {
        final long current = positions.historyId();
        if (historyId == 0) {
            historyId = current;
        } else if (current != 0 && current != historyId) {
            throw new HistoryChangedException("the change stream", historyId, current);
        }
        return current == historyId;
    }

    /**
     * Passes the current entry to the handler: first its {@link io.cairn.fsm.ChangeDetails}, such as the keys that expired, and then its command. The
     * command is rewritten to state its effect: a range delete covers only the keys that it removed, and a time to live becomes an expiry time.
     *
     * @param hasCommand true if the entry is a command that changed the state.
     * @return false if the command was not delivered, because the handler closed this stream when it received the details.
     */
    private boolean deliverEffects(final Handler handler, final boolean hasCommand) {
        final Bytes details = outcomes.details();
        if (hasCommand) {
            readCommand();
            rewriter.narrowRange(command, details);
            rewriter.resolveExpiries(command, cursor.timestampMs());
        }
        if (!details.isEmpty() && handler.wantsDetails()) {
            handler.onDetails(nextIndex, cursor.timestampMs(), details.buffer(), details.offset(), details.length());
        }
        if (hasCommand && !isClosed) {
            deliver(handler);
            return true;
        }
        return !hasCommand;
    }

    private void deliver(final Handler handler) {
        handler.onCommand(cursor.index(), cursor.term(), cursor.timestampMs(), command.buffer(), command.offset(), command.length());
    }

    private void verify() {
        if (!cursor.verifyRecord()) {
            throw new EngineException(
                cursor.location() + ": the payload of entry " + cursor.index() + " does not match its checksum; run 'cairn wal verify'");
        }
    }

    private void readCommand() {
        verify();
        final int header = EntryDescriptor.commandOffset(cursor.flags());
        sessionId = header == 0 ? 0 : EntryDescriptor.sessionId(cursor.buffer(), cursor.payloadOffset());
        sequenceNumber = header == 0 ? 0 : EntryDescriptor.sequenceNumber(cursor.buffer(), cursor.payloadOffset());
        command.wrap(cursor.buffer(), cursor.payloadOffset() + header, cursor.payloadLength() - header);
    }

    /** While entries keep arriving, sleeps briefly instead of waiting for a signal, which saves the Applier a system call per batch. */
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
    public long sequenceNumber() {
        return sequenceNumber;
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
