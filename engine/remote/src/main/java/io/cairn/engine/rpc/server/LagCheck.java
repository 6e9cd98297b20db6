package io.cairn.engine.rpc.server;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.MemberStatus;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Detects whether this member lags behind its cluster, for watches that wait at the end of its log. A follower cannot tell from its own commit index,
 * which stalls when its log does. So it asks the leader for a read index, and checks that it applies that index in time. Checks run only while watch
 * requests arrive. Owned by the Sequencer thread.
 */
final class LagCheck {
    private static final long LAG_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);
    /** After this long without a watch request, an unfinished check is stale and is discarded. */
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(15);

    private final PipelinePositions positions;
    private boolean isChecking;
    private long beganNs;
    private long lastRequestNs;
    /** The ticket of the pending read index request; not positive if there is none. */
    private long ticket;
    /** The read index that this member must apply, or -1 until it is known. */
    private long requiredIndex;

    LagCheck(final PipelinePositions positions, final long nowNs) {
        this.positions = positions;
        beganNs = nowNs - INTERVAL_NS;
    }

    /**
     * Returns a one-line description of this member's lag, or null if it keeps up or knows no leader.
     *
     * @param beginRead requests a read index and returns its ticket, which is not positive if the request is impossible now.
     */
    String lag(final MemberStatus status, final LongSupplier beginRead, final long nowNs) {
        isChecking &= status.leader() >= 0 && nowNs - lastRequestNs < IDLE_NS;
        lastRequestNs = nowNs;
        if (isChecking && ticket > 0 && positions.readConfirmed.get() >= ticket) {
            ticket = 0;
            requiredIndex = positions.readIndex.get();
        }
        if (isChecking && requiredIndex >= 0 && status.appliedIndex() >= requiredIndex) {
            isChecking = false;
        }
        if (!isChecking && status.leader() >= 0 && nowNs - beganNs >= INTERVAL_NS) {
            isChecking = true;
            beganNs = nowNs;
            ticket = 0;
            requiredIndex = -1;
        }
        if (isChecking && requiredIndex < 0 && ticket <= positions.readAborted.get()) {
            ticket = beginRead.getAsLong();
        }
        if (!isChecking || nowNs - beganNs < LAG_MAX_NS) {
            return null;
        }
        return "member " + status.id() + " has applied entry " + status.appliedIndex() +
            (requiredIndex < 0 ? " and cannot confirm that it is the last one" : " of " + requiredIndex) +
            (status.notice().isEmpty() ? "" : " (" + status.notice() + ")");
    }
}
