package io.cairn.engine;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.IntToLongFunction;

/** A total in a table. Each command adds an amount that depends on the version in force, and each upgrade adds {@link #BONUS}. */
final class VersionedTotal implements StateMachine {
    static final long BONUS = 1_000_000;
    static final byte[] ADD = {1};
    /** As a command it only replies with the amount. As a query it asks for the total. */
    static final byte[] PEEK = {2};
    /** A command whose reply is eight bytes that the machine does not write. */
    static final byte[] GAP = {4};
    /** A command whose reply is as long as it can be. */
    static final byte[] FILL = {5};
    /** A query. */
    static final byte[] VERSION = {3};

    private final int version;
    private final IntToLongFunction amounts;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[1]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[Long.BYTES]);
    private BTree totals;
    private int versionInForce;

    VersionedTotal(final int version, final IntToLongFunction amounts) {
        this.version = version;
        this.amounts = amounts;
    }

    /** Adds 1 under version 0, 10 under version 1, and so on. */
    static VersionedTotal of(final int version) {
        return new VersionedTotal(version, inForce -> (long)Math.pow(10, inForce));
    }

    @Override
    public int version() {
        return version;
    }

    @Override
    public void open(final StateMachineContext context) {
        final BTree restored = context.tables().table("$totals");
        totals = restored == null ? context.tables().create("$totals") : restored;
        versionInForce = context.machineVersion();
    }

    @Override
    public void upgrade(final LogEntry entry, final int fromVersion) {
        versionInForce = entry.machineVersion();
        add(BONUS);
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return length == 1 ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        final long amount = amounts.applyAsLong(entry.machineVersion());
        final byte command = entry.buffer().getByte(entry.offset());
        if (command == ADD[0]) {
            add(amount);
        } else if (command == GAP[0] || command == FILL[0]) {
            reply.length(command == GAP[0] ? Long.BYTES : reply.remaining() - 1_024);
        } else {
            reply.appendLong(amount);
        }
    }

    private void add(final long amount) {
        value.putLong(0, total() + amount);
        totals.put(key, 0, 1, value, 0, Long.BYTES);
    }

    private long total() {
        return totals.get(key, 0, 1, value, 0, Long.BYTES) < 0 ? 0 : value.getLong(0);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        reply.appendLong(request.getByte(offset) == VERSION[0] ? versionInForce : total());
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }
}
