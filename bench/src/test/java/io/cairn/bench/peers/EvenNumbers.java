package io.cairn.bench.peers;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import org.agrona.DirectBuffer;

import java.util.function.LongFunction;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Stores numbers, and answers odd ones with an error of its own. It fails a run that repeats a number, or that queries before its load. */
final class EvenNumbers implements StateMachine {
    static final int LOADED = 100;

    private BTree numbers;

    static final class Requests implements LongFunction<byte[]> {
        @Override
        public byte[] apply(final long number) {
            return Long.toString(number).getBytes(UTF_8);
        }
    }

    @Override
    public void open(final StateMachineContext context) {
        numbers = context.tables().create("$numbers");
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return ApplyStatus.OK;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        final long before = numbers.size();
        numbers.put(entry.buffer(), entry.offset(), entry.length(), entry.buffer(), 0, 0);
        if (numbers.size() == before) {
            reply.only(ApplyStatus.BAD_COMMAND);
        } else if (entry.buffer().parseLongAscii(entry.offset(), entry.length()) % 2 != 0) {
            reply.only(ApplyStatus.USER_ERROR_FIRST);
        }
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        reply.only(numbers.size() < LOADED ? ApplyStatus.MALFORMED : ApplyStatus.OK);
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }
}
