package io.cairn.fsm.session;

/**
 * The in-memory state of one open session. It caches the session's rows in the {@link SessionTable}, so that checking a new command needs no table
 * lookup. A "serial" is a command's sequence number in its session. Owned by the Applier thread.
 */
final class Session {
    private final long id;
    private final long timeoutMs;
    private final int window;
    private final boolean isNamed;
    private final int slotMask;
    /** The length of the cached reply in each slot, used to track the total size of unacknowledged replies. */
    private final int[] slotBytes;
    private long lastSequenceNumber;
    private long acknowledged;
    private long lastActiveMs;
    private long unacknowledgedBytes;

    Session(final long id, final long timeoutMs, final int window, final boolean isNamed) {
        this.id = id;
        this.timeoutMs = timeoutMs;
        this.window = window;
        this.isNamed = isNamed;
        final int slots = window == 1 ? 1 : Integer.highestOneBit(window - 1) << 1;
        slotMask = slots - 1;
        slotBytes = new int[slots];
    }

    long id() {
        return id;
    }

    long timeoutMs() {
        return timeoutMs;
    }

    int window() {
        return window;
    }

    boolean isNamed() {
        return isNamed;
    }

    long lastSequenceNumber() {
        return lastSequenceNumber;
    }

    long acknowledged() {
        return acknowledged;
    }

    long lastActiveMs() {
        return lastActiveMs;
    }

    /** Returns the session time at which the session expires unless there is further activity. */
    long deadlineMs() {
        return timeoutMs >= Long.MAX_VALUE - lastActiveMs ? Long.MAX_VALUE - 1 : lastActiveMs + timeoutMs;
    }

    int slot(final long sequenceNumber) {
        return (int) sequenceNumber & slotMask;
    }

    int slotBytes(final long sequenceNumber) {
        return slotBytes[slot(sequenceNumber)];
    }

    /** Clamps a client's acknowledgement, so that it neither moves backwards nor exceeds the last applied sequence number. */
    long clampAcknowledged(final long claimed) {
        return Math.min(Math.max(claimed, acknowledged), lastSequenceNumber);
    }

    /** Returns the reply bytes that would remain unacknowledged if all sequence numbers up to {@code effective} were acknowledged. */
    long unacknowledgedBytesAfter(final long effective) {
        long bytes = unacknowledgedBytes;
        for (long sequenceNumber = acknowledged + 1; sequenceNumber <= effective; sequenceNumber++) {
            bytes -= slotBytes(sequenceNumber);
        }
        return bytes;
    }

    /** Session time may step back, by the part of a postponement that earlier entries have already counted. */
    void touch(final long timestampMs) {
        lastActiveMs = Math.max(lastActiveMs, timestampMs);
    }

    /** Advances the acknowledged sequence number by one. */
    void acknowledgeNext() {
        acknowledged++;
        unacknowledgedBytes -= slotBytes(acknowledged);
    }

    /** Records that the command with the next sequence number was applied, and counts its reply as unacknowledged. */
    void add(final long sequenceNumber, final int replyBytes) {
        if (sequenceNumber != lastSequenceNumber + 1) {
            throw new IllegalStateException("session " + id + ": serial " + sequenceNumber + " recorded after " + lastSequenceNumber);
        }
        lastSequenceNumber = sequenceNumber;
        slotBytes[slot(sequenceNumber)] = replyBytes;
        unacknowledgedBytes += replyBytes;
    }

    /** Restores the session's sequence numbers and last activity time from a stored row. */
    void restore(final long restoredSequenceNumber, final long restoredAcknowledged, final long restoredActiveMs) {
        lastSequenceNumber = restoredSequenceNumber;
        acknowledged = restoredAcknowledged;
        lastActiveMs = restoredActiveMs;
    }

    /** Restores the length of a stored reply that the client has not acknowledged yet. */
    void restoreReply(final long sequenceNumber, final int replyBytes) {
        slotBytes[slot(sequenceNumber)] = replyBytes;
        unacknowledgedBytes += replyBytes;
    }
}
