package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.transaction.port.Store;
import io.cairn.fsm.ApplyStatus;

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
            final WriteBatch batch = attempt.toBatch();
            if (batch != null && !write(batch)) {
                throw ConsistentReads.conflict();
            }
        } finally {
            close();
        }
    }

    private boolean write(final WriteBatch batch) {
        try {
            final BatchResult result = attempt.hasInconsistentReads() ? null : CheckedCommit.write(store::write, attempt, batch, attempt::toBatch);
            return result != null && attempt.onWritten(result);
        } catch (final KeyValueException ex) {
            // Older releases reject the condition types that they do not support as malformed.
            throw ex.status() == ApplyStatus.MALFORMED ? new KeyValueException(ReplyStatus.UNSUPPORTED) : ex;
        }
    }

    @Override
    public void close() {
        attempt.discard();
    }
}
