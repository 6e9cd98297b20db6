package com.example.graph;

import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.KeyValueStoreTest;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.OrderedKeyValueStoreManager;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

final class KeyValueTest extends KeyValueStoreTest {
    @TempDir
    private Path directory;

    @Override
    public OrderedKeyValueStoreManager openStorageManager() throws BackendException {
        return Backends.rows(directory);
    }
}
