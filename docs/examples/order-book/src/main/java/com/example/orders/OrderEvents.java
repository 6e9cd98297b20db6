package com.example.orders;

import io.cairn.fsm.LogEntry;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Emits what happens to orders, as text and without allocating. The key starts with the trader, so a prefix selects one trader's events.
 *
 * <pre>
 *   key:    TRADER/KIND
 *   value:  ORDER buy|sell PRICE QUANTITY RESTING
 * </pre>
 *
 * The quantity is what the event affects. The last number is what the book holds of the order afterwards, so 0 for the fill of an incoming order.
 */
final class OrderEvents {
    static final String RESTED = "rested";
    static final String FILLED = "filled";
    static final String CANCELLED = "cancelled";
    static final String EXPIRED = "expired";
    static final String DISCONNECTED = "disconnected";

    private final UnsafeBuffer text = new UnsafeBuffer(new byte[128]);
    private int keyLength;
    private int length;

    OrderEvents begin(final String kind, final int trader, final long orderId, final int side) {
        length = 0;
        append(trader).append("/").append(kind);
        keyLength = length;
        return append(orderId).append(" ").append(Messages.sideName(side));
    }

    void emit(final LogEntry entry, final int price, final int quantity, final int resting) {
        // Members compare their events, so none may emit before all of them can.
        if (entry.machineVersion() >= OrderBook.HAS_EVENTS_AND_TIMERS) {
            append(" ").append(price).append(" ").append(quantity).append(" ").append(resting);
            entry.emit(text, 0, keyLength, text, keyLength, length - keyLength);
        }
    }

    private OrderEvents append(final long number) {
        length += text.putLongAscii(length, number);
        return this;
    }

    private OrderEvents append(final String word) {
        length += text.putStringWithoutLengthAscii(length, word);
        return this;
    }
}
