package io.cairn.engine.sim;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.Tables;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A state machine with two versions, used by {@link UpgradeUnderTest}. A command holds a counter's number and an amount, and a query holds only the
 * number. Version 1 adds the amount. Version 2 adds twice the amount, and its upgrade converts the stored counters. Replies to commands include the
 * version.
 */
final class VersionedCounters implements StateMachine {
    static final int COUNTERS = 40;
    private static final String TABLE = "$counters";

    private final int version;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[1]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[Long.BYTES]);
    private Tables tables;
    private BTree counters;
    private int stateVersion;

    /** @param version the machine version that this instance implements. */
    VersionedCounters(final int version) {
        this.version = version;
    }

    @Override
    public int version() {
        return version;
    }

    @Override
    public void open(final StateMachineContext context) {
        tables = context.tables();
        counters = tables.table(TABLE) == null ? tables.create(TABLE) : tables.table(TABLE);
        stateVersion = context.machineVersion();
    }

    @Override
    public void upgrade(final LogEntry entry, final int fromVersion) {
        if (fromVersion != stateVersion || entry.machineVersion() <= fromVersion) {
            throw new AssertionError("entry " + entry.index() + " upgrades a state of version " + stateVersion + " from version " + fromVersion);
        }
        stateVersion = entry.machineVersion();
        for (int counter = 0; stateVersion == 2 && counter < COUNTERS; counter += 8) {
            put(counter, 2 * get(counter) + 1);
        }
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        if (entry.machineVersion() != stateVersion || stateVersion > version) {
            throw new AssertionError("entry " + entry.index() + " has version " + entry.machineVersion() + ", the state " + stateVersion +
                " and the code " + version);
        }
        final int counter = entry.buffer().getByte(entry.offset());
        final long sum = get(counter) + entry.buffer().getByte(entry.offset() + 1) * (stateVersion == 2 ? 2 : 1);
        put(counter, sum);
        reply.appendLong(sum);
        reply.appendByte(stateVersion);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        reply.appendLong(get(request.getByte(offset)));
    }

    private long get(final int counter) {
        key.putByte(0, (byte)counter);
        return counters.get(key, 0, 1, value, 0, Long.BYTES) < 0 ? 0 : value.getLong(0);
    }

    private void put(final int counter, final long sum) {
        key.putByte(0, (byte)counter);
        value.putLong(0, sum);
        counters.put(key, 0, 1, value, 0, Long.BYTES);
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return length >= 2 ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return (int)tables.pagesFor(1, Long.BYTES);
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }
}
