package io.cairn.engine.sim;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import org.agrona.DirectBuffer;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/**
 * Wraps a user's state machine in a simulated member, and records every applied entry and reply in the shared {@link AppliedHistory}. As a proxy, it
 * forwards every method, including any that the interface gains with a default. It takes the commands of the {@link FillerTable} itself,
 * and the machine sees their entries as ticks. Single-threaded.
 */
final class RecordingMachine implements InvocationHandler {
    private final int member;
    private final StateMachine machine;
    private final AppliedHistory history;
    private final TimerGate timers;
    private FillerTable filler;
    private long lastIndex = -1;
    private boolean isClosed;

    RecordingMachine(final int member, final StateMachine machine, final AppliedHistory history, final TimerGate timers) {
        this.timers = timers;
        this.member = member;
        this.machine = machine;
        this.history = history;
    }

    /** Returns the machine to give to the engine. */
    StateMachine newProxy() {
        final Class<?> type = machine instanceof TimedStateMachine ? TimedStateMachine.class : StateMachine.class;
        return (StateMachine)Proxy.newProxyInstance(StateMachine.class.getClassLoader(), new Class<?>[] {type}, this);
    }

    StateMachine machine() {
        return machine;
    }

    /** Returns the index of the last entry applied by this instance, or -1 if it has applied none. */
    long lastIndex() {
        return lastIndex;
    }

    boolean isClosed() {
        return isClosed;
    }

    @Override
    public Object invoke(final Object proxy, final Method method, final Object[] arguments) throws Throwable {
        final Object first = arguments == null ? null : arguments[0];
        if (first instanceof StateMachineContext context) {
            filler = new FillerTable(context.tables());
        } else if (first instanceof DirectBuffer command && FillerTable.isCommand(command, (int)arguments[1], (int)arguments[2])) {
            // For every other hook, 0 means that the command is valid and needs nothing.
            return method.getName().startsWith("pages") ? filler.pagesBound(command, (int)arguments[1], (int)arguments[2]) : 0;
        } else if (first instanceof LogEntry entry && FillerTable.isCommand(entry.buffer(), entry.offset(), entry.length())) {
            filler.apply(entry.buffer(), entry.offset(), entry.length());
            ((StateMachine)proxy).tick(entry.wrap(entry.index(), entry.term(), entry.timestampMs(), null, 0, 0).holdsTimers(true));
            return null;
        }
        return switch (method.getName()) {
            case "hasTimers" -> timers.filter(lastIndex, machine.hasTimers());
            case "ticksDue" -> timers.isClosed() ? 0 : forward(method, arguments);
            default -> forward(method, arguments);
        };
    }

    private Object forward(final Method method, final Object[] arguments) throws Throwable {
        isClosed |= "close".equals(method.getName());
        final Object result;
        try {
            result = method.invoke(machine, arguments);
        } catch (final InvocationTargetException ex) {
            throw ex.getCause();
        }
        history.hasOwnFiles |= result instanceof MachineSnapshot snapshot && !snapshot.inTables();
        if (arguments != null && arguments[0] instanceof LogEntry entry) {
            lastIndex = entry.index();
            switch (method.getName()) {
                case "apply" -> history.onApplied(member, entry, (Reply)arguments[1]);
                case "tick" -> history.onTick(member, entry);
                case "upgrade" -> history.onUpgrade(member, entry);
                default -> throw new AssertionError("the simulator cannot record " + method);
            }
            history.events.onApplied(member, entry);
        }
        return result;
    }
}
