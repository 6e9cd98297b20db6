package io.cairn.engine.pipeline.signal;

import io.cairn.engine.config.IdleKind;
import org.agrona.concurrent.IdleStrategy;

import java.util.function.LongSupplier;

/**
 * The idle strategy of every agent thread: spin, then yield, then park until woken. The {@link IdleKind} selects the steps, and the agent supplies
 * the park timeout. {@link IdleKind#BUSY_SPIN} and {@link IdleKind#YIELD} never park and need no wake-up.
 *
 * <p>Before parking, the strategy announces the park and returns once more. The duty cycle thus checks for work between the announcement and the
 * park, which {@link Wakeup} requires in order to lose no signal.
 */
public final class WakeupIdleStrategy implements IdleStrategy {
    private static final int YIELDS = 500;

    /** A member yields less often, because polling the network makes a cycle ten times as expensive and messages wake it anyway. */
    private static final int NETWORK_YIELDS = 20;
    /** A park timeout above this means that the member is idle. It is then mostly woken by lone heartbeats, so it parks again without yielding. */
    private static final long BUSY_PARK_NS = 1_000_000;

    private final Wakeup wakeup;
    private final int spins;
    private final int yields;
    private final IdleKind kind;
    private final LongSupplier parkMaxNs;
    private final Backoff backoff = new Backoff();
    /** Null if the load does not affect the strategy. */
    private LoadGauge gauge;
    /** The idle steps since the last work. It selects spinning, yielding or parking; {@link #skipToPark} sets it to the end of the yields. */
    private int idleCount;
    private boolean hasParked;
    /** True from announcing a park until that park has ended or is cancelled. */
    private boolean hasAnnouncedPark;
    /** True if the last park was that of an idle member, so that the next wait parks at once. */
    private boolean isMemberIdle;

    /** @param parkMaxNs supplies the timeout before each park. */
    public WakeupIdleStrategy(final Wakeup wakeup, final IdleKind kind, final LongSupplier parkMaxNs) {
        this(wakeup, kind, parkMaxNs, wakeup.isWokenByMessages());
    }

    /** @param parksEarly true to skip spinning and park after a few yields, for the threads of a member with few cores. */
    public WakeupIdleStrategy(final Wakeup wakeup, final IdleKind kind, final LongSupplier parkMaxNs, final boolean parksEarly) {
        this.wakeup = wakeup;
        this.kind = kind;
        this.parkMaxNs = parkMaxNs;
        spins = parksEarly ? 0 : Backoff.SPINS;
        yields = parksEarly ? NETWORK_YIELDS : YIELDS;
    }

    /** Makes {@link IdleKind#BACKOFF} skip spinning and yielding while the load is light. Call it before the thread starts. */
    public WakeupIdleStrategy parkingOnLightLoad(final LoadGauge value) {
        gauge = value;
        return this;
    }

    /** Returns true if the thread has parked since it last had work. */
    public boolean hasParked() {
        return hasParked;
    }

    /** Returns true if a strategy of this kind may park, so that producers must signal it. */
    public static boolean parks(final IdleKind kind) {
        return kind == IdleKind.BACKOFF || kind == IdleKind.PARK;
    }

    public boolean parks() {
        return parks(kind);
    }

    @Override
    public void idle(final int workCount) {
        if (workCount > 0) {
            backoff.onWork(workCount);
            reset();
        } else {
            idle();
        }
    }

    @Override
    public void idle() {
        switch (kind) {
            case BUSY_SPIN -> Thread.onSpinWait();
            case YIELD -> Thread.yield();
            case BACKOFF -> backOff();
            default -> announceThenPark();
        }
    }

    /** Skips the spinning and yielding before the next park, because other threads are doing the work. */
    public void skipToPark() {
        idleCount = spins + yields;
    }

    private void backOff() {
        idleCount++;
        if (isMemberIdle || isFirstStepUnderLightLoad()) {
            skipToPark();
            announceThenPark();
        } else if (idleCount <= spins) {
            Thread.onSpinWait();
        } else if (idleCount > spins + yields || !backoff.tryYield()) {
            skipToPark();
            announceThenPark();
        }
    }

    private boolean isFirstStepUnderLightLoad() {
        return idleCount == 1 && gauge != null && gauge.isLight();
    }

    private void announceThenPark() {
        if (hasAnnouncedPark) {
            final long parkNs = parkMaxNs.getAsLong();
            isMemberIdle = parkNs > BUSY_PARK_NS && wakeup.isWokenByMessages();
            wakeup.park(parkNs);
            hasParked = true;
            hasAnnouncedPark = false;
        } else {
            wakeup.announce();
            hasAnnouncedPark = true;
        }
    }

    @Override
    public void reset() {
        idleCount = 0;
        hasParked = false;
        if (hasAnnouncedPark) {
            wakeup.cancel();
            hasAnnouncedPark = false;
        }
    }

    @Override
    public String alias() {
        return "wakeup";
    }
}
