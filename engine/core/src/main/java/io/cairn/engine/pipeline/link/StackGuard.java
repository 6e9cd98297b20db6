package io.cairn.engine.pipeline.link;

import io.cairn.fsm.jit.StackProbe;

/**
 * Whether a thread of the application has room on its stack for what the engine does on it. A call that nests without end overflows where it is
 * deepest, and were that in the middle of a change to the log, the state or a ring that all clients share, the node would have to stop. So the thread
 * first goes as deep as it will have to, where an overflow harms nobody.
 */
public final class StackGuard {
    private static final int CYCLE_FRAMES = 15;
    private static final int REQUEST_FRAMES = 3;

    private StackGuard() {
    }

    /**
     * For a duty cycle.
     *
     * @param call a number that differs from call to call.
     * @return false where another thread had better do it.
     */
    public static boolean isEnough(final long call) {
        return tryEnter(CYCLE_FRAMES, call);
    }

    /** For a round of a store's connection, and a duty cycle inside it. */
    public static boolean isEnoughForDirect(final long call) {
        return tryEnter(CYCLE_FRAMES + 1, call);
    }

    private static boolean tryEnter(final int frames, final long call) {
        try {
            StackProbe.require(frames, call);
            return true;
        } catch (final StackOverflowError expected) {
            return false;
        }
    }

    /**
     * For a request. Where there is no room the stack overflows here and now, before anything was touched.
     *
     * @param call a number that differs from call to call.
     */
    public static void require(final long call) {
        StackProbe.require(REQUEST_FRAMES, call);
    }

    /** As {@link #require}, for a thread that also sends the requests and decodes the replies of others. */
    public static void requireForRound(final long call) {
        StackProbe.require(2 * REQUEST_FRAMES, call);
    }
}
