package io.cairn.engine.large;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Mixes values and commits from 0 bytes to the limit, and compares every reader with a model. {@code -Dcairn.large.seeds=1..500} chooses the seeds.
 *
 * <p>Most seeds run on a simulated disk, with kills and power cuts at any disk operation, and a full disk. That disk is in memory, so their limit is
 * lower, or their values end at 9 MiB. Every tenth seed has real files and the default limit, and reaches it.
 */
@Tag("full")
@Timeout(300)
final class LongValueModelTest {
    private static final Map<String, Long> COUNTS = new TreeMap<>();

    @TempDir
    private Path dir;

    static LongStream seeds() {
        final String[] range = System.getProperty("cairn.large.seeds", "7..12").split("\\.\\.");
        return LongStream.rangeClosed(Long.parseLong(range[0]), Long.parseLong(range[range.length - 1]));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldGiveEveryReaderWhatTheWriterTook(final long seed) {
        try (ModelledNode node = new ModelledNode(seed, dir)) {
            final LongValueRun run = new LongValueRun(node, COUNTS);
            try {
                run.play();
            } catch (final RuntimeException | AssertionError failure) {
                final List<String> last = run.trace.subList(Math.max(0, run.trace.size() - 12), run.trace.size());
                throw new AssertionError("seed " + seed + ", " + node + ", after " + last, failure);
            }
        }
    }

    @AfterAll
    static void printCounts() {
        COUNTS.forEach((event, count) -> System.out.println(count + " " + event));
    }
}
