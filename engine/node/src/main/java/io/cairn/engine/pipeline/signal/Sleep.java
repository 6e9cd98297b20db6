package io.cairn.engine.pipeline.signal;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Tells whether a single node is asleep. Its agents then stop polling for the work that arrives without a signal, because all such work follows from
 * a command or from the Snapshotter's work. The Snapshotter begins the sleep, and any thread may end it, which wakes every agent.
 *
 * <p>A command ends it at the Sequencer's next poll, so the first write pays nothing for that. The poll is repeated, so a command that races with
 * {@link #begin} is not missed.
 */
public final class Sleep {
    /** The longest park of a sleeping agent. */
    public static final long PARK_MAX_NS = TimeUnit.SECONDS.toNanos(5);

    /** An agent that asks for a park of at least this length waits for nothing in particular. */
    private static final long AIMLESS_PARK_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long AWAKE = -1;

    /** Null if the node never sleeps. Set before any agent starts. */
    private Wakeup[] agents;
    /** Null if nobody but the agents wants to know that a sleep has ended. Set before any agent starts. */
    private Runnable listener;
    /** Set before any agent starts. */
    private BooleanSupplier isUsed;
    /** The number of logged commands when the sleep began, or {@link #AWAKE}. */
    private volatile long commandCount = AWAKE;

    /** Allows the node to sleep. Call it before any agent starts. */
    public void allow(final Wakeup... wakeups) {
        agents = wakeups;
    }

    /** Sets what runs when a sleep ends, on any thread. It must not block. Call it before any agent starts. */
    public void onEnd(final Runnable value) {
        listener = value;
    }

    /** Sets how {@link #endIfUsed} finds work that nobody signals. It must take no lock. Call it before any agent starts. */
    public void watch(final BooleanSupplier value) {
        isUsed = value;
    }

    public boolean isAllowed() {
        return agents != null;
    }

    public boolean isAsleep() {
        return commandCount != AWAKE;
    }

    public void begin(final long commands) {
        commandCount = commands;
    }

    /** Ends the sleep if a command was logged since it began. */
    public void onCommands(final long commands) {
        if (commandCount != commands) {
            end();
        }
    }

    /** Ends the sleep if readers have gone to the disk or found damage. The monitor's scan calls this a few times a second. */
    public void endIfUsed() {
        if (isAsleep() && isUsed.getAsBoolean()) {
            end();
        }
    }

    public void end() {
        if (isAsleep()) {
            commandCount = AWAKE;
            for (final Wakeup agent : agents) {
                agent.signal();
            }
            if (listener != null) {
                listener.run();
            }
        }
    }

    /** Returns the park timeout for an agent that would choose {@code parkNs} on a node that is awake. */
    public long lengthen(final long parkNs) {
        return parkNs >= AIMLESS_PARK_NS && isAsleep() ? PARK_MAX_NS : parkNs;
    }
}
