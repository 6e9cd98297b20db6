package com.example.orders;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import org.agrona.DirectBuffer;

import java.util.function.Supplier;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A limit order book for one instrument, with price-time priority. A trade has the price of the resting order. An order's id is the index of its log
 * entry. All state is in the engine's tables, so the machine needs no code for snapshots.
 *
 * <p>Version 1 lets a trader's orders match each other. Version 2 cancels the resting one instead, and counts that.
 */
public final class OrderBook implements StateMachine {
    static final int PREVENTS_SELF_TRADES = 2;

    private static final int AMOUNT_MAX = 100_000;
    /** Bounds the time and the pages of one command. What would still match after this many orders is dropped. */
    private static final int MATCHES_MAX = 8;
    /** A match changes one order in two tables, and two totals of two traders. */
    private static final int CHANGES_MAX = 6 * MATCHES_MAX + 2;
    private static final int VALUE_BYTES_MAX = 16;

    private final int version;
    private Tables tables;
    private RestingOrders orders;
    private Totals shares;
    private Totals cash;
    /** Null before version 2. */
    private Totals prevented;

    /** The current release. */
    public OrderBook() {
        this(PREVENTS_SELF_TRADES);
    }

    private OrderBook(final int version) {
        this.version = version;
    }

    /** Stands in for the jar of the first release, so that one project can show an upgrade. */
    public static final class FirstRelease implements Supplier<StateMachine> {
        @Override
        public OrderBook get() {
            return new OrderBook(1);
        }
    }

    @Override
    public int version() {
        return version;
    }

    @Override
    public void open(final StateMachineContext context) {
        tables = context.tables();
        orders = new RestingOrders(table("$queue"), table("$orders"));
        shares = new Totals(table("$shares"));
        cash = new Totals(table("$cash"));
        // Creating a later version's table here would make this member differ from those that still run the old release.
        prevented = context.machineVersion() >= PREVENTS_SELF_TRADES ? new Totals(table("$prevented")) : null;
    }

    @Override
    public void upgrade(final LogEntry entry, final int fromVersion) {
        if (entry.machineVersion() >= PREVENTS_SELF_TRADES) {
            prevented = new Totals(table("$prevented"));
        }
    }

    private BTree table(final String name) {
        final BTree restored = tables.table(name);
        return restored == null ? tables.create(name) : restored;
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        if (length != Messages.LENGTH) {
            return ApplyStatus.MALFORMED;
        }
        final int type = command.getInt(offset + Messages.TYPE, LITTLE_ENDIAN);
        final boolean isOrder = (type == Messages.BUY || type == Messages.SELL) &&
            isAmount(command.getInt(offset + Messages.QUANTITY, LITTLE_ENDIAN)) && isAmount(command.getInt(offset + Messages.PRICE, LITTLE_ENDIAN));
        return isOrder || type == Messages.CANCEL ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    private static boolean isAmount(final int value) {
        return value > 0 && value <= AMOUNT_MAX;
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return (int)tables.pagesFor(CHANGES_MAX, CHANGES_MAX * VALUE_BYTES_MAX);
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        final DirectBuffer command = entry.buffer();
        if (validate(command, entry.offset(), entry.length()) != ApplyStatus.OK) {
            reply.only(ApplyStatus.BAD_COMMAND);
            return;
        }
        final int type = command.getInt(entry.offset() + Messages.TYPE, LITTLE_ENDIAN);
        final int trader = command.getInt(entry.offset() + Messages.TRADER, LITTLE_ENDIAN);
        if (type != Messages.CANCEL) {
            place(entry, type, trader, reply);
        } else if (orders.find(command.getLong(entry.offset() + Messages.ORDER_ID, LITTLE_ENDIAN)) && orders.trader() == trader) {
            orders.reduce(orders.quantity());
        } else {
            reply.only(Messages.NO_SUCH_ORDER);
        }
    }

    private void place(final LogEntry entry, final int side, final int trader, final Reply reply) {
        final int quantity = entry.buffer().getInt(entry.offset() + Messages.QUANTITY, LITTLE_ENDIAN);
        final int price = entry.buffer().getInt(entry.offset() + Messages.PRICE, LITTLE_ENDIAN);
        int left = quantity;
        int cancelled = 0;
        for (int matches = 0; matches < MATCHES_MAX && left > 0 && findMatch(side, price); matches++) {
            // The entry's version decides, not this code's: old entries must give the old result when they are replayed.
            if (orders.trader() == trader && entry.machineVersion() >= PREVENTS_SELF_TRADES) {
                orders.reduce(orders.quantity());
                prevented.add(trader, 1);
                cancelled++;
            } else {
                final int traded = Math.min(left, orders.quantity());
                settle(trader, orders.trader(), side == Messages.BUY ? traded : -traded, orders.price());
                orders.reduce(traded);
                left -= traded;
            }
        }
        final boolean rests = left > 0 && !findMatch(side, price);
        if (rests) {
            orders.add(side, entry.index(), trader, left, price);
        }
        reply.appendLong(entry.index());
        reply.appendLong(quantity - left);
        reply.appendLong(rests ? left : 0);
        reply.appendLong(cancelled);
    }

    private boolean findMatch(final int side, final int price) {
        return side == Messages.BUY ?
            orders.findBest(Messages.SELL) && orders.price() <= price : orders.findBest(Messages.BUY) && orders.price() >= price;
    }

    /** @param bought by the taker; negative if sold. */
    private void settle(final int taker, final int maker, final long bought, final int price) {
        shares.add(taker, bought);
        shares.add(maker, -bought);
        cash.add(taker, -bought * price);
        cash.add(maker, bought * price);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        final int type = length == Messages.LENGTH ? request.getInt(offset + Messages.TYPE, LITTLE_ENDIAN) : -1;
        if (type == Messages.TOP) {
            reply.appendLong(bestPrice(Messages.BUY));
            reply.appendLong(bestPrice(Messages.SELL));
        } else if (type == Messages.ACCOUNT) {
            final int trader = request.getInt(offset + Messages.TRADER, LITTLE_ENDIAN);
            reply.appendLong(shares(trader));
            reply.appendLong(cash(trader));
            reply.appendLong(prevented == null ? 0 : prevented.get(trader));
        } else {
            reply.only(ApplyStatus.MALFORMED);
        }
    }

    /** @return 0 if that side is empty. */
    int bestPrice(final int side) {
        return orders.findBest(side) ? orders.price() : 0;
    }

    long shares(final int trader) {
        return shares.get(trader);
    }

    long cash(final int trader) {
        return cash.get(trader);
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }
}
