package io.cairn.bench.peers.cluster;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.memory.AnonymousExtentSource;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.Consumer;

/**
 * Hosts one of Cairn's state machines without the engine, so that Aeron Cluster does the same work per command as Cairn. Owned by the apply thread.
 */
final class OrderedState implements AutoCloseable {
    private static final int PAGE_BYTES = 4_096;
    private static final int PAGES_MAX = 1 << 24;
    private static final int REPLY_BYTES = 256;

    /** Uses huge pages, as Cairn does by default. */
    private final PageArena arena = new PageArena(new AnonymousExtentSource(true), PAGE_BYTES, PageArena.EXTENT_PAGES_DEFAULT, PAGES_MAX);
    private final Tables tables = new Tables(arena);
    private final StateMachine machine;
    /** Null unless the machine is the order book. */
    private final Timers timers;
    private final LogEntry entry = new LogEntry();
    private final Reply reply = new Reply();
    private final UnsafeBuffer replyBytes = new UnsafeBuffer(new byte[REPLY_BYTES]);
    private long index;

    OrderedState(final StateMachine machine) {
        this.machine = machine;
        machine.open(new StateMachineContext().tables(tables).machineVersion(machine.version()).conclude());
        entry.rules(0, machine.version());
        timers = machine instanceof final BookMachine book ? book.timers() : null;
    }

    /** Applies a command and returns its reply. Throws if the state machine rejects it. */
    Reply apply(final long timestampMs, final DirectBuffer command, final int offset, final int length) {
        machine.apply(entry.wrap(++index, 1, timestampMs, command, offset, length), reply.wrap(replyBytes, 0, REPLY_BYTES));
        if (reply.status() != ApplyStatus.OK) {
            throw new IllegalStateException("command " + index + " was refused with status " + reply.status());
        }
        return reply;
    }

    /** Returns the deadline of the order that the last command has placed, or {@link Timers#NONE}. Its timer has the id of its entry. */
    long newDeadlineMs() {
        return timers == null ? Timers.NONE : timers.deadlineMs(index);
    }

    /** Expires some of the orders that are due, and returns true if more are. */
    boolean tick(final long timestampMs) {
        machine.tick(entry.wrap(++index, 1, timestampMs, null, 0, 0));
        return machine.ticksDue(timestampMs, 1) > 0;
    }

    /** Returns the entry of the last command or tick, with its events. */
    LogEntry entry() {
        return entry;
    }

    /** Passes a cursor over each table to the consumer. */
    void forEachTable(final Consumer<BTreeCursor> consumer) {
        tables.forEach((tableId, name, size) -> consumer.accept(tables.table(tableId).cursor()));
    }

    @Override
    public void close() {
        CloseHelper.closeAll(machine, arena);
    }
}
