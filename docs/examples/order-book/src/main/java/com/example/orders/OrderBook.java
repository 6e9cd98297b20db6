package com.example.orders;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import org.agrona.DirectBuffer;

import java.util.function.Supplier;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A limit order book for one instrument, with price-time priority. A trade has the price of the resting order. An order's id is the index of its log
 * entry. All state is in the engine's tables, so the machine needs no code for snapshots.
 *
 * <p>Version 1 lets a trader's orders match each other. Version 2 cancels the resting one instead, and counts that. Version 3 emits
 * {@link OrderEvents}, and removes orders when they expire or their trader's heartbeats stop.
 */
public final class OrderBook implements TimedStateMachine {
    static final int PREVENTS_SELF_TRADES = 2;
    static final int HAS_EVENTS_AND_TIMERS = 3;

    private static final int AMOUNT_MAX = 100_000;
    private static final long DURATION_MAX_MS = 366L * 24 * 60 * 60 * 1_000;
    /** Bounds the time and the pages of one command. What would still match after this many orders is dropped. */
    private static final int MATCHES_MAX = 8;
    /** A match changes one order in three tables, the two rows of its timer, and two totals of two traders. */
    private static final int CHANGES_MAX = 9 * MATCHES_MAX + 6;
    private static final int VALUE_BYTES_MAX = 16;
    /** Bounds the time and the events of one timer, which schedules itself again for the remaining orders. */
    private static final int ORDERS_PER_STEP = 64;
    private static final int ORDERS_PER_PAGE = 256;

    /** A timer's id has its kind in the highest byte, and an order id or a trader in the others. */
    private static final long KIND_MASK = 0xFFL << 56;
    private static final long EXPIRY = 0;
    private static final long SILENCE = 1L << 56;
    private static final long SWEEP = 2L << 56;
    private static final long INDEXING = 3L << 56;

    private final int version;
    private final OrderEvents events = new OrderEvents();
    private Tables tables;
    private Timers timers;
    private RestingOrders orders;
    private Totals shares;
    private Totals cash;
    /** Null before version 2. */
    private Totals prevented;
    /** The entry at which each trader's heartbeats last stopped. Older orders never match, and are being removed. Null before version 3. */
    private Totals disconnectedAt;

    /** The current release. */
    public OrderBook() {
        this(HAS_EVENTS_AND_TIMERS);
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
        timers = new Timers(context);
        openTablesOf(context.machineVersion());
    }

    @Override
    public void upgrade(final LogEntry entry, final int fromVersion) {
        openTablesOf(entry.machineVersion());
        if (fromVersion < HAS_EVENTS_AND_TIMERS && entry.machineVersion() >= HAS_EVENTS_AND_TIMERS) {
            indexOldOrders(entry, 0);
        }
    }

    /** Creating a later version's table would make this member differ from those that still run the old release. */
    private void openTablesOf(final int versionInForce) {
        if (versionInForce >= PREVENTS_SELF_TRADES) {
            prevented = new Totals(table("$prevented"));
        }
        if (versionInForce >= HAS_EVENTS_AND_TIMERS) {
            disconnectedAt = new Totals(table("$disconnected"));
            orders.useTraderIndex(table("$by-trader"));
        }
    }

    private BTree table(final String name) {
        final BTree restored = tables.table(name);
        return restored == null ? tables.create(name) : restored;
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return isValid(command, offset, length, version) ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    private static boolean isValid(final DirectBuffer command, final int offset, final int length, final int version) {
        if (length != Messages.LENGTH) {
            return false;
        }
        final boolean hasAmounts =
            isAmount(command.getInt(offset + Messages.QUANTITY, LITTLE_ENDIAN)) && isAmount(command.getInt(offset + Messages.PRICE, LITTLE_ENDIAN));
        final long durationMs = command.getLong(offset + Messages.DURATION_MS, LITTLE_ENDIAN);
        final boolean hasDuration = version >= HAS_EVENTS_AND_TIMERS && durationMs > 0 && durationMs <= DURATION_MAX_MS;
        return switch (command.getInt(offset + Messages.TYPE, LITTLE_ENDIAN)) {
            case Messages.BUY, Messages.SELL -> hasAmounts;
            case Messages.BUY_FOR, Messages.SELL_FOR -> hasAmounts && hasDuration;
            case Messages.HEARTBEAT -> hasDuration;
            case Messages.CANCEL -> true;
            default -> false;
        };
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
        if (!isValid(command, entry.offset(), entry.length(), entry.machineVersion())) {
            reply.only(ApplyStatus.BAD_COMMAND);
            return;
        }
        final int type = command.getInt(entry.offset() + Messages.TYPE, LITTLE_ENDIAN);
        final int trader = command.getInt(entry.offset() + Messages.TRADER, LITTLE_ENDIAN);
        if (type == Messages.HEARTBEAT) {
            timers.schedule(SILENCE | Integer.toUnsignedLong(trader), deadlineMs(entry));
        } else if (type != Messages.CANCEL) {
            place(entry, type, trader, reply);
        } else if (orders.find(command.getLong(entry.offset() + Messages.ORDER_ID, LITTLE_ENDIAN)) && orders.trader() == trader) {
            remove(entry, OrderEvents.CANCELLED);
        } else {
            reply.only(Messages.NO_SUCH_ORDER);
        }
    }

    private static long deadlineMs(final LogEntry entry) {
        return entry.timestampMs() + entry.buffer().getLong(entry.offset() + Messages.DURATION_MS, LITTLE_ENDIAN);
    }

    private void place(final LogEntry entry, final int type, final int trader, final Reply reply) {
        final int side = type == Messages.BUY || type == Messages.BUY_FOR ? Messages.BUY : Messages.SELL;
        final int quantity = entry.buffer().getInt(entry.offset() + Messages.QUANTITY, LITTLE_ENDIAN);
        final int price = entry.buffer().getInt(entry.offset() + Messages.PRICE, LITTLE_ENDIAN);
        int left = quantity;
        int cancelled = 0;
        for (int matches = 0; matches < MATCHES_MAX && left > 0 && findMatch(side, price); matches++) {
            if (timers.deadlineMs(EXPIRY | orders.id()) <= entry.timestampMs()) {
                // A command can be logged before the tick that fires the timer.
                remove(entry, OrderEvents.EXPIRED);
            } else if (isDisconnected()) {
                remove(entry, OrderEvents.DISCONNECTED);
            } else if (orders.trader() == trader && entry.machineVersion() >= PREVENTS_SELF_TRADES) {
                // The entry's version decides, not this code's: old entries must give the old result when they are replayed.
                remove(entry, OrderEvents.CANCELLED);
                prevented.add(trader, 1);
                cancelled++;
            } else {
                final int traded = Math.min(left, orders.quantity());
                settle(trader, orders.trader(), side == Messages.BUY ? traded : -traded, orders.price());
                reduce(entry, OrderEvents.FILLED, traded);
                events.begin(OrderEvents.FILLED, trader, entry.index(), side).emit(entry, orders.price(), traded, 0);
                left -= traded;
            }
        }
        final boolean rests = left > 0 && !findMatch(side, price);
        if (rests) {
            orders.add(side, entry.index(), trader, left, price);
            events.begin(OrderEvents.RESTED, trader, entry.index(), side).emit(entry, price, left, left);
            if (type == Messages.BUY_FOR || type == Messages.SELL_FOR) {
                timers.schedule(EXPIRY | entry.index(), deadlineMs(entry));
            }
        } else if (left > 0) {
            events.begin(OrderEvents.CANCELLED, trader, entry.index(), side).emit(entry, price, left, 0);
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

    private void remove(final LogEntry entry, final String kind) {
        reduce(entry, kind, orders.quantity());
    }

    /** Takes a quantity off the current order, and tells its trader why. */
    private void reduce(final LogEntry entry, final String kind, final int quantity) {
        orders.reduce(quantity);
        if (orders.quantity() == 0) {
            timers.cancel(EXPIRY | orders.id());
        }
        events.begin(kind, orders.trader(), orders.id(), orders.side()).emit(entry, orders.price(), quantity, orders.quantity());
    }

    private boolean isDisconnected() {
        return disconnectedAt != null && orders.id() < disconnectedAt.get(orders.trader());
    }

    @Override
    public Timers timers() {
        return timers;
    }

    @Override
    public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
        final long kind = timerId & KIND_MASK;
        final long subject = timerId & ~KIND_MASK;
        if (kind == SILENCE) {
            disconnectedAt.set((int)subject, entry.index());
            sweep(entry, (int)subject);
        } else if (kind == SWEEP) {
            sweep(entry, (int)subject);
        } else if (kind == INDEXING) {
            indexOldOrders(entry, subject);
        } else if (orders.find(subject)) {
            remove(entry, OrderEvents.EXPIRED);
        }
    }

    /** Removes some of the orders that a trader had when the heartbeats stopped. */
    private void sweep(final LogEntry entry, final int trader) {
        for (int count = 0; count < ORDERS_PER_STEP; count++) {
            if (!orders.findOldestOf(trader) || !isDisconnected()) {
                return;
            }
            remove(entry, OrderEvents.DISCONNECTED);
        }
        timers.schedule(SWEEP | Integer.toUnsignedLong(trader), entry.timestampMs());
    }

    /** Adds some orders from before version 3 to the index by trader, and removes those that a sweep could not find there. */
    private void indexOldOrders(final LogEntry entry, final long fromOrderId) {
        long nextId = fromOrderId;
        for (int count = 0; count < ORDERS_PER_STEP; count++) {
            if (!orders.findFrom(nextId)) {
                return;
            }
            nextId = orders.id() + 1;
            if (isDisconnected()) {
                remove(entry, OrderEvents.DISCONNECTED);
            } else {
                orders.indexByTrader();
            }
        }
        timers.schedule(INDEXING | nextId, entry.timestampMs());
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
        } else if (type == Messages.BOOK && disconnectedAt != null) {
            listOrders(request.getLong(offset + Messages.ORDER_ID, LITTLE_ENDIAN), reply);
        } else {
            reply.only(ApplyStatus.MALFORMED);
        }
    }

    private void listOrders(final long fromOrderId, final Reply reply) {
        long nextId = fromOrderId;
        for (int count = 0; count < ORDERS_PER_PAGE && orders.findFrom(nextId); count++) {
            reply.appendLong(orders.id());
            reply.appendLong(orders.trader());
            reply.appendLong(orders.side());
            reply.appendLong(orders.price());
            reply.appendLong(orders.quantity());
            nextId = orders.id() + 1;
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
