package io.cairn.engine.sim;

import io.cairn.engine.node.storage.ClockFile;
import org.agrona.concurrent.NanoClock;

import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/** The monotonic clock and the wall clock of one member, and their faults. Owner: one thread. */
final class MemberClocks implements NanoClock {
    /** The right time when a simulation begins. */
    static final long EPOCH_MS = 1_700_000_000_000L;
    private static final long NS_PER_MS = 1_000_000L;
    private static final double SLOW_RATE = 0.1;
    private static final long DAY_MS = 86_400_000L;
    /** A member does not record a smaller change of its wall clock. */
    private static final long KEPT_MS = 250;

    private final LongSupplier clock;
    private final Coverage coverage;
    private final double wallRate;
    private double ownRate = 1;
    private double rate = 1;
    private long nanoBase;
    private long rateBaseNs;
    private long epochOffsetMs;
    private boolean isClockStanding;
    private long standingMs;

    MemberClocks(final int id, final FaultMix mix, final SplittableRandom random, final LongSupplier clock, final Coverage coverage) {
        this.clock = clock;
        this.coverage = coverage;
        if (mix.isClockDrifting()) {
            ownRate = Math.exp(3 * random.nextDouble() - 2);
            rate = ownRate;
        }
        epochOffsetMs = anyOf(random, mix.clocks().wallSpread());
        wallRate = 1 + mix.clocks().wallDrift() * (2 * random.nextDouble() - 1);
        if (Math.abs(epochOffsetMs) > DAY_MS) {
            coverage.add(Coverage.Event.CLOCKS_DAYS_APART);
        }
        if (wallRate != 1) {
            coverage.add(Coverage.Event.WALL_CLOCK_DRIFT);
        }
        if ((mix.standing() & 1L << id) != 0) {
            isClockStanding = true;
            coverage.add(Coverage.Event.WALL_CLOCK_STANDS);
        }
    }

    private static long anyOf(final SplittableRandom random, final long maxMs) {
        return maxMs == 0 ? 0 : random.nextLong(-maxMs, maxMs);
    }

    /** The wall clock steps; the monotonic one does not. */
    void step(final long byMs) {
        epochOffsetMs += byMs;
        coverage.add(Math.abs(byMs) > DAY_MS ? Coverage.Event.CLOCK_STEP_OF_DAYS : Coverage.Event.CLOCK_STEP);
    }

    /**
     * It is about to start. A wall clock that was set while its member was off, or in the moment before it died, makes it wrong about log time by as
     * much: that is the one thing which the bound does not promise, so the clock shows again what it showed when the member wrote it down.
     *
     * @return false when the member did not write it down, since its disk refused: it cannot know how long it was off.
     */
    boolean setBack(final ClockFile file, final long logTimeMs) {
        final long keptMs = file.read();
        if (keptMs != ClockFile.UNKNOWN) {
            final long wrongMs = epochMs() + keptMs - logTimeMs;
            if (Math.abs(wrongMs) > KEPT_MS) {
                epochOffsetMs -= wrongMs;
                coverage.add(Coverage.Event.CLOCK_SET_BACK_WHILE_OFF);
            }
        }
        return keptMs != ClockFile.UNKNOWN;
    }

    void runSteadily() {
        runAt(1);
    }

    /** Its monotonic clock hardly moves: what it takes for a moment is long for others. */
    void runSlowly() {
        runAt(ownRate * SLOW_RATE);
        coverage.add(Coverage.Event.CLOCK_NEARLY_STOPS);
    }

    /** As it ran at first. */
    void runAsUsual() {
        if (rate != ownRate) {
            runAt(ownRate);
        }
    }

    private void runAt(final double newRate) {
        final long nowNs = clock.getAsLong();
        nanoBase = nanoTime();
        rateBaseNs = nowNs;
        rate = newRate;
    }

    @Override
    public long nanoTime() {
        return nanoBase + (long)((clock.getAsLong() - rateBaseNs) * rate);
    }

    long epochMs() {
        if (!isClockStanding) {
            standingMs = EPOCH_MS + (long)(clock.getAsLong() * wallRate / NS_PER_MS);
        }
        return epochOffsetMs + Math.max(EPOCH_MS, standingMs);
    }
}
