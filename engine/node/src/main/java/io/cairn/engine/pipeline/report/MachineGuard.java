package io.cairn.engine.pipeline.report;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.page.PageStateException;
import org.agrona.LangUtil;

import java.util.Arrays;

/**
 * Decides about a failure in one of the state machine's read-only callbacks. The state is intact after it, so the node goes on. Stopping would not
 * help either: the client's retry would stop the next leader. Thread-safe.
 */
public final class MachineGuard {
    /** A few whole traces of stack overflows would fill the error log. */
    private static final int OVERFLOW_FRAMES_MAX = 32;

    private final EngineStatistics statistics;

    public MachineGuard(final EngineStatistics statistics) {
        this.statistics = statistics;
    }

    /** Rethrows an error that leaves the node in doubt, such as the {@link InternalError} of a fault in mapped memory. */
    public static void rethrowIfFatal(final Throwable thrown) {
        final boolean isMistake = thrown instanceof AssertionError || thrown instanceof LinkageError;
        final boolean isExhaustion = thrown instanceof StackOverflowError || thrown instanceof OutOfMemoryError;
        if (thrown instanceof Error error && !isMistake && !isExhaustion) {
            throw error;
        }
    }

    /** Logs what a callback has thrown, unless it is fatal, and returns the status of the request that caused it. */
    public int onFailure(final Throwable thrown) {
        rethrowIfFatal(thrown);
        try {
            if (thrown instanceof StackOverflowError) {
                final StackTraceElement[] frames = thrown.getStackTrace();
                thrown.setStackTrace(Arrays.copyOf(frames, Math.min(frames.length, OVERFLOW_FRAMES_MAX)));
            }
            statistics.onError(thrown);
        } catch (final OutOfMemoryError | StackOverflowError ex) {
            // There is no room to log it. The status still tells the client.
        }
        return ReplyStatus.MACHINE_FAILED;
    }

    /** The same for a callback that serves no request and may read pages. A damaged page is not the machine's fault, and is left to the Applier. */
    public void onFailure(final Throwable thrown, final PageMemory memory) {
        if (memory.isDamaged() || thrown instanceof PageStateException) {
            LangUtil.rethrowUnchecked(thrown);
        }
        onFailure(thrown);
    }
}
