package io.cairn.engine.cli.stat;

import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.EngineCounters;
import io.cairn.engine.status.EngineHistogram;
import io.cairn.engine.status.layout.HistogramRegion;
import io.cairn.snapshot.plan.Reason;
import io.cairn.telemetry.LatencyHistogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

class StatReportTest {
    private static final int ERROR_LOG_LENGTH = 16 * 1024;

    @TempDir
    private Path dir;

    private final StatReport report = new StatReport(false);

    /** What a node that was started at that time shows of the commands that it took. */
    private String line(final long startMs, final long commands) {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = EngineCounters.create(file, ERROR_LOG_LENGTH, 3, () -> startMs); CountersView view = CountersView.open(file)) {
            counters.counter(EngineCounter.COMMANDS).setRelease(commands);
            counters.flush();
            final String text = report.text(view, true);
            assertTrue(text.startsWith("node 3  "), text);
            return text.lines().filter(line -> line.startsWith("commands ")).findFirst().orElseThrow();
        }
    }

    @Test
    void shouldExplainTheStorageInWords() {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = EngineCounters.create(file, ERROR_LOG_LENGTH, 3, () -> 1); CountersView view = CountersView.open(file)) {
            assertTrue(report.json(view).contains("\"compressionRatio\": null"));
            Map.of(EngineCounter.SNAPSHOT_LIVE, 300, EngineCounter.SNAPSHOT_LIVE_STORED, 100, EngineCounter.LOG_WRITTEN, 1_000,
                EngineCounter.SNAPSHOT_WRITTEN, 2_500, EngineCounter.SNAPSHOT_COPIED, 500, EngineCounter.DISK_USED, 480,
                EngineCounter.STATE_LIVE, 320, EngineCounter.VOLUME_HEADROOM, 64)
                .forEach((counter, mebibytes) -> counters.counter(counter).setRelease((long)mebibytes << 20));
            Map.of(EngineCounter.SNAPSHOT_DISK, 300, EngineCounter.SNAPSHOT_DEAD, 80, EngineCounter.LOG_DISK, 178,
                EngineCounter.LOG_SEGMENTS_DISK, 114, EngineCounter.DISK_HELD_OPEN, 7)
                .forEach((counter, mebibytes) -> counters.counter(counter).setRelease((long)mebibytes << 20));
            counters.counter(EngineCounter.SNAPSHOT_FALLBACK).setRelease(1);
            counters.counter(EngineCounter.SNAPSHOT_REASON).setRelease(Reason.IDLE.ordinal());
            counters.counter(EngineCounter.WRITE_STALL_REASON).setRelease(Reason.SPACE.ordinal());
            counters.counter(EngineCounter.WRITE_STALL).setRelease(1_500_000_000L);
            counters.counter(EngineCounter.SNAPSHOT_FALLBACK_DROPPED).setRelease(1);
            counters.flush();
            final String text = report.text(view, false).replaceAll(" +", " ");
            assertEquals("""
                last snapshot taken because the node is idle
                write stalls 1.500 s in all, last because the volume is short of space
                compression ratio 3.00: 300.0 MiB of live pages are stored in 100.0 MiB
                write amplification 3.50: 1000.0 MiB of log led to 2.4 GiB of snapshots, of which cleaning copied 500.0 MiB
                space amplification 1.50: 480.0 MiB on disk for 320.0 MiB of live pages
                 live data 100.0 MiB
                 dead pages 80.0 MiB
                 fallback 120.0 MiB
                 log 114.0 MiB
                 spare segments 64.0 MiB
                 other files 2.0 MiB
                 held for readers 7.0 MiB more in deleted files, which du does not show
                headroom 64.0 MiB free beyond what the next snapshot and deletes need
                fallback snapshot given up for lack of space; delete data or free space""", text.substring(text.indexOf("last snapshot")));
            final String json = report.json(view);
            assertTrue(json.contains("\"snapshotReason\": \"idle\", \"writeStallReason\": \"space\", \"writeStallNs\": 1500000000, " +
                "\"compressionRatio\": 3.0, \"writeAmplification\": 3.5, \"spaceAmplification\": 1.5, \"headroomBytes\": 67108864"), json);
        }
    }

    @Test
    void shouldShowPercentilesSinceTheStartAndThenOfEachInterval() {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = EngineCounters.create(file, ERROR_LOG_LENGTH, 3, () -> 1); CountersView view = CountersView.open(file)) {
            final HistogramRegion region = HistogramRegion.of(counters.reader());
            final LatencyHistogram fsyncs = new LatencyHistogram();
            fsyncs.record(110_000, 980);
            fsyncs.record(2_200_000, 19);
            fsyncs.record(11_000_000_000L, 1);
            region.write(EngineHistogram.FSYNC.ordinal(), fsyncs);
            counters.flush();
            final String first = report.text(view, true).replaceAll(" +", " ");
            assertTrue(first.contains("""
                latency since the start count p50 p90 p99 p99.9 max
                 commit 0 - - - - -
                 fsync 1,000 120 us 120 us 2.5 ms 2.5 ms > 10 s
                """), first);
            final String json = report.json(view);
            assertTrue(json.contains("\"fsync\": {\"count\": 1000, \"meanNs\": 1.11496E7, \"p50Ns\": 120000, \"p90Ns\": 120000, " +
                "\"p99Ns\": 2500000, \"p999Ns\": 2500000, \"maxNs\": null}"), json);

            fsyncs.record(1_000_000_000, 2);
            region.write(EngineHistogram.FSYNC.ordinal(), fsyncs);
            counters.flush();
            final String second = report.text(view, true).replaceAll(" +", " ");
            assertTrue(second.contains("latency in this interval") && second.contains(" fsync 2 1 s 1 s 1 s 1 s 1 s\n"), second);
        }
    }

    @Test
    void shouldNameEveryReasonAsItsCounterDoes() {
        for (int value = 1; value < Reason.values().length; value++) {
            assertEquals(EngineCounter.ofTypeId(EngineCounter.SNAPSHOT_REASON.typeId() + value).label(),
                "snapshots-by-" + StorageSummary.reasonName(value));
        }
    }

    @Test
    void shouldNameTheThreadsAsTheSettingDoes() {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = EngineCounters.create(file, ERROR_LOG_LENGTH, 3, () -> 1); CountersView view = CountersView.open(file)) {
            counters.counter(EngineCounter.THREADING).setRelease(ThreadingMode.SINGLE.ordinal());
            counters.flush();
            final String text = report.text(view, false);
            assertTrue(text.lines().anyMatch(line -> line.matches("threading +single")), text);
            final String json = report.json(view);
            assertTrue(json.replace(" ", "").contains("\"threading\":\"single\""), json);
        }
    }

    @Test
    void shouldShowNoRateAgainstAnEarlierLifeOfTheNode() {
        assertTrue(line(1_000, 500).endsWith(" 500"));
        assertTrue(line(1_000, 700).endsWith("/s"));
        final String restarted = line(2_000, 10);
        assertEquals("commands 10", restarted.replaceAll(" +", " "));
    }
}
