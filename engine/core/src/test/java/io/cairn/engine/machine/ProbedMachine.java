package io.cairn.engine.machine;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;

import java.util.function.Consumer;

/**
 * Counts its commands, and tells a test of each callback. A request is the length of its reply in ASCII, or empty or zeros;
 * each byte is the count.
 */
final class ProbedMachine implements StateMachine {
    /** Receives the name of each callback as it begins. */
    volatile Consumer<String> probe = callback -> { };
    volatile boolean hasTimers;
    volatile boolean hasSeenHeapBuffer;
    private int count;

    @Override
    public void open(final StateMachineContext context) {
    }

    private int call(final String callback) {
        probe.accept(callback);
        return 0;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        call("apply");
        count++;
        fill(entry.buffer(), entry.offset(), entry.length(), reply);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        call("query");
        hasSeenHeapBuffer |= request.byteArray() != null;
        fill(request, offset, length, reply);
    }

    private void fill(final DirectBuffer request, final int offset, final int length, final Reply reply) {
        for (int left = length == 0 || request.getByte(offset) == 0 ? 0 : request.parseIntAscii(offset, length); left > 0; left--) {
            reply.appendByte(count);
        }
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        hasSeenHeapBuffer |= command.byteArray() != null;
        return length > 0 && command.getByte(offset) == '-' ? ApplyStatus.USER_ERROR_FIRST : call("validate");
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return call("pagesBound");
    }

    @Override
    public int featureLevel(final DirectBuffer command, final int offset, final int length) {
        return call("featureLevel");
    }

    @Override
    public void expect(final DirectBuffer command, final int offset, final int length) {
        call("expect");
    }

    @Override
    public void prepare() {
        call("prepare");
    }

    @Override
    public void tick(final LogEntry entry) {
        call("tick");
    }

    @Override
    public boolean hasTimers() {
        call("hasTimers");
        return hasTimers;
    }

    @Override
    public long nextTimerMs() {
        call("nextTimerMs");
        return Long.MAX_VALUE;
    }

    @Override
    public int ticksDue(final long logTimeMs, final int limit) {
        return call("ticksDue");
    }

    @Override
    public long timerPagesBound() {
        return call("timerPagesBound");
    }

    @Override
    public MachineSnapshot snapshot() {
        call("snapshot");
        return MachineSnapshot.IN_TABLES;
    }
}
