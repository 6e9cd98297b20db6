package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.transaction.TransactionGroup;
import io.cairn.engine.transaction.port.Scheduler;
import io.cairn.engine.transaction.port.Table;

/** Gives the tests of transactions what a store hides from other packages. */
public final class StoreGroups {
    public static final Scheduler SCHEDULER = new ThreadScheduler();

    private StoreGroups() {
    }

    public static TransactionGroup transactions(final KeyValueStore store) {
        return ((EmbeddedTable)store).group().transactions();
    }

    public static void transactWith(final KeyValueStore store, final TransactionGroup transactions) {
        ((EmbeddedTable)store).group().transactWith(transactions);
    }

    public static Table table(final KeyValueTable table) {
        return ((EmbeddedTable)table).adapter;
    }
}
