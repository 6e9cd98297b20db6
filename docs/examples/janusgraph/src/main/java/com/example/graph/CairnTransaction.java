package com.example.graph;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.Transaction;
import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.BaseTransactionConfig;
import org.janusgraph.diskstorage.StaticBuffer;
import org.janusgraph.diskstorage.common.AbstractStoreTransaction;
import org.janusgraph.diskstorage.locking.PermanentLockingException;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** One transaction of Cairn. That is not thread-safe, and JanusGraph's threads may share it, so every use holds this object's monitor. */
final class CairnTransaction extends AbstractStoreTransaction {
    private final KeyValueStore store;
    private final Set<LockedRow> locked = new HashSet<>();
    /** Null until its first use, and again after a rollback, after which JanusGraph's suites go on reading. */
    private OpenTransaction transaction;
    /** Null unless a lock has found an unexpected value. JanusGraph expects to hear of that when it writes. */
    private PermanentLockingException mismatch;
    private boolean isCommitted;

    private record LockedRow(int tableId, StaticBuffer key) {
    }

    CairnTransaction(final BaseTransactionConfig config, final KeyValueStore store) {
        super(config);
        this.store = store;
    }

    private OpenTransaction transaction() {
        if (transaction == null) {
            transaction = store.begin();
        }
        return transaction;
    }

    /** JanusGraph locks the rows that must not change, so its reads need not be conditions. */
    synchronized <T> T read(final KeyValueTable table, final Function<Transaction, T> read) throws BackendException {
        return Failures.call(() -> read.apply(transaction().table(table).unchecked()));
    }

    synchronized void write(final KeyValueTable table, final Consumer<Transaction> write) throws BackendException {
        requireLocks();
        Failures.run(() -> write.accept(transaction().table(table)));
    }

    /**
     * A lock is an ordinary read, so Cairn refuses the commit if the row changes. To replace a row, JanusGraph locks it with the old value and then
     * as absent, and means only the first.
     */
    synchronized void lock(final KeyValueTable table, final StaticBuffer key, final byte[] expected) throws BackendException {
        final LockedRow row = new LockedRow(table.id(), key);
        if (!locked.contains(row) && !Arrays.equals(expected, Failures.call(() -> transaction().table(table).get(CairnTable.bytes(key))))) {
            mismatch = new PermanentLockingException(Failures.MISMATCH + key + " in " + table.name());
        }
        locked.add(row);
    }

    private void requireLocks() throws PermanentLockingException {
        if (mismatch != null) {
            throw mismatch;
        }
    }

    @Override
    public synchronized void commit() throws BackendException {
        if (transaction != null && !isCommitted) {
            requireLocks();
            Failures.run(transaction::commit);
            isCommitted = true;
        }
    }

    @Override
    public synchronized void rollback() {
        if (transaction != null && !isCommitted) {
            transaction.close();
            transaction = null;
            locked.clear();
            mismatch = null;
        }
    }
}
