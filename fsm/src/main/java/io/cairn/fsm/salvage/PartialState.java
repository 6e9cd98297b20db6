package io.cairn.fsm.salvage;

/** What the engine needs of the key-value machine over a snapshot with lost pages, beyond its commands and queries. For the applying thread. */
public interface PartialState {
    /**
     * Call this before a command of a session. If it returns true, the sessions are lost, so the command may be a retry. Pass it to the machine
     * without a check, and the keys that it would change count as lost.
     */
    boolean doubtsSessionCommand();

    /**
     * Returns false if a page of the sessions is lost. The session table then knows only the sessions of the log, and none of their commands. Any
     * thread may call this.
     */
    boolean hasSessions();

    /** Reads all rows, and returns what is unknown after the last applied entry. */
    Losses losses();
}
