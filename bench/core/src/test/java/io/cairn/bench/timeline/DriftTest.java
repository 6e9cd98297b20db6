package io.cairn.bench.timeline;

import io.cairn.bench.report.Figures;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class DriftTest {
    private static final TracedOperation PUT = new TracedOperation("put", true);
    private static final long SECOND_NS = 1L << 30;

    @Test
    void shouldShowALeakAndASlowdownPeriodByPeriod() {
        final LatencyTrace trace = new LatencyTrace();
        final List<Drift.Sample> samples = new ArrayList<>();
        for (int second = 0; second < 600; second++) {
            final long timeNs = (1_000 + second) * SECOND_NS;
            trace.record(PUT, timeNs, timeNs + (second < 500 ? 100_000 : 900_000));
            samples.add(new Drift.Sample(timeNs, 64 << 20, 10 + second, 8 << 20));
        }

        final List<String> lines = Drift.findings("cairn", trace, samples);

        assertEquals(6, lines.size());
        assertTrue(lines.get(0).contains("mean latency " + Figures.nanos(100_000)), lines.get(0));
        assertTrue(lines.get(0).contains("descriptors " + Figures.count(10) + " to " + Figures.count(109)), lines.get(0));
        assertTrue(lines.get(5).contains("mean latency " + Figures.nanos(900_000)), lines.get(5));
        assertTrue(lines.get(5).contains("descriptors " + Figures.count(510) + " to " + Figures.count(609)), lines.get(5));
        assertTrue(Drift.findings("cairn", trace, List.of()).get(0).endsWith("disk unknown"));
    }

    @Test
    void shouldSampleThisProcessAndTheDirectory(@TempDir final Path directory) throws IOException {
        Files.write(directory.resolve("file"), new byte[1_000]);

        final Drift.Sample sample = Drift.sample(directory).orElseThrow();

        assertEquals(1_000, sample.diskBytes());
        assertTrue(sample.descriptors() > 2 && sample.memoryBytes() > 1 << 20, sample.toString());
    }
}
