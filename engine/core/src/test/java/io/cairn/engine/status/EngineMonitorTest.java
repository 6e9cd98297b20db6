package io.cairn.engine.status;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The engine's monitor waits for events without a timer, leaves no thread after the close, and publishes the cluster id. */
final class EngineMonitorTest {
    @TempDir
    private Path dir;

    @Test
    void shouldWaitForEventsWithoutATimerAndLeaveNoThreadAfterClose() {
        final Set<Thread> before = Thread.getAllStackTraces().keySet();
        final List<Thread> threads;
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small"))) {
            assertTrue(engine.isServing());
            threads = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && thread.getName().matches("cairn-(monitor|events|disk-usage)")).toList();
            assertEquals(3, threads.size());
            final Thread events = threads.stream().filter(thread -> thread.getName().endsWith("events")).findFirst().orElseThrow();
            Members.await(() -> events.getState() == Thread.State.WAITING);
        }
        Members.await(() -> threads.stream().noneMatch(Thread::isAlive));
    }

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
