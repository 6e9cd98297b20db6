package com.example.graph;

import org.janusgraph.diskstorage.configuration.WriteConfiguration;
import org.janusgraph.graphdb.JanusGraphTest;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

final class GraphTest extends JanusGraphTest {
    @TempDir
    private Path directory;

    @Override
    public WriteConfiguration getConfiguration() {
        return Backends.settings(directory).getConfiguration();
    }

    @Override
    @Test
    @Disabled("expects the message of JanusGraph's own locker; fails on BerkeleyJE too")
    public void testConcurrentConsistencyEnforcement() throws Exception {
        super.testConcurrentConsistencyEnforcement();
    }

    @Override
    @Test
    @Disabled("tagged as brittle by JanusGraph; fails on BerkeleyJE too")
    public void testIndexUpdateSyncWithMultipleInstances() throws InterruptedException {
        super.testIndexUpdateSyncWithMultipleInstances();
    }

    @Override
    @Test
    @Disabled("tagged as brittle by JanusGraph; fails on BerkeleyJE too")
    public void testIndexShouldRegisterWhenWeRemoveAnInstance() throws InterruptedException {
        super.testIndexShouldRegisterWhenWeRemoveAnInstance();
    }
}
