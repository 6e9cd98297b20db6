package io.cairn.engine.node.events;

import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/** Logs when a custom machine's timers begin to wait for room, and when that has ended. Owned by the monitor thread. */
final class TimerWatch {
    /** Waits that are less than this far apart are logged as one event. */
    private static final long QUIET_NS = TimeUnit.SECONDS.toNanos(10);

    private final EventLog log;
    private boolean isWarned;
    private long lastWaitNs;

    TimerWatch(final EventLog log) {
        this.log = log;
    }

    void tick(final boolean areWaiting, final long nowNs) {
        if (areWaiting) {
            if (!isWarned) {
                log.emit(EventTopic.WARNING, Level.WARN,
                    "timers run late, because they add data and a volume or the state is full; delete data, free space or raise state.memory.max");
            }
            isWarned = true;
            lastWaitNs = nowNs;
        } else if (isWarned && nowNs - lastWaitNs >= QUIET_NS) {
            isWarned = false;
            log.emit(EventTopic.WARNING, Level.INFO, "timers no longer wait for room on this node");
        }
    }
}
