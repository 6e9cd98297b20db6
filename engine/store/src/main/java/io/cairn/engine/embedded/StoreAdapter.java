package io.cairn.engine.embedded;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.call.BatchCall;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.pinned.ReadOnlyTable;
import io.cairn.engine.embedded.pinned.SharedVersion;
import io.cairn.engine.transaction.port.Pin;
import io.cairn.engine.transaction.port.Store;
import io.cairn.engine.transaction.port.Table;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** A store as transactions use it. */
record StoreAdapter(EmbeddedKeyValueStore store, StoreCalls calls) implements Store {
    @Override
    public Table defaultTable() {
        return store.adapter;
    }

    @Override
    public Table unwrap(final KeyValueTable table) {
        // A store or an application's wrapper passes its underlying table to call().
        final KeyValueTable inner = table instanceof EmbeddedTable ? table : table.call(CompletableFuture::completedFuture);
        if (inner instanceof ReadOnlyTable readOnly && readOnly.versions instanceof SharedVersion) {
            throw foreignTable(table, "a pinned version");
        }
        if (!(inner instanceof EmbeddedTable embedded)) {
            return null;
        }
        if (!sharesStateWith(embedded.reads)) {
            throw foreignTable(table, "another engine or cluster");
        }
        return embedded.adapter;
    }

    private static IllegalArgumentException foreignTable(final KeyValueTable table, final String owner) {
        return new IllegalArgumentException(
            "table '" + table.name() + "' belongs to " + owner + "; open it through the store that runs the transaction");
    }

    @Override
    public Table findTable(final String name) {
        final EmbeddedTable table = store.findTable(name);
        return table == null ? null : table.adapter;
    }

    @Override
    public boolean sharesStateWith(final Store other) {
        return other instanceof StoreAdapter adapter && sharesStateWith(adapter.store.reads);
    }

    /** Returns true if the table belongs to the same engine or cluster. */
    private boolean sharesStateWith(final TableReads table) {
        return store.group() == table.group || knownHistoryId(store.reads) != 0 && knownHistoryId(store.reads) == knownHistoryId(table);
    }

    private static long knownHistoryId(final TableReads table) {
        if (table.group.historyId() == 0) {
            table.readIndexes.await(false);
        }
        return table.group.historyId();
    }

    @Override
    public Pin tryPin() {
        return PinAdapter.of(store.reads.versions.tryPin(PinPurpose.TRANSACTION));
    }

    @Override
    public Pin tryPinForOpenTransaction(final boolean mayWait) {
        return PinAdapter.of(store.reads.versions.tryPin(mayWait ? PinPurpose.OPEN_TRANSACTION : PinPurpose.OPEN_TRANSACTION_IF_ROOM));
    }

    @Override
    public Runnable closeWithStore(final AutoCloseable resource) {
        return store.group().pinnedStores.add(resource, calls::isClosed);
    }

    @Override
    public BatchResult write(final WriteBatch batch, final Runnable onQueued) {
        final BatchCall call = new BatchCall(batch, calls.channel(), onQueued);
        return calls.await(calls.command(true, call, call));
    }

    /** It does not wait for the store's asynchronous writes. */
    @Override
    public BatchResult check(final WriteBatch conditions) {
        final int length = conditions.lengthBytes();
        return calls.await(calls.query(true, false, out -> out.requests().query(conditions.buffer(), 0, length), BatchCall::result));
    }

    @Override
    public boolean isBesideLongEntry() {
        return store.reads.readIndexes.isBesideLongEntry();
    }

    @Override
    public LongConsumer outageCheck() {
        return calls.outageCheck();
    }

    @Override
    public void requireOpen() {
        if (calls.isClosed()) {
            throw new KeyValueException(ReplyStatus.CLOSED);
        }
    }
}
