package io.cairn.bench.peers;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;

/** A machine that throws at every command and query. */
public final class ThrowingMachine implements StateMachine {
    @Override
    public void open(final StateMachineContext context) {
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return ApplyStatus.OK;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        throw new ArithmeticException("no balance");
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        throw new ArithmeticException("no balance");
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }
}
