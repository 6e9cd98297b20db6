package com.example.graph;

import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.keycolumnvalue.KeyColumnValueStoreManager;
import org.janusgraph.diskstorage.log.KCVSLogTest;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

final class LogTest extends KCVSLogTest {
    @TempDir
    private Path directory;

    @Override
    public KeyColumnValueStoreManager openStorageManager() throws BackendException {
        return Backends.columns(directory, Map.of());
    }
}
