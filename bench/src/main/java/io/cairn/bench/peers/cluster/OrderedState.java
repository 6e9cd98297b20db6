package io.cairn.bench.peers.cluster;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.memory.AnonymousExtentSource;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Hosts Cairn's key-value state machine without the engine, so that Aeron Cluster does the same work per command as Cairn. Owned by the apply thread.
 */
final class OrderedState implements AutoCloseable {
    private static final int PAGE_BYTES = 4_096;
    private static final int PAGES_MAX = 1 << 24;
    private static final int REPLY_BYTES = 256;

    /** Uses huge pages, as Cairn does by default. */
    private final PageArena arena = new PageArena(new AnonymousExtentSource(true), PAGE_BYTES, PageArena.EXTENT_PAGES_DEFAULT, PAGES_MAX);
    private final Tables tables = new Tables(arena);
    private final KeyValueStateMachine machine = new KeyValueStateMachine();
    private final LogEntry entry = new LogEntry();
    private final Reply reply = new Reply();
    private final UnsafeBuffer replyBytes = new UnsafeBuffer(new byte[REPLY_BYTES]);
    private long index;

    OrderedState() {
        machine.open(new StateMachineContext().tables(tables).conclude());
    }

    /** Applies a command encoded by {@link io.cairn.fsm.KeyValueCommands}, and throws if the state machine rejects it. */
    void apply(final long timestampMs, final DirectBuffer command, final int offset, final int length) {
        machine.apply(entry.wrap(++index, 1, timestampMs, command, offset, length), reply.wrap(replyBytes, 0, REPLY_BYTES));
        if (reply.status() != ApplyStatus.OK) {
            throw new IllegalStateException("command " + index + " was refused with status " + reply.status());
        }
    }

    /** Returns a cursor over all keys and values. */
    BTreeCursor cursor() {
        return tables.table(KeyValueStateMachine.DEFAULT_TABLE_NAME).cursor();
    }

    @Override
    public void close() {
        CloseHelper.closeAll(machine, arena);
    }
}
