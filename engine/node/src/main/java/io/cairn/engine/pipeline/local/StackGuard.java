package io.cairn.engine.pipeline.local;

import io.cairn.fsm.jit.StackProbe;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Checks that an application thread has enough stack left to run engine code. A stack overflow in the middle of an update to the log, the state or a
 * shared ring would stop the node. So the thread first probes the depth that it will need, at a point where an overflow is harmless.
 */
public final class StackGuard {
    private static final int CYCLE_FRAMES = 15;
    private static final int REQUEST_FRAMES = 3;

    private StackGuard() {
    }

    /** Returns true if the stack has room for a duty cycle. Otherwise another thread should run the cycle. */
    static boolean hasRoomForCycle() {
        try {
            StackProbe.require(CYCLE_FRAMES, ThreadLocalRandom.current().nextInt());
            return true;
        } catch (final StackOverflowError expected) {
            return false;
        }
    }

    /**
     * Throws {@link StackOverflowError}, before anything is modified, if the stack has no room to submit a request.
     *
     * @param call any number that varies between calls.
     */
    public static void requireForRequest(final long call) {
        StackProbe.require(REQUEST_FRAMES, call);
    }

    /** Like {@link #requireForRequest}, for a thread that also sends the requests and decodes the replies of other threads. */
    public static void requireForBatch() {
        StackProbe.require(2 * REQUEST_FRAMES, ThreadLocalRandom.current().nextInt());
    }
}
