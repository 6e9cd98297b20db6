package io.cairn.engine.rpc.client;

/**
 * A log entry as watches receive it. It is copied out of the reply once and shared by all watches that select it, so a slow watch does not keep the
 * entire reply in memory.
 *
 * @param details the entry's details, or null if it has none or they were not requested.
 * @param command the entry's command, or null if it has none that took effect.
 */
record WatchedEntry(long index, long term, long timestampMs, long sessionId, long sequenceNumber, byte[] details, byte[] command) {
    /** Approximate heap overhead of an entry's objects, in bytes. */
    private static final int OVERHEAD_BYTES = 128;

    WatchedEntry withoutCommand() {
        return command == null ? this : new WatchedEntry(index, term, timestampMs, sessionId, sequenceNumber, details, null);
    }

    long sizeBytes() {
        return OVERHEAD_BYTES + (details == null ? 0 : details.length) + (command == null ? 0 : command.length);
    }
}
