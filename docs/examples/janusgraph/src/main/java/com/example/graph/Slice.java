package com.example.graph;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import org.janusgraph.diskstorage.StaticBuffer;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KeySelector;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KeyValueEntry;
import org.janusgraph.diskstorage.util.RecordIterator;
import org.janusgraph.diskstorage.util.StaticArrayBuffer;

import java.util.NoSuchElementException;

/** The rows of a transaction's iterator that pass a query's filter, up to its limit. One thread uses it, while others may use the transaction. */
final class Slice implements RecordIterator<KeyValueEntry> {
    private final Object transactionMonitor;
    private final RowIterator rows;
    private final KeySelector selector;
    private KeyValueEntry next;

    Slice(final Object transactionMonitor, final RowIterator rows, final KeySelector selector) {
        this.transactionMonitor = transactionMonitor;
        this.rows = rows;
        this.selector = selector;
    }

    @Override
    public boolean hasNext() {
        synchronized (transactionMonitor) {
            while (next == null && !selector.reachedLimit() && rows.hasNext()) {
                final Row row = rows.next();
                final StaticBuffer key = StaticArrayBuffer.of(row.key());
                if (selector.include(key)) {
                    next = new KeyValueEntry(key, StaticArrayBuffer.of(row.value()));
                }
            }
            return next != null;
        }
    }

    @Override
    public KeyValueEntry next() {
        if (next == null && !hasNext()) {
            throw new NoSuchElementException();
        }
        final KeyValueEntry entry = next;
        next = null;
        return entry;
    }

    @Override
    public void close() {
        synchronized (transactionMonitor) {
            rows.close();
        }
    }
}
