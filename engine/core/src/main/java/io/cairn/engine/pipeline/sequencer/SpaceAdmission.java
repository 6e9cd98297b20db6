package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.space.SpaceLedger.Request;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Reserves disk space for each command before it is logged; see {@link SpaceLedger}. A command that does not fit first waits until the earlier ones
 * are applied, because they cost less than their bounds. It then asks the Snapshotter, which makes room or refuses. Later commands wait behind it, so
 * that small ones cannot starve a large one. Owner: the Sequencer.
 */
final class SpaceAdmission {
    enum Verdict {
        FITS, WAIT, REFUSE,
        /** The decision needs the batch's footprint. */
        LOCATE
    }

    /** Identifies a tick among the commands that wait. */
    static final int TICK_CRC = -1;

    private static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    /** A waiting command that is not offered again within this time is taken to have lost its client. */
    private static final long ABANDONED_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final NanoClock clock;

    /** Totals since the start: the cost of all logged entries, and of those known to be applied. The second never exceeds the first. */
    private long loggedCostBytes;
    private long appliedCostBytes;
    /** The value of {@link #loggedCostBytes} after the last entry of a client. Ticks may never cease, so a command does not wait for those. */
    private long clientCostBytes;

    /**
     * The value of {@link #loggedCostBytes} when the log ended at {@link #markIndex}. Once that index is applied, it becomes
     * {@link #appliedCostBytes}, and a new mark is set.
     */
    private long markIndex;
    private long markBytes;

    /** While a request is posted: when the wait began, and when its command was last offered. One that takes over inherits the beginning. */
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
     * @param mayLocate true if a footprint might.
     */
    Verdict admit(
        final long costBytes, final boolean isOverestimate, final boolean mayLocate, final boolean isGrowth, final int crc, final long lastIndex) {
        if (isAnotherWaiting(crc)) {
            return Verdict.WAIT;
        }
        // The applied index is read first, so that an entry may be counted both as reserved and as charged, but is never missed.
        final long outstandingBytes = outstandingBytes(lastIndex);
        if (ledger.charges.totalBytes.get() + outstandingBytes + costBytes <= (isGrowth ? ledger.grants.growthLimit : ledger.grants.deleteLimit)) {
            return Verdict.FITS;
        }
        if (isOverestimate) {
            ledger.requestCensus();
            return Verdict.WAIT;
        }
        if (appliedCostBytes < clientCostBytes) {
            return Verdict.WAIT;
        }
        return mayLocate ? Verdict.LOCATE : awaitSpace(costBytes, isGrowth, crc);
    }

    private boolean isAnotherWaiting(final int crc) {
        return ledger.demands.request != Request.NONE && crc != ledger.demands.request.crc() && clock.nanoTime() - lastOfferedNs < ABANDONED_NS;
    }

    /** Returns true if a tick that may add data fits now. Unlike {@link #admit}, it asks for no room, and so delays no command. */
    boolean fitsTick(final long costBytes, final long lastIndex) {
        return !isAnotherWaiting(TICK_CRC) && outstandingBytes(lastIndex) + ledger.charges.totalBytes.get() + costBytes <= ledger.grants.growthLimit;
    }

    void onTickLogged(final long costBytes) {
        loggedCostBytes += costBytes;
        if (ledger.demands.request.crc() == TICK_CRC) {
            ledger.demands.request = Request.NONE;
        }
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
        final boolean isContinued = ledger.demands.request != Request.NONE && nowNs - lastOfferedNs < WAIT_MAX_NS;
        ledger.waitedNs += isContinued ? Math.min(nowNs - lastOfferedNs, ABANDONED_NS) : 0;
        waitingSinceNs = isContinued ? waitingSinceNs : nowNs;
        lastOfferedNs = nowNs;
        if (!isContinued || crc != ledger.demands.request.crc() || costBytes != ledger.demands.request.bytes()) {
            ledger.demands.request = new Request(costBytes, isGrowth, crc);
            ledger.snapshotterWakeup.signal();
        }
        if (ledger.demands.request == ledger.grants.refusedRequest) {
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
        ledger.demands.request = Request.NONE;
        return recordRefusal(costBytes);
    }

    private Verdict recordRefusal(final long costBytes) {
        ledger.demands.refusedBytes = costBytes;
        ledger.demands.refusalCount += costBytes > 0 ? 1 : 0;
        return Verdict.REFUSE;
    }

    /** @param isCommand false for an entry of a session, which waits only for the log. */
    void onLogged(final long costBytes, final boolean isCommand, final int crc) {
        loggedCostBytes += costBytes;
        clientCostBytes = loggedCostBytes;
        if (ledger.demands.request != Request.NONE && (isCommand || crc == ledger.demands.request.crc())) {
            ledger.demands.request = Request.NONE;
        }
    }
}
