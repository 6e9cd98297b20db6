package io.cairn.engine.node.backup;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Plays an operator's months against a model. Every listed restore point must give exactly the model's rows, a backup that reports health must
 * restore, and nothing that is done to a copy may change its source. {@code -Dcairn.backup.seeds=1..500} chooses the seeds.
 *
 * <p>Real engines run on simulated disks and a virtual clock. A seed mixes backups, followers, retention, checkpoints, restores, rollbacks,
 * failovers, deleted files, failing deletions, wrong clocks, full volumes and kills. Restore points are chosen by name, index or time. Retention must
 * delete nothing early, and leave nothing that it could delete.
 */
@Tag("full")
final class BackupModelTest {
    private static final Map<String, Long> COUNTS = new TreeMap<>();

    static LongStream seeds() {
        final String[] range = System.getProperty("cairn.backup.seeds", "1..4").split("\\.\\.");
        return LongStream.rangeClosed(Long.parseLong(range[0]), Long.parseLong(range[range.length - 1]));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldKeepEveryPromiseThroughTwoMonths(final long seed) {
        final long restores = COUNTS.getOrDefault("successful restores", 0L);
        try (OperatorMonths months = new OperatorMonths(seed, COUNTS)) {
            try {
                months.run();
            } catch (final RuntimeException | AssertionError failure) {
                final List<String> last = months.trace.subList(Math.max(1, months.trace.size() - 12), months.trace.size());
                throw new AssertionError("seed " + seed + ", " + months.trace.get(0) + ", after " + last, failure);
            }
        }
        assertTrue(COUNTS.get("successful restores") > restores);
    }

    @AfterAll
    static void printCounts() {
        COUNTS.forEach((event, count) -> System.out.println(count + " " + event));
    }
}
