package io.cairn.engine.sim;

import io.cairn.engine.storage.ClockFile;
import org.agrona.concurrent.NanoClock;

import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/** Simulates one member's monotonic clock and wall clock, including their faults. Single-threaded. */
final class MemberClocks implements NanoClock {
    /** The true wall-clock time at the start of a simulation. */
    static final long EPOCH_MS = 1_700_000_000_000L;
    private static final long NS_PER_MS = 1_000_000L;
    private static final double SLOW_RATE = 0.1;
    private static final long DAY_MS = 86_400_000L;
    /** A member does not persist wall-clock changes smaller than this. */
    private static final long PERSISTED_STEP_MIN_MS = 250;

    private final LongSupplier clock;
    private final Coverage coverage;
    private final double wallRate;
    private double initialRate = 1;
    private double rate = 1;
    private long nanoBase;
    private long rateBaseNs;
    private long epochOffsetMs;
    private boolean isWallClockStopped;
    private long stoppedAtMs;

    MemberClocks(final int id, final FaultMix mix, final SplittableRandom random, final LongSupplier clock, final Coverage coverage) {
        this.clock = clock;
        this.coverage = coverage;
        if (mix.isClockDrifting()) {
            initialRate = Math.exp(3 * random.nextDouble() - 2);
            rate = initialRate;
        }
        epochOffsetMs = drawOffsetMs(random, mix.clocks().wallSpread());
        wallRate = 1 + mix.clocks().wallDrift() * (2 * random.nextDouble() - 1);
        if (Math.abs(epochOffsetMs) > DAY_MS) {
            coverage.add(Coverage.Event.CLOCKS_DAYS_APART);
        }
        if (wallRate != 1) {
            coverage.add(Coverage.Event.WALL_CLOCK_DRIFT);
        }
        if ((mix.standing() & 1L << id) != 0) {
            isWallClockStopped = true;
            coverage.add(Coverage.Event.WALL_CLOCK_STANDS);
        }
    }

    private static long drawOffsetMs(final SplittableRandom random, final long maxMs) {
        return maxMs == 0 ? 0 : random.nextLong(-maxMs, maxMs);
    }

    /** Makes the wall clock jump. The monotonic clock is not affected. */
    void step(final long byMs) {
        epochOffsetMs += byMs;
        coverage.add(Math.abs(byMs) > DAY_MS ? Coverage.Event.CLOCK_STEP_OF_DAYS : Coverage.Event.CLOCK_STEP);
    }

    /**
     * Before a member starts, undoes wall-clock changes that it has not persisted. Cairn's bound on log time explicitly excludes a wall clock that is
     * changed while a member is down, or just before it crashes.
     *
     * @return false if a disk error prevented the member from persisting its clock offset, so it cannot know how long it was down.
     */
    boolean setBack(final ClockFile file, final long logTimeMs) {
        final long keptMs = file.read();
        if (keptMs != ClockFile.UNKNOWN) {
            final long wrongMs = epochMs() + keptMs - logTimeMs;
            if (Math.abs(wrongMs) > PERSISTED_STEP_MIN_MS) {
                epochOffsetMs -= wrongMs;
                coverage.add(Coverage.Event.CLOCK_SET_BACK_WHILE_OFF);
            }
        }
        return keptMs != ClockFile.UNKNOWN;
    }

    void runAtTrueRate() {
        runAt(1);
    }

    /** Slows the monotonic clock to a tenth of its rate, so that this member's timeouts fire much later than the others'. */
    void runSlowly() {
        runAt(initialRate * SLOW_RATE);
        coverage.add(Coverage.Event.CLOCK_NEARLY_STOPS);
    }

    /** Resets the monotonic clock to its initial rate. */
    void runAtInitialRate() {
        if (rate != initialRate) {
            runAt(initialRate);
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
        if (!isWallClockStopped) {
            stoppedAtMs = EPOCH_MS + (long)(clock.getAsLong() * wallRate / NS_PER_MS);
        }
        return epochOffsetMs + Math.max(EPOCH_MS, stoppedAtMs);
    }
}
