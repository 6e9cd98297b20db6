package io.cairn.engine.cli;

import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.EngineCounters;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class ForPeopleTest {
    @TempDir
    Path dir;

    @Test
    void shouldSummarizeANodeInWordsBeforeItsCounters() {
        try (EngineCounters counters = EngineCounters.create(dir.resolve("counters.dat"), 16 * 1024, 3, () -> 1_000L)) {
            counters.counter(EngineCounter.NODE_STATE).set(EngineCounter.STATE_RUNNING);
            counters.counter(EngineCounter.ROLE).set(2);
            counters.counter(EngineCounter.TERM).set(7);
            counters.counter(EngineCounter.LEADER_SINCE).set(86_400_500_000_000L);
            counters.flush();
            final List<String> lines = CliRun.success("stat", dir.toString()).out.lines().toList();
            assertEquals("  Ready. Leader in term 7, since 1970-01-02T00:00:00Z.", lines.get(1));
            assertTrue(lines.stream().anyMatch(line -> line.matches("role +2")));

            counters.counter(EngineCounter.ROLE).set(0);
            counters.counter(EngineCounter.LEADER).set(-1);
            counters.flush();
            assertTrue(CliRun.success("stat", dir.toString()).out.contains("Not ready: this member knows no leader. Follower in term 7; no leader"));
        }
    }
}
