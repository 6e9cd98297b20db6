package io.cairn.engine.node.events;

import io.cairn.engine.build.Build;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.wal.RecoveryReport;
import io.cairn.wal.io.system.Fallbacks;
import org.slf4j.event.Level;

import java.nio.file.Path;

/**
 * Logs a node's startup, including what recovery found on disk, and its shutdown. Called by the thread that launches or closes the node, and by the
 * monitor thread.
 */
public record LifecycleEvents(EventLog log) {
    /** Logs the program's version and the result of opening the data directory, before any log entry is replayed. */
    public void onOpened(final Path directory, final NodeStorage storage, final long durationNs) {
        log.emit(EventTopic.NODE, Level.INFO, "starting Cairn " + Build.CURRENT);
        final RecoveryReport report = storage.log().recovery();
        if (report.isFormatted()) {
            log.emit(EventTopic.RECOVERY, Level.INFO, "created a new data directory: " + directory);
            return;
        }
        final String snapshot = storage.appliedIndex() == 0 ? "no snapshot" : "a snapshot up to entry " + storage.appliedIndex();
        final String entries = report.lastIndex() < report.firstIndex() ? "no entries in the log" :
            "entries " + report.firstIndex() + " to " + report.lastIndex() + " in the log";
        log.emit(EventTopic.RECOVERY, Level.INFO,
            "restored " + directory + " in " + EventText.duration(durationNs) + ": " + snapshot + ", " + entries);
        if (report.mayHaveForgotten()) {
            log.emit(EventTopic.RECOVERY, Level.WARN, "the machine stopped before all of the log was fsynced: writes acknowledged after entry " +
                report.lastIndex() + " may be missing here (see durability)");
        } else if (report.isUnclean()) {
            log.emit(EventTopic.RECOVERY, Level.INFO, "the node was not shut down cleanly" +
                (report.tornIndex() > 0 ? ": entry " + report.tornIndex() + " was torn before it was fsynced, and was truncated" : ""));
        }
        storage.warnings().forEach(warning -> log.emit(EventTopic.RECOVERY, Level.WARN, warning));
    }

    /**
     * Logs that the entries from {@code first} to {@code last}, which the log held at startup, have been replayed. Logs nothing if the range is
     * empty.
     */
    public void onReplayed(final long first, final long last, final long durationNs) {
        if (last >= first) {
            log.emit(EventTopic.RECOVERY, Level.INFO,
                "applied entries " + first + " to " + last + " of the log in " + EventText.duration(durationNs));
        }
    }

    /**
     * Warns that the node runs without a native feature, with an unsupported library, or with too few cores for its settings.
     *
     * @param text describes what is affected, the cause and the remedy.
     */
    public void onDegraded(final String text) {
        log.emit(EventTopic.WARNING, Level.WARN, text);
    }

    /** Logs the native features that this process has had to do without so far. Used by remote clients, which have no monitor thread to do it. */
    public static void logFallbacks() {
        if (!Fallbacks.taken().isEmpty()) {
            try (EventLog log = EventLog.open(EventLog.NO_MEMBER)) {
                Fallbacks.taken().forEach(fallback -> new LifecycleEvents(log).onDegraded(fallback.message()));
            }
        }
    }

    /** Logs a clean shutdown, after all resources have been released. */
    public void onStopped(final long lastIndex) {
        log.emit(EventTopic.NODE, Level.INFO, "shut down cleanly; the log ends with entry " + lastIndex);
    }

    /** Logs the fatal error that stopped the node. */
    public void onFailed(final Throwable cause) {
        log.emit(EventTopic.NODE, Level.ERROR, "stopped on a fatal error; fix the cause and restart: " + EventText.describe(cause), cause);
    }
}
