package io.cairn.engine;

import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.rpc.client.KnownTables;
import io.cairn.fsm.ApplyStatus;

/**
 * Applies the rules of {@link KnownTables} to the table ids by which a remote change stream is filtered.
 *
 * @param subscribedId the id by which the member filters.
 */
record WatchedTables(CairnClient client, KnownTables tables, int subscribedId) {
    /**
     * Throws unless the ids of the subscription and the handler still mean their tables. Blocks for a lookup if one is from another history.
     *
     * @param historyId the stream's history, or 0 while it is unknown.
     */
    void check(final ChangeStream.Handler handler, final long historyId) {
        require(subscribedId, historyId);
        if (handler instanceof KeyValueChanges changes) {
            require(changes.tableId(), historyId);
        }
    }

    private void require(final int tableId, final long historyId) {
        final String name = historyId == 0 ? null : tables.unconfirmedName(tableId, historyId);
        if (name == null) {
            return;
        }
        try (KeyValueStore store = client.keyValueStore()) {
            if (store.table(name).id() != tableId) {
                throw new KeyValueException(ApplyStatus.UNKNOWN_TABLE,
                    "table '" + name + "' has another id since its cluster was restored or rebuilt; open it again, and subscribe with that id");
            }
        }
        if (tables.unconfirmedName(tableId, historyId) != null) {
            throw new HistoryChangedException("the change stream", historyId, client.historyId());
        }
    }
}
