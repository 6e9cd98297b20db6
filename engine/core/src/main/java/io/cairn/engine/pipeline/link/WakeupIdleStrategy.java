package io.cairn.engine.pipeline.link;

import io.cairn.engine.config.IdleKind;
import org.agrona.concurrent.IdleStrategy;

import java.util.function.LongSupplier;

/**
 * What an agent does when there is nothing to do: spin, then yield, then park until woken. Which of these, and for how long, is the kind;
 * {@link IdleKind#BUSY_SPIN} and {@link IdleKind#YIELD} never park and need no waking.
 *
 * <p>Before it parks it announces itself and returns once more, so that the duty cycle looks for work between the announcement and the
 * park: that is what makes the {@link Wakeup} lossless.
 */
public final class WakeupIdleStrategy implements IdleStrategy {
    private static final int YIELDS = 500;

    /** A cycle that asks the network takes as long as ten others, and a message wakes who sleeps. */
    private static final int NETWORK_YIELDS = 20;
    /** A longer sleep means that the member is idle: what wakes it then is mostly a heartbeat, after which nothing follows. */
    private static final long BUSY_PARK_NS = 1_000_000;

    private final Wakeup wakeup;
    private final int spins;
    private final int yields;
    private final IdleKind kind;
    private final LongSupplier parkMaxNs;
    private final Backoff backoff = new Backoff();
    private LoadGauge gauge;
    private int idleCount;
    private boolean hasParked;
    private boolean announced;
    private boolean isQuiet;

    /** With a limit that is asked for before each park. */
    public WakeupIdleStrategy(final Wakeup wakeup, final IdleKind kind, final LongSupplier parkMaxNs) {
        this(wakeup, kind, parkMaxNs, wakeup.isWokenByMessages());
    }

    /** @param isBrief true to park after a few yields: for the threads of a member that shares few cores. */
    public WakeupIdleStrategy(final Wakeup wakeup, final IdleKind kind, final LongSupplier parkMaxNs, final boolean isBrief) {
        this.wakeup = wakeup;
        this.kind = kind;
        this.parkMaxNs = parkMaxNs;
        spins = isBrief ? 0 : Backoff.SPINS;
        yields = isBrief ? NETWORK_YIELDS : YIELDS;
    }

    /** Makes {@link IdleKind#BACKOFF} skip spinning and yielding while the load is light. Call it before the thread starts. */
    public WakeupIdleStrategy parkingOnLightLoad(final LoadGauge value) {
        gauge = value;
        return this;
    }

    /** Whether the thread has parked since it last had work. */
    boolean hasParked() {
        return hasParked;
    }

    /** @return true when a strategy of this kind may park, so that whoever brings work must signal. */
    public static boolean parks(final IdleKind kind) {
        return kind == IdleKind.BACKOFF || kind == IdleKind.PARK;
    }

    /** @return true when this strategy may park. */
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

    /** The next cycle without work is followed by a park, without any waiting before it: others do what there is to do. */
    public void rest() {
        idleCount = spins + yields;
    }

    private void backOff() {
        idleCount++;
        if (isQuiet || idleCount == 1 && gauge != null && gauge.isLight()) {
            rest();
            announceThenPark();
        } else if (idleCount <= spins) {
            Thread.onSpinWait();
        } else if (idleCount > spins + yields || !backoff.tryYield()) {
            rest();
            announceThenPark();
        }
    }

    private void announceThenPark() {
        if (announced) {
            final long parkNs = parkMaxNs.getAsLong();
            isQuiet = parkNs > BUSY_PARK_NS && wakeup.isWokenByMessages();
            wakeup.park(parkNs);
            hasParked = true;
            announced = false;
        } else {
            wakeup.announce();
            announced = true;
        }
    }

    @Override
    public void reset() {
        idleCount = 0;
        hasParked = false;
        if (announced) {
            wakeup.cancel();
            announced = false;
        }
    }

    @Override
    public String alias() {
        return "wakeup";
    }
}
