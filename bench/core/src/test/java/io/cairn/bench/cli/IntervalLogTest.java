package io.cairn.bench.cli;

import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramLogProcessor;
import org.HdrHistogram.HistogramLogReader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Reads the output of {@code --hlog} with HdrHistogram's own tools. */
@Tag("full")
final class IntervalLogTest {
    private static final String TAG = "put-open-1-000-s";

    @TempDir
    Path directory;

    @Test
    void shouldLogEverySecondSoThatAWindowCanBeCut() throws IOException {
        final Path log = directory.resolve("out.hlog");
        final StringWriter out = new StringWriter();
        final String line = "latency --profile small --durability os --keys 100 --rate 1000 --rows put-open --duration 2s --warm-up 10ms --runs 1 "
            + "--no-timeline --hlog " + log;

        assertEquals(0, CommandLines.create().setOut(new PrintWriter(out)).setErr(new PrintWriter(out)).execute(line.split(" ")), out::toString);

        final Map<Long, Long> countBySecond = new TreeMap<>();
        try (HistogramLogReader reader = new HistogramLogReader(log.toFile())) {
            for (Histogram next = (Histogram) reader.nextIntervalHistogram(); next != null; next = (Histogram) reader.nextIntervalHistogram()) {
                assertEquals(1_000, next.getEndTimeStamp() - next.getStartTimeStamp());
                if (TAG.equals(next.getTag())) {
                    assertNull(countBySecond.put(next.getStartTimeStamp() / 1_000 - (long) reader.getStartTimeSec(), next.getTotalCount()));
                }
            }
        }
        assertEquals(2_000, countBySecond.values().stream().mapToLong(Long::longValue).sum(), "every recorded put, and none of the warm-up");
        assertTrue(countBySecond.size() > 1, countBySecond::toString);

        final long second = List.copyOf(countBySecond.keySet()).get(1);
        final Path window = directory.resolve("window");
        new HistogramLogProcessor(new String[] {"-i", log.toString(), "-o", window.toString(), "-tag", TAG, "-start", second + "", "-end",
            second + ".5"}).run();
        final String percentiles = Files.readString(directory.resolve("window.hgrm"));
        assertTrue(percentiles.matches("(?s).*Total count += +" + countBySecond.get(second) + "].*"), percentiles);
    }
}
