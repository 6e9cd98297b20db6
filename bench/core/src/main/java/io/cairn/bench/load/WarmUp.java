package io.cairn.bench.load;

import io.cairn.bench.report.Result;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Repeats unrecorded load until JIT compilation has settled, up to a bound. */
public final class WarmUp {
    /** A shorter warm-up is not repeated, because a single compilation can outlast it. */
    private static final long REPEATED_NS_MIN = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int ROUNDS_MAX = 10;
    private static final long TOTAL_NS_MAX = TimeUnit.MINUTES.toNanos(2);

    private WarmUp() {
    }

    /** One round of unrecorded load. */
    @FunctionalInterface
    public interface Round<E extends Exception> {
        void run() throws E;
    }

    /**
     * Runs the round at least once. Reports tell from {@link Result#COMPILER_CORES} whether that was enough.
     *
     * @param warmUpNs the warm-up that was asked for, from which the round takes its length.
     */
    public static <E extends Exception> void untilCompiled(final long warmUpNs, final Round<E> round) throws E {
        untilCompiled(warmUpNs, List.of(round));
    }

    /** The same for a round of several parts. Each must have settled, because a report judges each phase by itself. */
    public static <E extends Exception> void untilCompiled(final long warmUpNs, final List<Round<E>> parts) throws E {
        untilCompiled(warmUpNs, TOTAL_NS_MAX, parts);
    }

    /** The same, but no further round starts after {@code totalNsMax}. */
    public static <E extends Exception> void untilCompiled(final long warmUpNs, final long totalNsMax, final List<Round<E>> parts) throws E {
        if (warmUpNs < REPEATED_NS_MIN) {
            for (final Round<E> part : parts) {
                part.run();
            }
        } else {
            untilCompiled(parts, Math.min(totalNsMax, TOTAL_NS_MAX), SystemNanoClock.INSTANCE, new CompilerTime()::totalNs);
        }
    }

    static <E extends Exception> void untilCompiled(
        final List<Round<E>> parts, final long totalNsMax, final NanoClock clock, final LongSupplier compilerNs) throws E {
        final long startNs = clock.nanoTime();
        boolean hasSettled = false;
        for (int rounds = 0; !hasSettled && rounds < ROUNDS_MAX && clock.nanoTime() - startNs < totalNsMax; rounds++) {
            hasSettled = true;
            for (final Round<E> part : parts) {
                final long compiledBeforeNs = compilerNs.getAsLong();
                final long beforeNs = clock.nanoTime();
                part.run();
                final long partNs = clock.nanoTime() - beforeNs;
                hasSettled &= compilerNs.getAsLong() - compiledBeforeNs <= Result.COMPILER_CORES_SETTLED * partNs;
            }
        }
    }
}
