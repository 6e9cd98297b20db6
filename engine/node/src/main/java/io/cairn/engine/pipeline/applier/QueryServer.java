package io.cairn.engine.pipeline.applier;

import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.Invariants;
import io.cairn.engine.pipeline.report.MachineGuard;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.ring.LongMessages;
import io.cairn.engine.pipeline.ring.QueryDescriptor;
import io.cairn.engine.pipeline.ring.RingRewind;
import io.cairn.engine.storage.NodeState;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.trace.ChangeGate;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.ControlledMessageHandler;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.RecordDescriptor;
import org.agrona.concurrent.ringbuffer.RingBuffer;

/** Answers queries in arrival order, each once its read index is applied and a quorum has confirmed its ticket. Owner: the Applier. */
final class QueryServer implements ControlledMessageHandler {
    private static final int PREFETCH_QUERIES_MIN = 3;
    private static final int QUERY_LIMIT = 64;
    private static final int HEADERS_LENGTH = RecordDescriptor.HEADER_LENGTH + QueryDescriptor.HEADER_LENGTH;

    private final AtomicBuffer ring;
    private final RingBuffer queries;
    private final PipelinePositions positions;
    private final ReplyPublisher replies;
    private final AgentReports reports;
    private final MachineGuard guard;
    private final DivergenceCheck divergence;
    private final Reply reply;
    private final UnsafeBuffer body;
    private final NanoClock clock;
    /** With {@link #memory}, belongs to the current state. */
    private StateMachine machine;
    private ChangeGate gate;
    private PageMemory memory;
    private boolean hasLostPages;
    /** The index and the log time of the state that answers the queries. Valid only while they are served. */
    private long applied;
    private long timestampMs;
    /** The published read index when {@link #serve} began. It may have grown since, but never falls. */
    private long readIndexMin;
    private long queryCount;
    /** True if {@link #serve} ends at {@link #endNs}. A custom machine's queries may be slow, and a member must send heartbeats between them. */
    private boolean isTimed;
    private long endNs;
    /** The queued queries, from the last one served on, that {@link #prefetch} has already examined. */
    private int prefetchedCount;

    /** The reply and its body buffer are shared with the application of entries. */
    QueryServer(
        final CommandPath path, final ReplyPublisher replies, final AgentReports reports, final DivergenceCheck divergence, final Reply reply,
        final UnsafeBuffer body, final NanoClock clock) {
        this.clock = clock;
        this.replies = replies;
        this.reports = reports;
        this.divergence = divergence;
        this.reply = reply;
        this.body = body;
        guard = new MachineGuard(reports.statistics());
        positions = path.positions();
        queries = path.queries();
        ring = queries.buffer();
    }

    void useState(final NodeState state) {
        machine = state.machine();
        gate = state.isKeyValue() ? new ChangeGate() : state.tables().gate();
        hasLostPages = state.hasLostPages();
        memory = state.tables().arena().memory();
    }

    boolean hasQueries() {
        return queries.size() > 0;
    }

    int serve(final long appliedIndex, final long appliedTimestampMs) {
        applied = appliedIndex;
        timestampMs = appliedTimestampMs;
        readIndexMin = positions.readIndex.get();
        isTimed = !(machine instanceof KeyValueStateMachine) && positions.hasPeers.get() != 0;
        endNs = isTimed ? clock.nanoTime() + ApplyTimer.BATCH_NS : 0;
        final int count = queries.controlledRead(this, QUERY_LIMIT);
        RingRewind.rewind(queries);
        return count;
    }

    @Override
    public Action onMessage(final int typeId, final MutableDirectBuffer buffer, final int offset, final int length) {
        final long ticket = QueryDescriptor.ticket(buffer, offset);
        final int clientId = QueryDescriptor.clientId(buffer, offset);
        final long correlationId = QueryDescriptor.correlationId(buffer, offset);
        if (QueryDescriptor.readIndex(buffer, offset) > applied || ticket != 0 && !isConfirmed(ticket)) {
            // Wait, unless leadership was lost: then the ticket is never confirmed, and the awaited entry may have been truncated.
            if (ticket == 0 || positions.readAborted.get() < ticket) {
                return Action.ABORT;
            }
            replies.refuse(clientId, correlationId, ReplyStatus.NOT_LEADER);
            return Action.CONTINUE;
        }
        checkAnswerable(QueryDescriptor.readIndex(buffer, offset), ticket);
        try {
            prefetch(offset);
        } catch (final Throwable ex) {
            MachineGuard.rethrowIfFatal(ex);
            // Only a hint has failed. The query that caused this fails in its turn.
        }
        final int queryOffset = offset + QueryDescriptor.HEADER_LENGTH;
        final int queryLength = length - QueryDescriptor.HEADER_LENGTH;
        if (!tryAnswer(buffer, queryOffset, queryLength, body, replies.bodyBytesMax(clientId))) {
            return Action.ABORT;
        }
        final LongMessages longReplies = reply.neededLength() == 0 ? null : replies.longReplies(clientId);
        if (longReplies != null) {
            return trySendLong(clientId, correlationId, buffer, queryOffset, queryLength, longReplies) ? Action.CONTINUE : Action.ABORT;
        }
        replies.send(clientId, correlationId, applied, reply.status(), body, reply.offset(), reply.length(), ReplyStatus.BACK_PRESSURED);
        return isTimed && clock.nanoTime() - endNs >= 0 ? Action.BREAK : Action.CONTINUE;
    }

    /** Runs a query again, into a buffer of the length that it has asked for. Returns false like {@link #tryAnswer}. */
    private boolean trySendLong(
        final int clientId, final long correlationId, final DirectBuffer query, final int offset, final int length, final LongMessages longReplies) {
        final boolean isAdmitted = longReplies.admits(reply.neededLength());
        final UnsafeBuffer longBody = isAdmitted ? LongMessages.tryAllocate(reply.neededLength()) : null;
        if (longBody == null) {
            final int status = isAdmitted ? ApplyStatus.REPLY_TOO_LONG : ReplyStatus.BACK_PRESSURED;
            replies.send(clientId, correlationId, applied, status, body, 0, 0, status);
            return true;
        }
        final boolean isAnswered = tryAnswer(query, offset, length, longBody, longBody.capacity());
        if (isAnswered) {
            longBody.wrap(longBody, 0, reply.length());
            replies.sendLong(clientId, correlationId, applied, reply.status(), longReplies.add(longBody));
        } else {
            LongMessages.free(longBody);
        }
        reply.wrap(body, 0, body.capacity());
        return isAnswered;
    }

    /** Answers a query that has not come through the ring, into {@link #reply}. Returns false if the state is damaged. */
    boolean tryAnswerLocal(final DirectBuffer query, final int length, final long appliedTimestampMs) {
        timestampMs = appliedTimestampMs;
        return tryAnswer(query, 0, length, body, body.capacity());
    }

    /** Runs a query into {@link #reply}. Returns false if it must wait for the replacement of a damaged state. */
    private boolean tryAnswer(final DirectBuffer query, final int offset, final int length, final UnsafeBuffer into, final int replyBytesMax) {
        divergence.eraseReply(reply);
        reply.wrap(into, 0, Math.min(into.capacity(), replyBytesMax));
        gate.readOnly(true);
        try {
            machine.query(query, offset, length, timestampMs, reply);
            if (reply.hasOverflowed()) {
                fail(ApplyStatus.REPLY_TOO_LONG);
            }
        } catch (final Throwable ex) {
            MachineGuard.rethrowIfFatal(ex);
            fail(memory.isDamaged() || ex instanceof DamagedPageException ? ReplyStatus.DAMAGED : guard.onFailure(ex));
        } finally {
            gate.readOnly(false);
        }
        if (memory.isDamaged()) {
            if (!hasLostPages) {
                return false;
            }
            memory.tolerateDamage();
            fail(ReplyStatus.DAMAGED);
        }
        reports.counts().queries.set(++queryCount);
        return true;
    }

    private void fail(final int status) {
        divergence.eraseReply(reply);
        reply.only(status);
    }

    private void checkAnswerable(final long readIndex, final long ticket) {
        Invariants.checkAtMost(readIndex, applied, "a query would be answered before its read index is applied");
        if (ticket != 0) {
            Invariants.checkAtMost(ticket, positions.readConfirmed.get(), "a query would be answered before a quorum has confirmed it");
            Invariants.checkAtMost(readIndexMin, applied, "a query would be answered before the confirmed index is applied");
        }
    }

    /** Returns true if leadership is confirmed for this ticket or a later one, and the index of that confirmation is applied. */
    private boolean isConfirmed(final long ticket) {
        return positions.readConfirmed.get() >= ticket && positions.readIndex.get() <= applied;
    }

    /**
     * Prefetches the leaves of the gets queued in the ring, so that their cache misses and disk reads overlap. Called before each query. It walks the
     * ring's records from the current message without consuming them.
     */
    private void prefetch(final int messageOffset) {
        if (--prefetchedCount > 0) {
            return;
        }
        prefetchedCount = 0;
        if (machine instanceof KeyValueStateMachine keyValues && machine.isLookingAhead()) {
            int record = messageOffset - RecordDescriptor.HEADER_LENGTH;
            prefetchedCount = countQueries(record);
            if (prefetchedCount >= PREFETCH_QUERIES_MIN) {
                for (int i = 0; i < prefetchedCount; i++, record = nextRecord(record)) {
                    keyValues.expectQuery(ring, record + HEADERS_LENGTH, recordLength(record) - HEADERS_LENGTH);
                }
                keyValues.prepare();
            }
        }
    }

    private int countQueries(final int first) {
        int count = 0;
        for (int record = first; count < LookupBatch.CAPACITY && isQuery(record); record = nextRecord(record)) {
            count++;
        }
        return count;
    }

    /** False for a record that is not committed, and for the padding at the end of the ring. */
    private boolean isQuery(final int record) {
        return record < queries.capacity() && recordLength(record) > 0 && ring.getInt(RecordDescriptor.typeOffset(record)) == IngressDescriptor.QUERY;
    }

    private int recordLength(final int record) {
        return ring.getIntVolatile(RecordDescriptor.lengthOffset(record));
    }

    private int nextRecord(final int record) {
        return record + BitUtil.align(recordLength(record), RecordDescriptor.ALIGNMENT);
    }
}
