package io.cairn.fsm.page;

/** Receives the tables of a state, in id order. */
@FunctionalInterface
public interface TableConsumer {
    /**
     * Receives one table.
     *
     * @param tableId the table's id, which is at least 1.
     * @param size the number of entries in the table.
     */
    void onTable(int tableId, String name, long size);
}
