package io.cairn.bench.peers.cluster;

import io.cairn.engine.cli.options.MachineClass;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.SplittableRandom;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The order book of docs/examples, and a table of customer records that gives the state its size. Each order also changes its customer's record. Both
 * products run this class. Owned by the applying thread.
 *
 * <p>A command is an order of the example, or a single byte that adds {@link #RECORDS_PER_FILL} incompressible records without carrying them.
 */
final class BookMachine implements TimedStateMachine {
    /** The system property that has the class path of the example. */
    static final String CLASS_PATH = "cairn.bench.book";
    static final String EXAMPLE = "com.example.orders.OrderBook";
    static final int RECORD_BYTES = 960;
    static final int RECORDS_PER_FILL = 64;
    static final int FILL_LENGTH = 1;

    // The layout and the types of the example's orders.
    static final int TYPE = 0;
    static final int TRADER = 4;
    static final int QUANTITY = 8;
    static final int PRICE = 12;
    static final int LIFETIME_MS = 16;
    static final int ORDER_LENGTH = 24;
    static final int BUY = 0;
    static final int BUY_FOR = 5;

    private static final String TABLE = "$customers";

    private final TimedStateMachine book = (TimedStateMachine) MachineClass.load(EXAMPLE, System.getProperty(CLASS_PATH)).get();
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[Long.BYTES]);
    private final UnsafeBuffer record = new UnsafeBuffer(new byte[RECORD_BYTES]);
    private Tables tables;
    private BTree customers;

    @Override
    public void open(final StateMachineContext context) {
        book.open(context);
        tables = context.tables();
        customers = tables.table(TABLE) == null ? tables.create(TABLE) : tables.table(TABLE);
    }

    @Override
    public int version() {
        return book.version();
    }

    @Override
    public void upgrade(final LogEntry entry, final int fromVersion) {
        book.upgrade(entry, fromVersion);
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return length == FILL_LENGTH ? ApplyStatus.OK : book.validate(command, offset, length);
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return (int) (length == FILL_LENGTH ? tables.pagesFor(RECORDS_PER_FILL, RECORDS_PER_FILL * RECORD_BYTES) :
            tables.pagesFor(1, RECORD_BYTES) + book.pagesBound(command, offset, length));
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        if (entry.length() == FILL_LENGTH) {
            addRecords();
            return;
        }
        book.apply(entry, reply);
        key.putLong(0, entry.buffer().getInt(entry.offset() + TRADER, LITTLE_ENDIAN) % customers.size(), ByteOrder.BIG_ENDIAN);
        customers.get(key, 0, Long.BYTES, record, 0, RECORD_BYTES);
        record.putLong(0, entry.index(), LITTLE_ENDIAN);
        customers.put(key, 0, Long.BYTES, record, 0, RECORD_BYTES);
    }

    private void addRecords() {
        final SplittableRandom random = new SplittableRandom(customers.size());
        for (int i = 0; i < RECORDS_PER_FILL; i++) {
            for (int at = 0; at < RECORD_BYTES; at += Long.BYTES) {
                record.putLong(at, random.nextLong(), LITTLE_ENDIAN);
            }
            key.putLong(0, customers.size(), ByteOrder.BIG_ENDIAN);
            customers.put(key, 0, Long.BYTES, record, 0, RECORD_BYTES);
        }
    }

    @Override
    public Timers timers() {
        return book.timers();
    }

    @Override
    public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
        book.onTimer(entry, timerId, deadlineMs);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        book.query(request, offset, length, logTimeMs, reply);
    }

    @Override
    public MachineSnapshot snapshot() {
        return book.snapshot();
    }
}
