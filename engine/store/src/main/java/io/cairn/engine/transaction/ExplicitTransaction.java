package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.transaction.port.Store;

/** A single {@link OptimisticTransaction} whose end the application chooses. It never enters the {@link KeyQueues}, so nobody waits for it. */
final class ExplicitTransaction implements OpenTransaction, TransactionView {
    private final Store store;
    private final OptimisticTransaction attempt;
    private final TransactionTable defaultTable;

    ExplicitTransaction(final TransactionGroup shared, final Store store) {
        store.requireOpen();
        this.store = store;
        attempt = new OptimisticTransaction(shared, store);
        defaultTable = attempt.defaultTable();
    }

    @Override
    public TransactionTable checked() {
        return defaultTable;
    }

    @Override
    public void commit() {
        try {
            attempt.prepareCommit();
            if (attempt.needsCommit() && !write()) {
                throw ConsistentReads.conflict();
            }
        } finally {
            close();
        }
    }

    private boolean write() {
        final BatchResult result = attempt.hasInconsistentReads() ? null : CheckedCommit.write(store::write, attempt, true);
        return result != null && attempt.onWritten(result);
    }

    @Override
    public void close() {
        attempt.discard();
    }
}
