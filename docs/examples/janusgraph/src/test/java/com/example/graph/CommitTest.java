package com.example.graph;

import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.StaticBuffer;
import org.janusgraph.diskstorage.keycolumnvalue.StoreTransaction;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KVQuery;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KeyValueEntry;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.OrderedKeyValueStore;
import org.janusgraph.diskstorage.locking.PermanentLockingException;
import org.janusgraph.diskstorage.util.RecordIterator;
import org.janusgraph.diskstorage.util.StandardBaseTransactionConfig;
import org.janusgraph.diskstorage.util.time.TimestampProviders;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

import static org.janusgraph.diskstorage.util.BufferUtil.getIntBuffer;
import static org.janusgraph.diskstorage.util.BufferUtil.zeroBuffer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** What JanusGraph's suites leave out: a large commit is atomic, and a row may change between its lock and the commit. */
final class CommitTest {
    private static final int ROWS = 20_000;
    private static final StaticBuffer VALUE = zeroBuffer(200);

    private CairnStoreManager manager;
    private OrderedKeyValueStore table;

    @BeforeEach
    void open(@TempDir final Path directory) throws BackendException {
        manager = new CairnStoreManager(Backends.settings(directory));
        table = manager.openDatabase("rows");
    }

    @AfterEach
    void close() throws BackendException {
        manager.close();
    }

    @Test
    void shouldCommitOnlyTheFirstWhenTwoHaveLockedOneRow() throws BackendException, IOException {
        final StoreTransaction first = lockAndInsert(0);
        final StoreTransaction second = lockAndInsert(ROWS);
        assertEquals(ROWS, count(second));
        assertEquals(0, count(begin()));

        first.commit();

        assertThrows(PermanentLockingException.class, second::commit);
        assertEquals(ROWS, count(begin()));
    }

    private StoreTransaction lockAndInsert(final int firstKey) throws BackendException {
        final StoreTransaction tx = begin();
        table.acquireLock(getIntBuffer(0), null, tx);
        for (int key = firstKey; key < firstKey + ROWS; key++) {
            table.insert(getIntBuffer(key), VALUE, tx, null);
        }
        return tx;
    }

    private StoreTransaction begin() {
        return manager.beginTransaction(StandardBaseTransactionConfig.of(TimestampProviders.MILLI));
    }

    private int count(final StoreTransaction tx) throws BackendException, IOException {
        int count = 0;
        try (RecordIterator<KeyValueEntry> rows = table.getSlice(new KVQuery(getIntBuffer(0), getIntBuffer(Integer.MAX_VALUE)), tx)) {
            for (; rows.hasNext(); count++) {
                assertEquals(VALUE, rows.next().getValue());
            }
        }
        return count;
    }
}
