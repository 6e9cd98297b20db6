package com.example.graph;

import org.janusgraph.diskstorage.configuration.WriteConfiguration;
import org.janusgraph.graphdb.JanusGraphConcurrentTest;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

final class ConcurrentTest extends JanusGraphConcurrentTest {
    @TempDir
    private Path directory;

    @Override
    public WriteConfiguration getConfiguration() {
        return Backends.settings(directory).getConfiguration();
    }
}
