package com.example.graph;

import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.MultiWriteKeyColumnValueStoreTest;
import org.janusgraph.diskstorage.keycolumnvalue.KeyColumnValueStoreManager;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

final class MultiWriteTest extends MultiWriteKeyColumnValueStoreTest {
    @TempDir
    private Path directory;

    @Override
    public KeyColumnValueStoreManager openStorageManager() throws BackendException {
        return Backends.columns(directory, Map.of());
    }
}
