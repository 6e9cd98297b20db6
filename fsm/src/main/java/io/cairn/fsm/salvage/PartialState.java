package io.cairn.fsm.salvage;

/** What the engine needs of the key-value machine over a snapshot with lost pages, beyond its commands and queries. For the applying thread. */
public interface PartialState {
    /**
     * Call this before a command of a session. If it returns true, the sessions are lost, so the command may be a retry. Pass it to the machine
     * without a check, and the keys that it would change count as lost.
     */
    boolean doubtsSessionCommand();

    /** Reads all rows, and returns what is unknown after the last applied entry. */
    Losses losses();
}
