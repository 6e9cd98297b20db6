package io.cairn.engine.status;

import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The engine's monitor publishes the cluster id. */
final class EngineMonitorTest {
    @TempDir
    private Path dir;

    @Test
    @Tag("full")
    void shouldPublishTheIdOfItsCluster() {
        try (Members members = new Members()) {
            members.cluster(cluster -> cluster.bootstrap(true)).launch(dir, false, 1);
            Members.await(() -> members.counter(0, EngineCounter.CLUSTER_INFO) != 0);
            assertEquals(members.engine(0).historyId(), members.counter(0, EngineCounter.CLUSTER_INFO));
        }
    }
}
