package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.space.SpaceDemands;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.stall.WriteStalls;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The record of which entry waits to be logged, for what, and since when. An entry waits by being offered again and again. If several do, the record
 * is of the one that blocks the others, or else of the first. Owner: the Sequencer.
 */
final class Waiting {
    /** An entry that is not offered for this long has lost its client. */
    private static final long ABANDONED_NS = TimeUnit.MILLISECONDS.toNanos(100);

    final TimeLimit timeLimit;

    private final SpaceDemands demands;
    private final WriteStalls stalls;
    private final NanoClock clock;
    /** Returns the term while this node accepts commands, and otherwise 0. */
    private final LongSupplier leadingTerm;

    /** Null if nothing waits. Otherwise the next four fields are valid. */
    private Verdict verdict;
    private long entryId;
    private long term;
    /** True from the entry's first verdict that blocks others until it is decided. */
    private boolean blocksOthers;
    /** For how long the entry has not been offered, as of {@link #polledNs}. */
    private long absentNs;
    private long polledNs;
    /** When the last entry that blocked others was decided. */
    private long unblockedNs;

    Waiting(final PipelinePositions positions, final NanoClock clock, final LongSupplier leadingTerm) {
        this.clock = clock;
        this.leadingTerm = leadingTerm;
        timeLimit = new TimeLimit(clock);
        demands = positions.space.demands;
        stalls = positions.stalls;
        unblockedNs = clock.nanoTime() - ABANDONED_NS;
    }

    /** Returns what the entry waits for, or null. */
    Verdict verdict() {
        return verdict;
    }

    /** Another leader may have changed the state, which voids a footprint. So a wait ends with its term. */
    boolean blocksOthers() {
        if (verdict != null && term != leadingTerm.getAsLong()) {
            abandon();
        }
        return verdict != null && blocksOthers;
    }

    /** Also returns true for a moment afterwards, in which the commands that were blocked are offered again. */
    boolean hasBlockedLately() {
        return blocksOthers() || clock.nanoTime() - unblockedNs < ABANDONED_NS;
    }

    boolean isFor(final long id) {
        return verdict != null && entryId == id;
    }

    /** Records that an offered entry must wait. Returns false if that wait has reached its time limit. */
    boolean await(final CommandNeeds needs, final Verdict next) {
        final boolean hasWaited = isFor(needs.id);
        record(needs.id, next);
        // The entry of a session is not blocked, but must not restart the time limit of the command that blocks.
        final boolean isBehindAnother = blocksOthers && !isFor(needs.id);
        if (next.waitMaxNs == 0 || isBehindAnother) {
            return true;
        }
        timeLimit.onWaiting(next, needs.isGrowth(), hasWaited);
        return !timeLimit.isReached();
    }

    /** Records whether a client waits for its turn. That is asked before its command is read, so the client identifies the wait. */
    void onTurn(final int clientId, final Verdict turn) {
        // The id of an entry has its length in the lower half, so never this bit.
        final long id = (long)clientId << Integer.SIZE | 1L << Integer.SIZE - 1;
        if (turn != Verdict.FITS) {
            record(id, turn);
        } else {
            end(id);
        }
    }

    private void record(final long id, final Verdict next) {
        if (verdict == null || !isFor(id) && next.blocksOthers && !blocksOthers) {
            entryId = id;
            term = leadingTerm.getAsLong();
            blocksOthers = false;
            polledNs = clock.nanoTime();
            verdict = next;
        }
        if (isFor(id)) {
            verdict = next;
            blocksOthers |= next.blocksOthers;
            absentNs = 0;
            stalls.onLogging(next.cause, clock);
        }
    }

    /** Ends the wait of an entry that is no longer offered. Call it every millisecond; a longer step may have been a pause of this thread. */
    void poll() {
        if (verdict != null) {
            final long nowNs = clock.nanoTime();
            absentNs += Math.min(nowNs - polledNs, ABANDONED_NS / 4);
            polledNs = nowNs;
            if (absentNs >= ABANDONED_NS || term != leadingTerm.getAsLong()) {
                stalls.onAbandoned(clock);
                abandon();
            }
        }
    }

    void abandon() {
        if (verdict != null && blocksOthers) {
            demands.request = SpaceLedger.Request.NONE;
        }
        end(entryId);
    }

    /** Call this when an entry has been logged or refused, for whatever reason, or is no longer wanted. */
    void end(final long id) {
        if (isFor(id)) {
            verdict = null;
            unblockedNs = blocksOthers ? clock.nanoTime() : unblockedNs;
            demands.footprintRequest = null;
            demands.awaitedIndex = 0;
            stalls.onLogging(null, clock);
        }
    }
}
