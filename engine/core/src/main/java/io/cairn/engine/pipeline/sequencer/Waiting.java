package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.space.SpaceDemands;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.stall.WriteStalls;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * The record of which entry waits to be logged, for what, and since when. An entry waits by being offered again and again. If several do, the record
 * is of the one that blocks the others, or else of the first. Owner: the Sequencer.
 */
final class Waiting {
    /** An entry that is not offered for this long has lost its client. */
    private static final long ABANDONED_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final SpaceDemands demands;
    private final WriteStalls stalls;
    private final NanoClock clock;

    /** Null if nothing waits. Otherwise the next three fields are valid. */
    private Verdict verdict;
    private long entryId;
    /** True from the entry's first verdict that blocks others until it is decided. */
    private boolean blocksOthers;
    /** For how long the entry has not been offered, as of {@link #polledNs}. */
    private long absentNs;
    private long polledNs;

    /**
     * The last wait with a time limit, or null; whether a command that adds data began it; when; and when it was last seen. It outlasts its command,
     * so that a queue of commands does not wait that long once for each.
     */
    private Verdict timed;
    private boolean isTimedGrowth;
    private long timedSinceNs;
    private long timedSeenNs;

    Waiting(final PipelinePositions positions, final NanoClock clock) {
        this.clock = clock;
        demands = positions.space.demands;
        stalls = positions.stalls;
    }

    /** Returns what the entry waits for, or null. */
    Verdict verdict() {
        return verdict;
    }

    boolean blocksOthers() {
        return verdict != null && blocksOthers;
    }

    boolean isFor(final long id) {
        return verdict != null && entryId == id;
    }

    /** Records that an offered entry must wait. Returns false if that wait has reached its time limit. */
    boolean await(final long id, final boolean isGrowth, final Verdict next) {
        if (verdict == null || !isFor(id) && next.blocksOthers && !blocksOthers) {
            entryId = id;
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
        return next.waitMaxNs == 0 || isInTime(next, isGrowth);
    }

    private boolean isInTime(final Verdict next, final boolean isGrowth) {
        final long nowNs = clock.nanoTime();
        if (next != timed || nowNs - timedSeenNs >= next.waitMaxNs) {
            timed = next;
            isTimedGrowth = isGrowth;
            timedSinceNs = nowNs;
        }
        timedSeenNs = nowNs;
        return nowNs - timedSinceNs < next.waitMaxNs;
    }

    /** Gives the next command that waits its whole time. */
    void restartTimeLimit() {
        timed = null;
    }

    /** A delete that passes does not show that there is room to grow. */
    void onCommandLogged(final CommandNeeds needs) {
        if (timed != null && (needs.pages >= 0 || !isTimedGrowth)) {
            restartTimeLimit();
        }
    }

    /** Ends the wait of an entry that is no longer offered. One step counts for little, because this thread may have been busy or paused. */
    void poll() {
        if (verdict != null) {
            final long nowNs = clock.nanoTime();
            absentNs += Math.min(nowNs - polledNs, ABANDONED_NS / 4);
            polledNs = nowNs;
            if (absentNs >= ABANDONED_NS) {
                stalls.onAbandoned(clock);
                abandon();
            }
        }
    }

    void abandon() {
        if (blocksOthers()) {
            demands.request = SpaceLedger.Request.NONE;
        }
        end();
    }

    /** Call this when the entry is logged or refused. */
    void end() {
        if (verdict != null) {
            verdict = null;
            demands.footprintRequest = null;
            stalls.onLogging(null, clock);
        }
    }
}
