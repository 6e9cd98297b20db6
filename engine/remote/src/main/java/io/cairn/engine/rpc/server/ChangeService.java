package io.cairn.engine.rpc.server;

import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.ChangesWriter;
import io.cairn.wal.LogCursor;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Serves the watch requests of remote clients. Those that are up to date go to {@link LiveWatches}, on the Sequencer, and all others to
 * {@link ChangeThread}. Every request is self-contained, so the next may go to another member. Their number and the time that each may wait are
 * bounded. Owned by the Sequencer thread, except where a method says otherwise.
 */
public final class ChangeService implements AutoCloseable {
    /** Why a store with the key-value machine refuses a subscription to events. */
    public static final String NO_EVENTS = "the key-value machine emits no events: subscribe to its changes instead";

    /** Why a member refuses a read for which it has got no read index. */
    static final String UNCONFIRMED = "this member cannot confirm that it is up to date";
    /** How long a quorum may take to confirm a position. The request's own wait does not apply. */
    private static final long CONFIRM_NS = TimeUnit.SECONDS.toNanos(3);
    private static final String NO_KEYS = "the state machine of this cluster has no tables and keys: ask for all changes";

    private final PipelinePositions positions;
    private final boolean hasKeys;
    private final NanoClock clock;
    private final LagCheck lagCheck;
    private final ChangeThread thread;
    private final LiveWatches live;
    private final PendingReads positionReads;

    /**
     * @param cursors creates cursors over the log.
     * @param hasKeys true for the key-value state machine, whose commands can be filtered by key.
     * @param termBytes the length of the term buffer that carries replies, which limits their length.
     * @param isHandDriven true if a simulation calls {@link #catchUp} in place of a thread.
     */
    public ChangeService(
        final Supplier<LogCursor> cursors, final PipelinePositions positions, final boolean hasKeys, final long termBytes, final NanoClock clock,
        final boolean isHandDriven) {
        this.positions = positions;
        this.hasKeys = hasKeys;
        this.clock = clock;
        positionReads = new PendingReads(positions, clock);
        lagCheck = new LagCheck(positions, clock.nanoTime());
        final int messageBytesMax = FrameDescriptor.computeMaxMessageLength((int)termBytes);
        thread = new ChangeThread(new CatchUpWatches(cursors, positions, new ChangesWriter(hasKeys, messageBytesMax), clock), isHandDriven);
        live = new LiveWatches(positions, new ChangesWriter(hasKeys, messageBytesMax), thread::submit);
    }

    /**
     * Takes a watch request, which is answered when there are entries or its wait time ends.
     *
     * @param request the request, or null if it was malformed.
     * @param control tells whether this member lags or knows no leader. It may then lack committed entries, and must not reply that there are none.
     */
    public void submit(final ChangesRequest request, final MemberControl control, final WatchReplies replies) {
        final String refusal = request == null ? "malformed request" : refusalOf(request);
        if (refusal != null) {
            replies.complete(ChangesReply.empty(ChangesReply.REFUSED, 0, refusal).encode());
            return;
        }
        final long nowNs = clock.nanoTime();
        final MemberStatus status = control.status();
        final String lagReason = lagCheck.lag(status, control::beginRead, nowNs);
        if (request.has(ChangesRequest.POSITION)) {
            positionReads.awaitReadIndex(control.beginRead(), CONFIRM_NS, isCurrent -> replies.complete(position(request, isCurrent).encode()));
            return;
        }
        final PendingWatch watch = new PendingWatch(request, replies, status.leader() >= 0, lagReason, nowNs);
        final boolean isMemberCurrent = watch.knowsLeader && lagReason == null;
        if (isMemberCurrent && live.size() < ChangeThread.REQUESTS_MAX) {
            live.add(watch);
        } else {
            thread.submit(watch);
        }
    }

    private ChangesReply position(final ChangesRequest request, final boolean isCurrent) {
        final long applied = positions.applied.get();
        final long term = positions.appliedTerms.termOf(applied);
        final ChangesReply reply = isCurrent ? ChangesReply.empty(ChangesReply.OK, applied + 1, "").withTerms(new LogTerms(term, applied, term)) :
            ChangesReply.empty(ChangesReply.ELSEWHERE, 0, UNCONFIRMED);
        return request.has(ChangesRequest.DETAILS) ? reply.withDetails() : reply;
    }

    /** Returns why the request cannot be served, or null if it can. */
    private String refusalOf(final ChangesRequest request) {
        if (request.isForEvents()) {
            return hasKeys ? NO_EVENTS : null;
        }
        return request.isSelective() && !hasKeys ? NO_KEYS : null;
    }

    /** Begins a duty cycle with a new budget, and serves the requests that are up to date. Returns the amount of work done. */
    public int doWork() {
        live.renewBudget();
        return positionReads.doWork() + sendApplied();
    }

    /** Sends the entries that were applied since {@link #doWork}, within what that has left of the budget. Returns the amount of work done. */
    public int sendApplied() {
        if (live.size() == 0) {
            return 0;
        }
        if (thread.isClosed()) {
            live.handOverAll();
            return 1;
        }
        return live.serve(clock.nanoTime());
    }

    /** Does one pass of the thread's work, in a service that is hand-driven. */
    public void catchUp() {
        thread.runOnce();
    }

    /** Starts the thread now, and keeps it until the service is closed. Any thread may call this. */
    void keepThread() {
        thread.keep();
    }

    /** Redirects pending requests to other members, and waits until the log is no longer read. Any thread may call this. */
    @Override
    public void close() {
        thread.close();
    }
}
