package io.cairn.engine.sim;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.TimedStateMachine;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/**
 * Wraps a user's state machine in a simulated member, and records every applied entry and reply in the shared {@link AppliedHistory}. As a proxy, it
 * forwards every method, including any that the interface gains with a default. Single-threaded.
 */
final class RecordingMachine implements InvocationHandler {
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
        isClosed |= "close".equals(method.getName());
        final Object result;
        try {
            result = method.invoke(machine, arguments);
        } catch (final InvocationTargetException ex) {
            throw ex.getCause();
        }
        if (arguments != null && arguments[0] instanceof LogEntry entry) {
            lastIndex = entry.index();
            switch (method.getName()) {
                case "apply" -> history.onApplied(member, entry, (Reply)arguments[1]);
                case "tick" -> history.onTick(member, entry);
                case "upgrade" -> history.onUpgrade(member, entry);
                default -> throw new AssertionError("the simulator cannot record " + method);
            }
        }
        return result;
    }
}
