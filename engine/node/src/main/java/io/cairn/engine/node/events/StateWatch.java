package io.cairn.engine.node.events;

import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/** Logs when the state is nearly full, when writes are rejected because it is full, and when it has room again. Owned by the monitor thread. */
public final class StateWatch {
    private static final double NEARLY_FULL = 0.9;
    /**
     * The fill ratio at which the warning clears. It is well below {@link #NEARLY_FULL}, so that a size hovering near that threshold is reported only
     * once.
     */
    private static final double RECOVERED = 0.8;
    /** Rejected writes that are less than this far apart are logged as one event. */
    private static final long QUIET_NS = TimeUnit.SECONDS.toNanos(10);
    private static final String REMEDY = "; delete keys, close iterators and read views, or raise state.memory.max and restart" +
        " (each GiB of state also needs 16 MiB of -Xmx)";

    private final EventLog log;
    private boolean isWarned;
    private boolean isRefusing;
    private long refusalsSeen;
    private long lastRefusalNs;

    public StateWatch(final EventLog log) {
        this.log = log;
    }

    /**
     * @param usedBytes the size of the pages that cannot currently be reused.
     * @param limitBytes the size at which writes are rejected.
     * @param refusals the total number of requests rejected because the state was full.
     */
    public void tick(final long usedBytes, final long limitBytes, final long refusals, final long nowNs) {
        if (refusals != refusalsSeen) {
            if (!isRefusing) {
                warn("the state is full and writes are refused with STATE_FULL: " + usage(usedBytes, limitBytes));
            }
            isRefusing = true;
            refusalsSeen = refusals;
            lastRefusalNs = nowNs;
        } else if (isRefusing) {
            isRefusing = nowNs - lastRefusalNs < QUIET_NS;
        } else if (!isWarned && usedBytes >= NEARLY_FULL * limitBytes) {
            warn("the state is nearly full: " + usage(usedBytes, limitBytes));
        } else if (isWarned && usedBytes < RECOVERED * limitBytes) {
            isWarned = false;
            log.emit(EventTopic.WARNING, Level.INFO, "the state has room again: " + usage(usedBytes, limitBytes));
        }
    }

    private void warn(final String text) {
        isWarned = true;
        log.emit(EventTopic.WARNING, Level.WARN, text + REMEDY);
    }

    private static String usage(final long usedBytes, final long limitBytes) {
        return EventText.bytes(usedBytes) + " of " + EventText.bytes(limitBytes) + " used";
    }
}
