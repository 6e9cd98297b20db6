package io.cairn.engine.node.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.fsm.StateMachine;

/** Keeps the code of a state machine away from a state or an entry of a version that it does not implement. */
public final class MachineVersions {
    private MachineVersions() {
    }

    /**
     * @param machine that is to continue.
     * @param version that it needs.
     * @param where   the start of the message, up to the word "version".
     * @throws TooOldException if the machine's code is below that version.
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

    /** The code is older than its data. Unlike other exceptions while an entry is applied, this is no fault of the machine. */
    public static final class TooOldException extends EngineException {
        private static final long serialVersionUID = 1L;

        public TooOldException(final String message) {
            super(message);
        }
    }
}
