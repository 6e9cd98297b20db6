package io.cairn.engine.embedded;

import java.util.Arrays;

/**
 * The requests of one {@link EmbeddedClient} that await a reply. Owned by the thread that uses the client.
 *
 * <p>Each request occupies a slot, which stores its session sequence number (serial), or 0 outside a session. A correlation id is a counter with the
 * slot in its low bits. The counter alone cannot index the slots, because rejections overtake other replies.
 */
final class RequestSlots {
    static final long FREE = -1;

    private static final long[] NO_SLOTS = {};
    private static final int SLOT_BITS = 20;
    private static final int SLOT_MASK = (1 << SLOT_BITS) - 1;

    private long[] sequenceNumbers;
    private long[] correlationIds;
    /** The free slots, from the position {@link #inFlight} on. */
    private int[] freeSlots;
    private long requestCount;
    private int inFlight;

    RequestSlots(final int capacity) {
        sequenceNumbers = new long[capacity];
        correlationIds = new long[capacity];
        Arrays.fill(correlationIds, FREE);
        freeSlots = new int[capacity];
        Arrays.setAll(freeSlots, slot -> slot);
    }

    static int slotOf(final long correlationId) {
        return (int)correlationId & SLOT_MASK;
    }

    int inFlight() {
        return inFlight;
    }

    long requestCount() {
        return requestCount;
    }

    long nextCorrelationId() {
        return requestCount << SLOT_BITS | freeSlots[inFlight];
    }

    /** Assigns the next free slot to a request and returns its correlation id. */
    long occupy(final long sequenceNumber) {
        final long correlationId = nextCorrelationId();
        sequenceNumbers[slotOf(correlationId)] = sequenceNumber;
        correlationIds[slotOf(correlationId)] = correlationId;
        requestCount++;
        inFlight++;
        return correlationId;
    }

    /** Returns the id of the request in this slot, or {@link #FREE}. */
    long correlationId(final int slot) {
        return correlationIds[slot];
    }

    /** Frees the slot of a request and returns its sequence number. */
    long free(final long correlationId) {
        final int slot = slotOf(correlationId);
        correlationIds[slot] = FREE;
        freeSlots[--inFlight] = slot;
        return sequenceNumbers[slot];
    }

    /** Treats the requests with a higher sequence number as if they were outside a session. */
    void forgetSequenceNumbersAbove(final long sequenceNumber) {
        for (int slot = 0; slot < sequenceNumbers.length; slot++) {
            if (sequenceNumbers[slot] > sequenceNumber) {
                sequenceNumbers[slot] = 0;
            }
        }
    }

    /** Gives up the memory of a client that is closed and has nothing in flight. */
    void release() {
        sequenceNumbers = NO_SLOTS;
        correlationIds = NO_SLOTS;
        freeSlots = null;
    }
}
