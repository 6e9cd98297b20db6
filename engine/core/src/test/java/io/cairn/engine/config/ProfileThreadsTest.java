package io.cairn.engine.config;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.node.events.CollectedEvents;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A running engine has the threads that its configuration resolved for the given cores, whatever this machine has. */
@Timeout(120)
final class ProfileThreadsTest {
    @TempDir
    private Path dir;

    @BeforeEach
    @AfterEach
    void clear() {
        CollectedEvents.clear();
    }

    private EngineContext context(final String profile, final int cores) {
        return EngineInternals.limits(new EngineContext().dataDirectory(dir).profile(profile), ProcessLimits.none(cores))
            .set("wal.segment.size", "4m").set("state.extent.size", "1m");
    }

    private static List<String> warnings(final EngineContext context, final ThreadingMode expected) {
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            assertEquals(expected, engine.threadingMode());
            store.put(new byte[] {1}, new byte[] {2});
            assertArrayEquals(new byte[] {2}, store.get(new byte[] {1}));
        }
        return CollectedEvents.lines("").stream().filter(line -> line.contains("spinning")).toList();
    }

    @ParameterizedTest
    @CsvSource({"low-latency,2,CALLERS", "low-latency,8,DEDICATED", "balanced,4,CALLERS"})
    void shouldRunTheResolvedThreadsWithoutAWarning(final String profile, final int cores, final ThreadingMode expected) {
        assertEquals(List.of(), warnings(context(profile, cores), expected));
    }

    @Test
    void shouldLogAWarningWhenTheUsersSpinningThreadTakesTheOnlyCore() {
        assertEquals(List.of("WARN warning 1 spinning thread (idle.sequencer=yield) and the application share 1 core, so commands can wait for " +
            "milliseconds: use backoff instead, or give the process 2 cores"),
            warnings(context("small", 1).set("threading.mode", "shared").set("idle.sequencer", "yield"), ThreadingMode.SHARED));
    }
}
