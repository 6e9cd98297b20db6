package io.cairn.engine.config;

/** The idle strategy of an agent whose duty cycle found no work. */
public enum IdleKind {
    /** Busy-spins. Has the lowest latency, and uses a whole core. */
    BUSY_SPIN,
    /** Yields the core to other runnable threads, then polls again. */
    YIELD,
    /** Spins, then yields, then parks. Under a light load, parks immediately. */
    BACKOFF,
    /** Parks for a short fixed time. Uses the least CPU, and has the highest latency. */
    PARK
}
