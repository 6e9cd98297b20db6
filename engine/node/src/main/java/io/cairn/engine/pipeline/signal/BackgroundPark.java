package io.cairn.engine.pipeline.signal;

import io.cairn.wal.WriteAheadLog;

/**
 * Computes the park timeout of a background agent. The timeout is minimal while the agent is busy or the log is growing, and otherwise doubles after
 * each park. Occasional entries, such as ticks, do not count as growth. Owner: the agent's thread.
 */
public final class BackgroundPark {
    /** The log counts as growing if at least this many entries are appended during one park. */
    private static final int LOAD_ENTRIES = 4;

    private final WriteAheadLog log;
    private final long minNs;
    private final long maxNs;
    /** The last timeout, from {@link #minNs} to {@link #maxNs}, and the log's last index when it was computed. */
    private long parkNs;
    private long lastIndex;

    public BackgroundPark(final WriteAheadLog log, final long minNs, final long maxNs) {
        this.log = log;
        this.minNs = minNs;
        this.maxNs = maxNs;
        parkNs = minNs;
    }

    /**
     * Returns the timeout of the next park.
     *
     * @param isBusy true if the agent is polling for an event that sends no wake-up.
     */
    public long nextNs(final boolean isBusy) {
        final long index = log.lastIndex();
        parkNs = isBusy || index - lastIndex >= LOAD_ENTRIES ? minNs : Math.min(maxNs, 2 * parkNs);
        lastIndex = index;
        return parkNs;
    }
}
