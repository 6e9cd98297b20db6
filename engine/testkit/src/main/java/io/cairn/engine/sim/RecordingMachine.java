package io.cairn.engine.sim;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;

/**
 * Wraps a user's state machine in a simulated member, and records every applied entry and reply in the shared {@link AppliedHistory}.
 * Single-threaded.
 */
final class RecordingMachine implements StateMachine {
    private final int member;
    private final StateMachine machine;
    private final AppliedHistory history;
    private long lastIndex = -1;
    private boolean isClosed;

    RecordingMachine(final int member, final StateMachine machine, final AppliedHistory history) {
        this.member = member;
        this.machine = machine;
        this.history = history;
    }

    /** Returns the index of the last entry applied by this instance, or -1 if it has applied none. */
    long lastIndex() {
        return lastIndex;
    }

    boolean isClosed() {
        return isClosed;
    }

    @Override
    public void open(final StateMachineContext context) {
        machine.open(context);
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        machine.apply(entry, reply);
        lastIndex = entry.index();
        history.onApplied(member, entry, reply);
    }

    @Override
    public int version() {
        return machine.version();
    }

    @Override
    public void upgrade(final LogEntry entry, final int fromVersion) {
        machine.upgrade(entry, fromVersion);
        history.onUpgrade(member, entry);
    }

    @Override
    public boolean isLookingAhead() {
        return machine.isLookingAhead();
    }

    @Override
    public void expect(final DirectBuffer command, final int offset, final int length) {
        machine.expect(command, offset, length);
    }

    @Override
    public void prepare() {
        machine.prepare();
    }

    @Override
    public void tick(final LogEntry entry) {
        machine.tick(entry);
        lastIndex = entry.index();
        history.onTick(member, entry);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        machine.query(request, offset, length, logTimeMs, reply);
    }

    @Override
    public boolean hasTimers() {
        return machine.hasTimers();
    }

    @Override
    public long nextTimerMs() {
        return machine.nextTimerMs();
    }

    @Override
    public long timerPagesBound() {
        return machine.timerPagesBound();
    }

    @Override
    public int ticksDue(final long logTimeMs, final int limit) {
        return machine.ticksDue(logTimeMs, limit);
    }

    @Override
    public int ticksBound(final DirectBuffer command, final int offset, final int length) {
        return machine.ticksBound(command, offset, length);
    }

    @Override
    public int featureLevel(final DirectBuffer command, final int offset, final int length) {
        return machine.featureLevel(command, offset, length);
    }

    @Override
    public MachineSnapshot snapshot() {
        return machine.snapshot();
    }

    @Override
    public void restore(final SnapshotSource source) {
        machine.restore(source);
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return machine.validate(command, offset, length);
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        return machine.pagesBound(command, offset, length);
    }

    @Override
    public int pagesGrowth(final DirectBuffer command, final int offset, final int length) {
        return machine.pagesGrowth(command, offset, length);
    }

    @Override
    public void close() {
        isClosed = true;
        machine.close();
    }
}
