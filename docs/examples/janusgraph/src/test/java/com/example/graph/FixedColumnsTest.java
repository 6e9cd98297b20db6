package com.example.graph;

import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.KeyColumnValueStoreTest;
import org.janusgraph.diskstorage.keycolumnvalue.KeyColumnValueStoreManager;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ExecutionException;

final class FixedColumnsTest extends KeyColumnValueStoreTest {
    @TempDir
    private Path directory;

    @Override
    public KeyColumnValueStoreManager openStorageManager() throws BackendException {
        return Backends.columns(directory, Map.of(storeName, Long.BYTES));
    }

    @Override
    @Test
    @Disabled("its threads use a transaction that another has ended; fails on BerkeleyJE too")
    public void testConcurrentGetSliceAndMutate() throws BackendException, ExecutionException, InterruptedException {
        super.testConcurrentGetSliceAndMutate();
    }

    @Override
    @Test
    @Disabled("its threads use a transaction that another has ended; fails on BerkeleyJE too")
    public void testConcurrentGetSlice() throws BackendException, ExecutionException, InterruptedException {
        super.testConcurrentGetSlice();
    }
}
