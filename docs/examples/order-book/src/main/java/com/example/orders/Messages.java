package com.example.orders;

import io.cairn.fsm.ApplyStatus;

import java.nio.ByteBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The commands and queries of the order book. Each has four little-endian ints and a long:
 *
 * <pre>
 *   type | trader | quantity | price | order id or duration in milliseconds
 * </pre>
 *
 * Replies are little-endian longs.
 */
final class Messages {
    /** Commands. Reply: order id, quantity filled, quantity resting, own orders cancelled. */
    static final int BUY = 0;
    static final int SELL = 1;
    /** Command. Reply: none, with status OK or {@link #NO_SUCH_ORDER}. */
    static final int CANCEL = 2;
    /** Query. Reply: best bid, best ask; 0 for none. */
    static final int TOP = 3;
    /** Query. Reply: shares, cash, self-trades prevented. */
    static final int ACCOUNT = 4;
    /** Commands of version 3: like {@link #BUY} and {@link #SELL}, but what rests expires after the duration. */
    static final int BUY_FOR = 5;
    static final int SELL_FOR = 6;
    /** Command of version 3: cancels all orders of the trader unless another heartbeat follows within the duration. Reply: none. */
    static final int HEARTBEAT = 7;
    /** Query of version 3. Reply: id, trader, side, price and quantity of some resting orders from the id on; nothing after the last. */
    static final int BOOK = 8;
    static final int BOOK_FIELDS = 5;

    static final int NO_SUCH_ORDER = ApplyStatus.NOT_FOUND;

    static final int TYPE = 0;
    static final int TRADER = 4;
    static final int QUANTITY = 8;
    static final int PRICE = 12;
    static final int ORDER_ID = 16;
    static final int DURATION_MS = ORDER_ID;
    static final int LENGTH = 24;

    private Messages() {
    }

    static byte[] order(final int side, final int trader, final int quantity, final int price) {
        return encode(side, trader, quantity, price, 0);
    }

    static byte[] order(final int side, final int trader, final int quantity, final int price, final long lifetimeMs) {
        return encode(side == BUY ? BUY_FOR : SELL_FOR, trader, quantity, price, lifetimeMs);
    }

    static byte[] heartbeat(final int trader, final long timeoutMs) {
        return encode(HEARTBEAT, trader, 0, 0, timeoutMs);
    }

    static byte[] book(final long fromOrderId) {
        return encode(BOOK, 0, 0, 0, fromOrderId);
    }

    static String sideName(final long side) {
        return side == BUY ? "buy" : "sell";
    }

    static byte[] cancel(final int trader, final long orderId) {
        return encode(CANCEL, trader, 0, 0, orderId);
    }

    static byte[] top() {
        return encode(TOP, 0, 0, 0, 0);
    }

    static byte[] account(final int trader) {
        return encode(ACCOUNT, trader, 0, 0, 0);
    }

    private static byte[] encode(final int type, final int trader, final int quantity, final int price, final long orderId) {
        return ByteBuffer.allocate(LENGTH).order(LITTLE_ENDIAN).putInt(type).putInt(trader).putInt(quantity).putInt(price).putLong(orderId).array();
    }

    static long[] decodeReply(final byte[] body) {
        final long[] values = new long[body.length / Long.BYTES];
        ByteBuffer.wrap(body).order(LITTLE_ENDIAN).asLongBuffer().get(values);
        return values;
    }
}
