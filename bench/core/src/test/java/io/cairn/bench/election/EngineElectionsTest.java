package io.cairn.bench.election;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Real engines with delayed messages: leaders die, others lead, and a client writes on. */
@Tag("full")
final class EngineElectionsTest {
    private static final int TRIALS = 2;
    private static final long LIMIT_NS = TimeUnit.SECONDS.toNanos(30);

    @TempDir
    Path directory;

    @Test
    void shouldElectAnotherLeaderEachTimeAndTakeWritesAgain() {
        final TimeoutRange range = TimeoutRange.FROM_150_TO_300;
        final List<Integer> told = new ArrayList<>();
        final Delays delays = Delays.onDisk(TimeUnit.MILLISECONDS.toNanos(15));
        try (EngineElections elections = new EngineElections(directory, range, true, delays, LIMIT_NS, 1)) {
            final ElectionSeries series = elections.run(TRIALS, told::add);
            assertEquals(List.of(0, 1), told);
            assertEquals(TRIALS, series.leaderless().count());
            assertEquals(0, series.leaderless().timedOutCount() + series.writeOutage().timedOutCount(), series.toJson()::toString);
            assertTrue(series.leaderless().percentileNs(0) > range.minNs() - range.heartbeatNs(), "nobody stands before its timer is over");
            assertTrue(series.writeOutage().percentileNs(0) > range.minNs() - range.heartbeatNs(), "nobody takes writes before");
        }
    }
}
