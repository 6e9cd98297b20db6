package io.cairn.engine.node.events;

import org.slf4j.LoggerFactory;

/** Logs problems that are found on an application's thread or a cleaner thread, which may block. Thread-safe. */
public final class ApiEvents {
    private ApiEvents() {
    }

    /** Logs damage that a read-only store was opened in spite of. */
    public static void onReadOnlyWarning(final String warning) {
        LoggerFactory.getLogger(EventTopic.RECOVERY.loggerName()).warn(warning);
    }

    /** Logs a problem of a backup, a restore or an import that does not end it with an exception. */
    public static void onBackupProblem(final String problem) {
        LoggerFactory.getLogger(EventTopic.SNAPSHOT.loggerName()).warn(problem);
    }

    /**
     * Logs an iterator that the application failed to close. Called on a cleaner thread, possibly after the engine is closed.
     *
     * @param opener the name of the thread that opened the iterator.
     * @param index the last log index in the state that the iterator was reading.
     */
    public static void onIteratorLeaked(final String opener, final long index) {
        LoggerFactory.getLogger(EventTopic.WARNING.loggerName()).warn(
            "an iterator that thread '{}' opened at entry {} was never closed and kept pages from being reused: use try-with-resources",
            opener, index);
    }

    /** Like {@link #onIteratorLeaked}, for a pinned store. */
    public static void onPinLeaked(final String opener, final long index) {
        LoggerFactory.getLogger(EventTopic.WARNING.loggerName()).warn(
            "a version that thread '{}' pinned at entry {} was never closed and kept pages from being reused: use try-with-resources", opener, index);
    }
}
