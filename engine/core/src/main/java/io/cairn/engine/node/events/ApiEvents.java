package io.cairn.engine.node.events;

import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Logs problems that are found on an application's thread or a cleaner thread, which may block. Thread-safe. */
public final class ApiEvents {
    private static final int CALL_SITES_MAX = 1024;
    private static final Set<String> REPORTED_CALL_SITES = ConcurrentHashMap.newKeySet();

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

    /** Logs a write that bypassed its transaction, once for each place in the application's code. */
    public static void onWriteOutsideTransaction(final String write) {
        if (REPORTED_CALL_SITES.size() >= CALL_SITES_MAX) {
            REPORTED_CALL_SITES.clear();
        }
        if (REPORTED_CALL_SITES.add(write)) {
            LoggerFactory.getLogger(EventTopic.WARNING.loggerName()).warn(
                "{} wrote past the transaction whose body it is in, so it is not atomic with it, and a conflict cannot be retried: " +
                    "write through table.in(tx) or tx.table(table)", write);
        }
    }
}
