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

/** A custom machine with rows in a table. A command is a key of four bytes to delete, or a key and a value to put. A query is a key. */
final class RowsMachine implements StateMachine {
    private static final int KEY_BYTES = Integer.BYTES;
    private static final int PAGES_BOUND = 16;

    private final UnsafeBuffer value = new UnsafeBuffer(new byte[VolumeRig.VALUE_BYTES]);
    private final Runnable onApply;
    private BTree rows;

    RowsMachine(final Runnable onApply) {
        this.onApply = onApply;
    }

    @Override
    public void open(final StateMachineContext context) {
        final BTree restored = context.tables().table("$rows");
        rows = restored == null ? context.tables().create("$rows") : restored;
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return length >= KEY_BYTES ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return length == KEY_BYTES ? -PAGES_BOUND : PAGES_BOUND;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        onApply.run();
        if (entry.length() == KEY_BYTES) {
            rows.remove(entry.buffer(), entry.offset(), KEY_BYTES);
        } else {
            rows.put(entry.buffer(), entry.offset(), KEY_BYTES, entry.buffer(), entry.offset() + KEY_BYTES, entry.length() - KEY_BYTES);
        }
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        final int found = rows.get(request, offset, KEY_BYTES, value, 0, value.capacity());
        if (found < 0) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else {
            reply.append(value, 0, found);
        }
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }
}
