package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SpaceLedger;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Reserves disk space for each command before it is logged; see {@link SpaceLedger}. A command that does not fit first waits until the earlier ones
 * are applied, because they cost less than their bounds. It then asks the Snapshotter, which makes room or refuses. Later commands wait behind it, so
 * that small ones cannot starve a large one. Owner: the Sequencer.
 */
final class SpaceAdmission {
    enum Verdict {
        FITS, WAIT, REFUSE
    }

    private static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    /** A waiting command that is not offered again within this time is taken to have lost its client. */
    private static final long ABANDONED_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final NanoClock clock;

    /** Totals since the start: the cost of all logged entries, and of those known to be applied. The second never exceeds the first. */
    private long loggedCostBytes;
    private long appliedCostBytes;

    /**
     * The value of {@link #loggedCostBytes} when the log ended at {@link #markIndex}. Once that index is applied, it becomes
     * {@link #appliedCostBytes}, and a new mark is set.
     */
    private long markIndex;
    private long markBytes;

    /** True while a request for space is posted to the {@link #ledger}. The four fields below are valid only during that time. */
    private boolean isWaiting;
    /** The checksum that identifies the waiting command, and the cost that was requested for it. */
    private int waitingCrc;
    private long requestedBytes;
    /** When the wait began, and when the command was last offered. A command that takes over the request inherits the beginning. */
    private long waitingSinceNs;
    private long lastOfferedNs;

    SpaceAdmission(final PipelinePositions positions, final NanoClock clock) {
        this.positions = positions;
        this.clock = clock;
        ledger = positions.space;
    }

    /**
     * Decides about a command that would follow {@code lastIndex}. If it is logged, call {@link #onLogged}.
     *
     * @param isOverestimate true if a census of the state might lower the cost.
     */
    Verdict admit(final long costBytes, final boolean isOverestimate, final boolean isGrowth, final int crc, final long lastIndex) {
        if (isWaiting && crc != waitingCrc && clock.nanoTime() - lastOfferedNs < ABANDONED_NS) {
            return Verdict.WAIT;
        }
        // The applied index is read first, so that an entry may be counted both as reserved and as charged, but is never missed.
        final long outstandingBytes = outstandingBytes(lastIndex);
        if (ledger.chargedBytes.get() + outstandingBytes + costBytes <= (isGrowth ? ledger.growthLimit : ledger.deleteLimit)) {
            return Verdict.FITS;
        }
        if (isOverestimate) {
            ledger.requestCensus();
            return Verdict.WAIT;
        }
        return outstandingBytes > 0 ? Verdict.WAIT : awaitSpace(costBytes, isGrowth, crc);
    }

    private long outstandingBytes(final long lastIndex) {
        final long applied = positions.applied.get();
        if (applied >= Math.min(markIndex, lastIndex)) {
            appliedCostBytes = applied >= lastIndex ? loggedCostBytes : markBytes;
            markIndex = lastIndex;
            markBytes = loggedCostBytes;
        }
        return loggedCostBytes - appliedCostBytes;
    }

    /**
     * Asks the Snapshotter to make room for a command, in the limits or in the log. Once the wait has timed out, the following commands are refused
     * without waiting, until one fits.
     */
    Verdict awaitSpace(final long costBytes, final boolean isGrowth, final int crc) {
        final long nowNs = clock.nanoTime();
        final boolean isContinued = isWaiting && nowNs - lastOfferedNs < WAIT_MAX_NS;
        ledger.waitedNs += isContinued ? Math.min(nowNs - lastOfferedNs, ABANDONED_NS) : 0;
        waitingSinceNs = isContinued ? waitingSinceNs : nowNs;
        lastOfferedNs = nowNs;
        if (!isContinued || crc != waitingCrc || costBytes != requestedBytes) {
            isWaiting = true;
            waitingCrc = crc;
            requestedBytes = costBytes;
            ledger.commandRequest.post(costBytes, isGrowth);
        }
        if (ledger.commandRequest.isRefused()) {
            return refuse(costBytes);
        }
        if (nowNs - waitingSinceNs < WAIT_MAX_NS) {
            return Verdict.WAIT;
        }
        // Mark the wait as abandoned, so that the next command can take over the request at once.
        lastOfferedNs = nowNs - ABANDONED_NS;
        return recordRefusal(costBytes);
    }

    /** Records a refusal for its message. The cost is 0 if the cause is not on this volume. */
    Verdict refuse(final long costBytes) {
        endWait();
        return recordRefusal(costBytes);
    }

    private Verdict recordRefusal(final long costBytes) {
        ledger.refusedBytes = costBytes;
        ledger.refusalCount += costBytes > 0 ? 1 : 0;
        return Verdict.REFUSE;
    }

    /** @param isCommand false for an entry of a session, which waits only for the log. */
    void onLogged(final long costBytes, final boolean isCommand, final int crc) {
        loggedCostBytes += costBytes;
        if (isCommand || crc == waitingCrc) {
            endWait();
        }
    }

    private void endWait() {
        if (isWaiting) {
            isWaiting = false;
            ledger.commandRequest.withdraw();
        }
    }
}
