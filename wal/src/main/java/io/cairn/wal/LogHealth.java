package io.cairn.wal;

/**
 * Records whether the log may still be written. Thread-safe.
 *
 * <p>After one failed fsync, write, rename or delete, the kernel's view of what is clean or durable cannot be trusted. Nothing is retried until the
 * log is reopened and has read its files again.
 */
final class LogHealth {
    /** Once set, it is never cleared. */
    private volatile boolean failed;

    boolean isFailed() {
        return failed;
    }

    void fail() {
        failed = true;
    }
}
