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
    private long reservedBytes;
    private long settledBytes;

    /**
     * The value of {@link #reservedBytes} when the log ended at {@link #markIndex}. Once that index is applied, it becomes
     * {@link #settledBytes}, and a new mark is set.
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
    private long offeredNs;

    SpaceAdmission(final PipelinePositions positions, final NanoClock clock) {
        this.positions = positions;
        this.clock = clock;
        ledger = positions.space;
    }

    /**
     * Decides about a command that would follow {@code lastIndex}. If it is logged, call {@link #onLogged}.
     *
     * @param isLoose true if a census of the state might lower the cost.
     */
    Verdict admit(final long costBytes, final boolean isLoose, final boolean isGrowth, final int crc, final long lastIndex) {
        if (isWaiting && crc != waitingCrc && clock.nanoTime() - offeredNs < ABANDONED_NS) {
            return Verdict.WAIT;
        }
        // The applied index is read first, so that an entry may be counted both as reserved and as charged, but is never missed.
        final long outstandingBytes = outstandingBytes(lastIndex);
        if (ledger.chargedBytes.get() + outstandingBytes + costBytes <= (isGrowth ? ledger.growthLimit : ledger.deleteLimit)) {
            return Verdict.FITS;
        }
        if (isLoose) {
            ledger.requestCensus();
            return Verdict.WAIT;
        }
        return outstandingBytes > 0 ? Verdict.WAIT : awaitRoom(costBytes, isGrowth, crc);
    }

    private long outstandingBytes(final long lastIndex) {
        final long applied = positions.applied.get();
        if (applied >= Math.min(markIndex, lastIndex)) {
            settledBytes = applied >= lastIndex ? reservedBytes : markBytes;
            markIndex = lastIndex;
            markBytes = reservedBytes;
        }
        return reservedBytes - settledBytes;
    }

    /**
     * Asks the Snapshotter to make room for a command, in the limits or in the log. Once the wait has timed out, the following commands are refused
     * without waiting, until one fits.
     */
    Verdict awaitRoom(final long costBytes, final boolean isGrowth, final int crc) {
        final long nowNs = clock.nanoTime();
        final boolean isContinued = isWaiting && nowNs - offeredNs < WAIT_MAX_NS;
        ledger.waitedNs += isContinued ? Math.min(nowNs - offeredNs, ABANDONED_NS) : 0;
        waitingSinceNs = isContinued ? waitingSinceNs : nowNs;
        offeredNs = nowNs;
        if (!isContinued || crc != waitingCrc || costBytes != requestedBytes) {
            isWaiting = true;
            waitingCrc = crc;
            requestedBytes = costBytes;
            ledger.command.post(costBytes, isGrowth);
        }
        if (ledger.command.isRefused()) {
            return refuse(costBytes);
        }
        if (nowNs - waitingSinceNs < WAIT_MAX_NS) {
            return Verdict.WAIT;
        }
        // Mark the wait as abandoned, so that the next command can take over the request at once.
        offeredNs = nowNs - ABANDONED_NS;
        return record(costBytes);
    }

    /** Records a refusal for its message. The cost is 0 if the cause is not on this volume. */
    Verdict refuse(final long costBytes) {
        endWait();
        return record(costBytes);
    }

    private Verdict record(final long costBytes) {
        ledger.refusedBytes = costBytes;
        ledger.refusalCount += costBytes > 0 ? 1 : 0;
        return Verdict.REFUSE;
    }

    /** @param isCommand false for an entry of a session, which waits only for the log. */
    void onLogged(final long costBytes, final boolean isCommand, final int crc) {
        reservedBytes += costBytes;
        if (isCommand || crc == waitingCrc) {
            endWait();
        }
    }

    private void endWait() {
        if (isWaiting) {
            isWaiting = false;
            ledger.command.withdraw();
        }
    }
}
