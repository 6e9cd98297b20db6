package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.fsm.StateMachine;

/** Prevents a state machine from running on a state or log entry whose version its code does not implement. */
public final class MachineVersions {
    private MachineVersions() {
    }

    /**
     * Checks that a state machine implements at least the given version.
     *
     * @param where the beginning of the error message, up to the word "version".
     * @throws TooOldException if the state machine's code is older than that version.
     */
    public static void check(final StateMachine machine, final int version, final String where) {
        if (machine.version() < 0) {
            throw new EngineException(machine.getClass().getName() + ".version() is " + machine.version() + ": versions start at 0");
        }
        if (machine.version() < version) {
            throw new TooOldException(where + " version " + version + ", and " + machine.getClass().getName() + " implements only version " +
                machine.version() + ": run the newer code; the data is intact");
        }
    }

    /**
     * Thrown if the state machine's code is older than its data. Unlike other exceptions while an entry is applied, it does not indicate a bug in the
     * state machine.
     */
    public static final class TooOldException extends EngineException {
        private static final long serialVersionUID = 1L;

        public TooOldException(final String message) {
            super(message);
        }
    }
}
