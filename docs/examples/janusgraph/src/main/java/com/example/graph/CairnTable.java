package com.example.graph;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TimeToLive;
import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.StaticBuffer;
import org.janusgraph.diskstorage.keycolumnvalue.StoreTransaction;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KVQuery;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KeyValueEntry;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.OrderedKeyValueStore;
import org.janusgraph.diskstorage.util.RecordIterator;
import org.janusgraph.diskstorage.util.StaticArrayBuffer;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One of JanusGraph's stores, such as that of the edges, as a table. Thread-safe. */
final class CairnTable implements OrderedKeyValueStore {
    /** JanusGraph expects a cell to be gone as soon as its seconds have passed. Cairn hides a key only once it has logged that they have. */
    private static final Duration EXPIRY_LEAD = Duration.ofMillis(250);

    private final KeyValueTable table;

    CairnTable(final KeyValueTable table) {
        this.table = table;
    }

    static byte[] bytes(final StaticBuffer buffer) {
        return buffer.as(StaticBuffer.ARRAY_FACTORY);
    }

    @Override
    public StaticBuffer get(final StaticBuffer key, final StoreTransaction tx) throws BackendException {
        final byte[] value = ((CairnTransaction)tx).read(table, rows -> rows.get(bytes(key)));
        return value == null ? null : StaticArrayBuffer.of(value);
    }

    @Override
    public boolean containsKey(final StaticBuffer key, final StoreTransaction tx) throws BackendException {
        return get(key, tx) != null;
    }

    @Override
    public RecordIterator<KeyValueEntry> getSlice(final KVQuery query, final StoreTransaction tx) throws BackendException {
        final KeyRange range = KeyRange.between(bytes(query.getStart()), bytes(query.getEnd()));
        return ((CairnTransaction)tx).read(table, rows -> new Slice(tx, rows.iterate(range), query.getKeySelector()));
    }

    @Override
    public Map<KVQuery, RecordIterator<KeyValueEntry>> getSlices(final List<KVQuery> queries, final StoreTransaction tx) throws BackendException {
        final Map<KVQuery, RecordIterator<KeyValueEntry>> slices = new HashMap<>();
        for (final KVQuery query : queries) {
            slices.put(query, getSlice(query, tx));
        }
        return slices;
    }

    @Override
    public void insert(final StaticBuffer key, final StaticBuffer value, final StoreTransaction tx, final Integer ttlSeconds)
        throws BackendException {
        final Duration timeToLive = ttlSeconds == null || ttlSeconds == 0 ? TimeToLive.NONE : Duration.ofSeconds(ttlSeconds).minus(EXPIRY_LEAD);
        ((CairnTransaction)tx).write(table, rows -> rows.put(bytes(key), bytes(value), timeToLive));
    }

    @Override
    public void delete(final StaticBuffer key, final StoreTransaction tx) throws BackendException {
        ((CairnTransaction)tx).write(table, rows -> rows.delete(bytes(key)));
    }

    @Override
    public void acquireLock(final StaticBuffer key, final StaticBuffer expected, final StoreTransaction tx) throws BackendException {
        ((CairnTransaction)tx).lock(table, key, expected == null ? null : bytes(expected));
    }

    @Override
    public String getName() {
        return table.name();
    }

    @Override
    public void close() {
        // A table holds nothing open.
    }
}
