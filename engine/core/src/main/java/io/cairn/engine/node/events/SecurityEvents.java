package io.cairn.engine.node.events;

import org.slf4j.event.Level;

/** Logs refused peers, denied operations and reloads of certificates. Any thread. */
public final class SecurityEvents {
    private final EventLog log;

    public SecurityEvents(final EventLog log) {
        this.log = log;
    }

    /** @param line who was refused, and why. */
    public void onRefused(final String line) {
        log(true, line);
    }

    /** @param isWarning false for a routine event. */
    public void log(final boolean isWarning, final String line) {
        log.tell(EventTopic.SECURITY, isWarning ? Level.WARN : Level.INFO, line);
    }

    /** As {@link #log}, for a remote client, which has no event thread. May block for a second. */
    public static void logForClient(final boolean isWarning, final String line) {
        try (EventLog log = EventLog.open(EventLog.NO_MEMBER)) {
            new SecurityEvents(log).log(isWarning, line);
        }
    }
}
