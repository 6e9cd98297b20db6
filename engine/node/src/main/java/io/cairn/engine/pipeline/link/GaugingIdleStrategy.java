package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.signal.LoadGauge;
import io.cairn.engine.pipeline.signal.WakeupIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/** Wraps the Sequencer's idle strategy and reports each wait to the {@link LoadGauge}. Owner: the Sequencer's thread. */
public final class GaugingIdleStrategy implements IdleStrategy {
    /** A wait counts as long above this, which is about the time needed to wake a parked thread. */
    private static final long LONG_NS = TimeUnit.MICROSECONDS.toNanos(50);
    /** The threshold for a long wait while entries await an fsync. Shorter waits reflect the disk's speed, not the load. */
    private static final long FSYNC_LONG_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** The threshold for a long wait on a cluster member, which waits for round trips under any load. */
    private static final long MEMBER_LONG_NS = TimeUnit.MICROSECONDS.toNanos(250);

    private final WakeupIdleStrategy delegate;
    private final LoadGauge gauge;
    private final PipelinePositions positions;
    private final NanoClock clock;
    private final boolean isMember;
    /** True from the first duty cycle without work until the next one with work. The three fields below describe that wait. */
    private boolean isWaiting;
    /** The duration above which the wait counts as long. */
    private long longWaitNs;
    private long startNs;
    private long endNs;

    public GaugingIdleStrategy(
        final WakeupIdleStrategy delegate, final LoadGauge gauge, final PipelinePositions positions, final NanoClock clock, final boolean isMember) {
        this.delegate = delegate;
        this.gauge = gauge;
        this.positions = positions;
        this.clock = clock;
        this.isMember = isMember;
    }

    @Override
    public void idle(final int workCount) {
        if (workCount <= 0) {
            idle();
            return;
        }
        if (isWaiting) {
            isWaiting = false;
            // Members that share cores run each other's work while they yield, so on a member only a wait that included a park counts as long.
            gauge.onWait(startNs, endNs, endNs - startNs > longWaitNs && (!isMember || delegate.hasParked()));
        }
        delegate.idle(workCount);
    }

    @Override
    public void idle() {
        if (!isWaiting) {
            isWaiting = true;
            startNs = clock.nanoTime();
            longWaitNs = isMember ? MEMBER_LONG_NS : positions.committed.get() < positions.appended.get() ? FSYNC_LONG_NS : LONG_NS;
        }
        delegate.idle();
        // Read the clock here, so that the wait excludes the duty cycle that finds work.
        endNs = clock.nanoTime();
    }

    @Override
    public void reset() {
        isWaiting = false;
        delegate.reset();
    }

    @Override
    public String alias() {
        return delegate.alias();
    }
}
