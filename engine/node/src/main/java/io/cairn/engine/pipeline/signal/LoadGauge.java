package io.cairn.engine.pipeline.signal;

import java.util.concurrent.TimeUnit;

/**
 * Classifies the load as light or heavy, so that threads poll for work only when polling pays off. The load is light if the Sequencer spends more
 * than a quarter of its time in long waits. A caller that sends each command as soon as the previous one is answered counts as a heavy load at any
 * rate.
 *
 * <p>Parked threads wake slowly, which lengthens the waits and could keep a heavy load classified as light. So while waits stay below a millisecond,
 * the gauge briefly reports a heavy load ten times a second. It keeps that classification if the waits then shrink.
 *
 * <p>Owner: the Sequencer's thread. Any thread may call {@link #isLight()}.
 */
public final class LoadGauge {
    /** Time in long waits weighs three times as much as other time, so the two balance when long waits take a quarter of the total. */
    private static final int WAIT_WEIGHT = 3;
    private static final long LIGHT_THRESHOLD_NS = TimeUnit.MILLISECONDS.toNanos(16);
    private static final long BALANCE_MAX_NS = 2 * LIGHT_THRESHOLD_NS;
    /** Caps the effect of one wait, so that a single pause, such as a garbage collection, cannot make the load count as light. */
    private static final long STEP_MAX_NS = LIGHT_THRESHOLD_NS / 2;
    private static final long TRIAL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long TRIAL_MARGIN_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /** From 0 to {@link #BALANCE_MAX_NS}. Long waits raise it, and all other time lowers it. */
    private long balanceNs;
    /** When the last wait ended, and when the last one ended that left the load heavy. */
    private long lastEndNs;
    private long lastHeavyNs;
    /** True exactly if the last wait left {@link #balanceNs} above {@link #LIGHT_THRESHOLD_NS}. */
    private volatile boolean isLight;

    /** Returns true if threads should park as soon as they have no work. Initially false. */
    public boolean isLight() {
        return isLight;
    }

    /**
     * Records a wait of the Sequencer that has ended with new work.
     *
     * @param isLong true if the wait was too long for polling to pay off.
     */
    public void onWait(final long startNs, final long endNs, final boolean isLong) {
        final long longNs = isLong ? endNs - startNs : 0;
        final long otherNs = Math.max(0, endNs - lastEndNs - longNs);
        lastEndNs = endNs;
        balanceNs = Math.min(BALANCE_MAX_NS, Math.max(0, balanceNs - otherNs) + Math.min(STEP_MAX_NS, WAIT_WEIGHT * longNs));
        if (balanceNs > LIGHT_THRESHOLD_NS && longNs < TRIAL_MARGIN_NS && endNs - lastHeavyNs >= TRIAL_INTERVAL_NS) {
            balanceNs = LIGHT_THRESHOLD_NS - TRIAL_MARGIN_NS;
        }
        final boolean isLightNow = balanceNs > LIGHT_THRESHOLD_NS;
        if (!isLightNow) {
            lastHeavyNs = endNs;
        }
        if (isLight != isLightNow) {
            isLight = isLightNow;
        }
    }
}
