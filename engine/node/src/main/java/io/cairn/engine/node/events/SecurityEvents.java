package io.cairn.engine.node.events;

import org.slf4j.event.Level;

/** Logs rejected peers, denied operations and certificate reloads. Thread-safe. */
public record SecurityEvents(EventLog log) {
    /** Logs a warning. {@code line} states which peer or client was rejected, and why. */
    public void onRefused(final String line) {
        log(true, line);
    }

    /** Logs a security event at WARN level, or at INFO level if it is routine. */
    public void log(final boolean isWarning, final String line) {
        log.emit(EventTopic.SECURITY, isWarning ? Level.WARN : Level.INFO, line);
    }

    /** Logs a security event for a remote client, which has no event thread. May block for up to a second. */
    public static void logForClient(final boolean isWarning, final String line) {
        try (EventLog log = EventLog.open(EventLog.NO_MEMBER)) {
            new SecurityEvents(log).log(isWarning, line);
        }
    }
}
