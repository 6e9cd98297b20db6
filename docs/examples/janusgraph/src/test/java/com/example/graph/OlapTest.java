package com.example.graph;

import org.janusgraph.diskstorage.configuration.WriteConfiguration;
import org.janusgraph.olap.OLAPTest;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

final class OlapTest extends OLAPTest {
    @TempDir
    private Path directory;

    @Override
    public WriteConfiguration getConfiguration() {
        return Backends.settings(directory).getConfiguration();
    }
}
