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
    /** For how long the command has been in the other of the two waits that alternate. */
    private long suspendedNs;

    TimeLimit(final NanoClock clock) {
        this.clock = clock;
    }

    /**
     * Records that a command waits now. A wait begins anew if it is of another kind, or if no command has waited for as long as its limit. But while
     * keys keep expiring, a command alternates between two waits for pages. Each of those resumes, or neither would ever end.
     *
     * @param hasWaited true if this command was waiting already.
     */
    void onWaiting(final Verdict next, final boolean addsData, final boolean hasWaited) {
        final long nowNs = clock.nanoTime();
        final boolean alternates = hasWaited && next != verdict && isForRemovals(next) && isForRemovals(verdict);
        if (alternates) {
            final long waitedNs = nowNs - beganNs;
            verdict = next;
            beganNs = nowNs - suspendedNs;
            suspendedNs = waitedNs;
        } else if (next != verdict || nowNs - seenNs >= next.waitMaxNs) {
            verdict = next;
            isGrowth = addsData;
            beganNs = nowNs;
            suspendedNs = 0;
        } else if (!hasWaited) {
            suspendedNs = 0;
        }
        seenNs = nowNs;
    }

    private static boolean isForRemovals(final Verdict wait) {
        return wait == Verdict.AWAIT_EARLIER_ENTRIES || wait == Verdict.AWAIT_FREE_PAGES;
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
