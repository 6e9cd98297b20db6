package io.cairn.engine.pipeline.sequencer;

import org.agrona.concurrent.NanoClock;

/**
 * Ends a wait that has lasted as long as its {@link Verdict} allows. The time counts on from one command to the next, so that a queue of commands
 * does not wait that long once for each. Owner: the Sequencer.
 */
final class TimeLimit {
    private final NanoClock clock;

    /** The wait that is being timed, or null. Otherwise the other fields are valid. */
    private Verdict verdict;
    /** True if a command that adds data began the wait. */
    private boolean isGrowth;
    private long beganNs;
    private long seenNs;

    TimeLimit(final NanoClock clock) {
        this.clock = clock;
    }

    /** Records that a command waits now. A wait begins anew if it is of another kind, or if no command has waited for as long as its limit. */
    void onWaiting(final Verdict next, final boolean addsData) {
        final long nowNs = clock.nanoTime();
        if (next != verdict || nowNs - seenNs >= next.waitMaxNs) {
            verdict = next;
            isGrowth = addsData;
            beganNs = nowNs;
        }
        seenNs = nowNs;
    }

    /** Returns true if the wait had reached its limit at the last {@link #onWaiting}. */
    boolean isReached() {
        return seenNs - beganNs >= verdict.waitMaxNs;
    }

    /** Gives the next command that waits its whole time. */
    void restart() {
        verdict = null;
    }

    /** A delete that passes does not show that there is room to grow. */
    void onLogged(final CommandNeeds needs) {
        final boolean showsRoom = needs.pages >= 0 || !isGrowth;
        if (needs.isCommand() && showsRoom) {
            restart();
        }
    }
}
