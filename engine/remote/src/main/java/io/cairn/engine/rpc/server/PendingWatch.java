package io.cairn.engine.rpc.server;

import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.KeyFilter;

import java.util.List;
import java.util.concurrent.TimeUnit;

/** A watch request that has not had its last reply. It belongs to the Sequencer, until that hands it to {@link ChangeThread} for good. */
final class PendingWatch {
    private static final int WAIT_MAX_MS = 10_000;

    final ChangesRequest request;
    final List<KeyFilter> filters;
    final WatchReplies replies;
    /** What the member knew when the request came. The reason is null unless it lagged. */
    final boolean knowsLeader;
    final String lagReason;
    final long deadlineNs;
    /** The client has been sent every selected entry before this one. */
    long nextIndex;
    /** The next index of the last pushed reply, or 0 if there was none. */
    long pushedIndex;
    /** The bytes that replies may still take before the request ends. */
    long creditBytes;
    /** Null until {@link CatchUpWatches} reads the log for it. */
    CatchUpWatches.Reader reader;

    PendingWatch(final ChangesRequest request, final WatchReplies replies, final boolean knowsLeader, final String lagReason, final long nowNs) {
        this.request = request;
        this.replies = replies;
        this.knowsLeader = knowsLeader;
        this.lagReason = lagReason;
        filters = request.selection();
        deadlineNs = nowNs + TimeUnit.MILLISECONDS.toNanos(Math.min(request.waitMs(), WAIT_MAX_MS));
        nextIndex = request.fromIndex();
        creditBytes = request.has(ChangesRequest.STANDING) ? request.replyBytes() : 0;
    }

    boolean isLate(final long nowNs) {
        return nowNs - deadlineNs >= 0;
    }

    /** Ends the request by sending its client to another member. */
    void redirect(final String reason) {
        replies.complete(ChangesReply.empty(ChangesReply.ELSEWHERE, nextIndex, reason).encode());
    }
}
