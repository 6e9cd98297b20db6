package io.cairn.engine.node.events;

import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/**
 * Reports that the state is nearly full, that it refuses writes, and that it has room again.
 *
 * <p>Owner: the monitor's thread.
 */
public final class StateWatch {
    private static final double NEARLY_FULL = 0.9;
    /** Well below {@link #NEARLY_FULL}, so that a size near the threshold is reported once. */
    private static final double RECOVERED = 0.8;
    /** Refusals less than this apart belong to one event. */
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
     * @param usedBytes  in pages that cannot be reused now.
     * @param limitBytes at which writes are refused.
     * @param refusals   total of the requests refused for lack of room.
     * @param nowNs      monotonic time.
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
            log.tell(EventTopic.WARNING, Level.INFO, "the state has room again: " + usage(usedBytes, limitBytes));
        }
    }

    private void warn(final String text) {
        isWarned = true;
        log.tell(EventTopic.WARNING, Level.WARN, text + REMEDY);
    }

    private static String usage(final long usedBytes, final long limitBytes) {
        return EventText.bytes(usedBytes) + " of " + EventText.bytes(limitBytes) + " used";
    }
}
