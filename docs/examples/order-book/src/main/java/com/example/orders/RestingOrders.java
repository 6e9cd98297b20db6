package com.example.orders;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;

/**
 * The orders that wait for a match. Keys are big-endian and bids have their price inverted, so the first key of each side is the order with the best
 * price and, among those, the oldest. A search leaves its order as the current one.
 *
 * <pre>
 *   queue:      side | price | order id  ->  trader | quantity
 *   by id:      order id                 ->  its key in the queue
 *   by trader:  trader | order id        ->  nothing
 * </pre>
 */
final class RestingOrders {
    private static final int PRICE = 1;
    private static final int ID = PRICE + Integer.BYTES;
    private static final int KEY_LENGTH = ID + Long.BYTES;
    private static final int QUANTITY = Integer.BYTES;
    private static final int VALUE_LENGTH = QUANTITY + Integer.BYTES;

    private final BTree queue;
    private final BTree byId;
    private final BTreeCursor cursor;
    private final BTreeCursor idCursor;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[KEY_LENGTH]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[VALUE_LENGTH]);
    private final UnsafeBuffer id = new UnsafeBuffer(new byte[Long.BYTES]);
    private final UnsafeBuffer traderKey = new UnsafeBuffer(new byte[Integer.BYTES + Long.BYTES]);
    /** Both null before version 3. */
    private BTree byTrader;
    private BTreeCursor traderCursor;

    RestingOrders(final BTree queue, final BTree byId) {
        this.queue = queue;
        this.byId = byId;
        cursor = queue.cursor();
        idCursor = byId.cursor();
    }

    void useTraderIndex(final BTree table) {
        byTrader = table;
        traderCursor = table.cursor();
    }

    void add(final int side, final long orderId, final int trader, final int quantity, final int price) {
        key.putByte(0, (byte)side);
        key.putInt(PRICE, side == Messages.BUY ? ~price : price, BIG_ENDIAN);
        key.putLong(ID, orderId, BIG_ENDIAN);
        value.putInt(0, trader, BIG_ENDIAN);
        value.putInt(QUANTITY, quantity, BIG_ENDIAN);
        queue.put(key, 0, KEY_LENGTH, value, 0, VALUE_LENGTH);
        byId.put(key, ID, Long.BYTES, key, 0, KEY_LENGTH);
        if (byTrader != null) {
            indexByTrader();
        }
    }

    /** Adds the current order to the index by trader. */
    void indexByTrader() {
        byTrader.put(traderKey(trader(), id()), 0, traderKey.capacity(), value, 0, 0);
    }

    private UnsafeBuffer traderKey(final int trader, final long orderId) {
        traderKey.putInt(0, trader, BIG_ENDIAN);
        traderKey.putLong(Integer.BYTES, orderId, BIG_ENDIAN);
        return traderKey;
    }

    boolean findOldestOf(final int trader) {
        return traderCursor.seek(traderKey(trader, 0), 0, Integer.BYTES) && traderCursor.key().getInt(0, BIG_ENDIAN) == trader &&
            find(traderCursor.key().getLong(Integer.BYTES, BIG_ENDIAN));
    }

    /** Finds the oldest order with at least this id. */
    boolean findFrom(final long orderId) {
        id.putLong(0, orderId, BIG_ENDIAN);
        return idCursor.seek(id, 0, Long.BYTES) && find(idCursor.key().getLong(0, BIG_ENDIAN));
    }

    boolean findBest(final int side) {
        key.putByte(0, (byte)side);
        if (!cursor.seek(key, 0, 1) || cursor.key().getByte(0) != side) {
            return false;
        }
        cursor.copyKey(key, 0);
        cursor.copyValue(value, 0, VALUE_LENGTH);
        return true;
    }

    boolean find(final long orderId) {
        id.putLong(0, orderId, BIG_ENDIAN);
        return byId.get(id, 0, Long.BYTES, key, 0, KEY_LENGTH) >= 0 && queue.get(key, 0, KEY_LENGTH, value, 0, VALUE_LENGTH) >= 0;
    }

    long id() {
        return key.getLong(ID, BIG_ENDIAN);
    }

    int side() {
        return key.getByte(0);
    }

    int price() {
        final int stored = key.getInt(PRICE, BIG_ENDIAN);
        return key.getByte(0) == Messages.BUY ? ~stored : stored;
    }

    int trader() {
        return value.getInt(0, BIG_ENDIAN);
    }

    int quantity() {
        return value.getInt(QUANTITY, BIG_ENDIAN);
    }

    /** Takes a quantity off the current order, and removes the order if nothing is left. */
    void reduce(final int amount) {
        value.putInt(QUANTITY, quantity() - amount, BIG_ENDIAN);
        if (quantity() > 0) {
            queue.put(key, 0, KEY_LENGTH, value, 0, VALUE_LENGTH);
        } else {
            queue.remove(key, 0, KEY_LENGTH);
            byId.remove(key, ID, Long.BYTES);
            if (byTrader != null) {
                byTrader.remove(traderKey(trader(), id()), 0, traderKey.capacity());
            }
        }
    }
}
