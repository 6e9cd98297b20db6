package io.cairn.fsm.salvage;

/** What a state machine's tables can hold, by which a salvage rules out the tables that a subtree cannot belong to. */
public interface TableRules {
    /** The kinds of table, by the form of their rows. */
    enum Kind { USER, SESSIONS, LEASES, EXPIRIES }

    /** Returns how many user tables a store can have. */
    int tablesMax();

    Kind kindOf(String table);

    /** Returns false only if no table of this kind can have the row, in a state whose table ids are below {@code nextTableId}. */
    boolean mayHold(Kind kind, byte[] key, byte[] value, int nextTableId);
}
