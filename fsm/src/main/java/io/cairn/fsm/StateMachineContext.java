package io.cairn.fsm;

import io.cairn.fsm.page.Tables;

/**
 * Gives a state machine its tables, which the engine snapshots, and this node's limits. The thread that launches the engine sets the values and calls
 * {@link #conclude()} once. The context is read-only afterwards.
 */
public final class StateMachineContext {
    private Tables tables;
    private int valueBytesMax = Limits.VALUE_BYTES_DEFAULT;
    private int machineVersion;
    private boolean isConcluded;

    /** Sets the tables, which may be empty or restored from a snapshot. The engine keeps ownership of them. */
    public StateMachineContext tables(final Tables tables) {
        this.tables = tables;
        return this;
    }

    /** Returns the tables in which the machine stores its state. */
    public Tables tables() {
        return tables;
    }

    /**
     * Sets the maximum length of a value that this node admits to the log. Values that are already in the log are applied regardless of this limit.
     *
     * @param valueBytesMax the limit in bytes, from 1 to {@link Limits#VALUE_BYTES_CAP}.
     */
    public StateMachineContext valueBytesMax(final int valueBytesMax) {
        this.valueBytesMax = valueBytesMax;
        return this;
    }

    /** Returns the maximum length in bytes of a value that this node admits to the log. */
    public int valueBytesMax() {
        return valueBytesMax;
    }

    /** Sets the {@linkplain StateMachine#version() machine version} of the state that is being opened. */
    public StateMachineContext machineVersion(final int machineVersion) {
        this.machineVersion = machineVersion;
        return this;
    }

    /**
     * Returns the machine version of the restored state, or 0 for an empty state. Later version changes arrive through {@link StateMachine#upgrade}.
     */
    public int machineVersion() {
        return machineVersion;
    }

    /**
     * Validates the settings.
     *
     * @throws IllegalStateException if a setting is missing or out of range, or if the context has already been concluded.
     */
    public StateMachineContext conclude() {
        if (isConcluded) {
            throw new IllegalStateException("a context is concluded once: use a new one for every machine");
        }
        if (tables == null) {
            throw new IllegalStateException("tables: not set");
        }
        if (valueBytesMax < 1 || valueBytesMax > Limits.VALUE_BYTES_CAP) {
            throw new IllegalStateException("valueBytesMax: " + valueBytesMax + " is not in 1 to " + Limits.VALUE_BYTES_CAP);
        }
        isConcluded = true;
        return this;
    }
}
