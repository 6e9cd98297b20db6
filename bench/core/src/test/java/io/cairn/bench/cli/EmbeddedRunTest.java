package io.cairn.bench.cli;

import io.cairn.bench.cluster.NetworkPath;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.TextReport;
import io.cairn.bench.report.Timeline;
import io.cairn.engine.Cairn;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Each command once on a real engine, as small as it goes. Says nothing about speed.
 */
@Tag("full")
final class EmbeddedRunTest {
    @TempDir
    Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private Document run(final String line, final String... more) throws IOException {
        return run(CommandLines.create(), line, more);
    }

    private Document run(final CommandLine commandLine, final String line, final String... more) throws IOException {
        final Path json = directory.resolve("out.json");
        final List<String> args = new ArrayList<>(List.of(line.split(" ")));
        args.addAll(List.of(more));
        args.addAll(List.of("--json", json.toString(), "--html", directory.resolve("out.html").toString()));
        commandLine.setOut(new PrintWriter(out, true));
        commandLine.setErr(new PrintWriter(err, true));
        assertEquals(0, commandLine.execute(args.toArray(new String[0])), err.toString());
        assertEquals("", err.toString());
        final Document document = Document.fromJson(Json.read(Files.readString(json)));
        final boolean isWatched = !args.contains("--no-timeline") && !args.contains("recovery");
        document.results().stream().filter(result -> result.latency() != null)
            .forEach(result -> assertEquals(isWatched, PauseEffect.of(result) != null, "the pauses of " + result.label()));
        return document;
    }

    private static void assertSound(final Result result) {
        assertTrue(result.count() > 0, result.label());
        assertTrue(result.achievedRate() > 0, result.label());
        long previous = 0;
        for (final long figure : result.latency().percentiles()) {
            assertTrue(figure >= previous, result.label());
            previous = figure;
        }
    }

    @Test
    void shouldGivePutAndGetBesideTheFloorsWhenLatencyRuns() throws IOException {
        final Document document = run("latency --profile small --keys 500 --rate 2000 --duration 50ms --warm-up 20ms --runs 2",
            "--rows", "put-open,put-closed,get-open,get-closed", "--verbose", "--hgrm", directory.resolve("out.hgrm").toString());

        assertEquals("small", document.profile());
        assertEquals("group", document.durability());
        assertEquals(4, document.results().size());
        document.results().forEach(EmbeddedRunTest::assertSound);
        assertEquals("0", document.configuration().get("snapshot.trigger.idle"));
        assertEquals(200, document.results().get(0).count());
        assertEquals(2, document.runs().size());
        assertEquals(8, Timeline.readAll(document).size());
        assertEquals("put, open 2,000/s, run 1", Timeline.readAll(document).get(0).label());
        for (final String floor : List.of(Baseline.RING_ROUND_TRIP, Baseline.FSYNC, Baseline.JITTER)) {
            assertTrue(baseline(document, floor).latency().max() > 0, floor);
        }
        for (final Baseline baseline : document.baselines()) {
            final List<Long> counts = ((List<?>) baseline.extraFields().get("runs")).stream()
                .map(run -> (Long) ((Map<?, ?>) run).get("count")).toList();
            assertEquals(baseline.extraFields().get("count"), counts.stream().mapToLong(Long::longValue).sum(), baseline.name());
            assertTrue(counts.size() == 2 || Baseline.JITTER_UNDER_LOAD.equals(baseline.name()), baseline.name());
        }
        assertTrue(Files.readString(directory.resolve("out.html")).contains("put, open 2,000/s"));
        assertTrue(Files.readString(directory.resolve("out.hgrm")).contains("TotalCount"));
        assertTrue(out.toString().contains("survives power loss"));
        assertEquals(200, ((Number) baseline(document, Baseline.GROUP_COMMIT).extraFields().get("count")).intValue());
        assertTrue(out.toString().matches("(?s).*p90 is [^\n]* that of a plain group commit.*"), out.toString());
    }

    @Test
    void shouldMeasurePutsThroughASnapshotThatTheEngineTakesByItself() throws IOException {
        final Document document = run("latency --profile small --keys 500 --rate 2000 --duration 50ms --warm-up 20ms --runs 1 --rows put-snapshot",
            "--verbose");

        assertEquals(List.of("put, open 2,000/s", "put, open 2,000/s, through a snapshot"), document.results().stream().map(Result::label).toList());
        document.results().forEach(EmbeddedRunTest::assertSound);
        assertTrue(document.results().get(1).count() >= 1_800, "the run lasts until just before the next snapshot");
        assertEquals(2, document.runs().get(0).size());
        assertTrue(out.toString().contains("snapshot.trigger.interval was set to 1s"), out.toString());
        assertTrue(out.toString().contains("through a snapshot: compilation took"), out.toString());
        assertTrue(Files.readString(directory.resolve("out.html")).contains("through a snapshot, run 1"));
    }

    @Test
    void shouldWarnAboveAllRowsOfLatencyWhenTheMachineWasBusy() throws IOException {
        final CommandLine commandLine = CommandLines.create();
        final LatencyCommand latency = commandLine.getSubcommands().get("latency").getCommand();
        latency.output.loadWarningSupplier = () -> "the machine was busy";

        run(commandLine, "latency --profile small --keys 100 --rows get-closed --duration 10ms --warm-up 10ms --runs 1 --no-timeline");

        assertTrue(out.toString().startsWith("warning: the machine was busy\n"), out.toString());
    }

    @Test
    void shouldSayInTheirRowsThatRocksDbAndTheClusterAreMissing() throws IOException {
        final Document document = run("latency --keys 10 --value-size 128k --rows get-closed,put-replicated --duration 10ms --warm-up 10ms --runs 1");

        assertEquals(List.of("get, closed 1 in flight"), document.results().stream().map(Result::label).toList());
        final String screen = out.toString().replaceAll(" +", " ");
        assertTrue(screen.contains("\n RocksDB not measured: io.cairn:cairn-bench-peers is not on the class path\n"), screen);
        assertTrue(screen.contains("\nreplicated put Cairn not measured: --value-size 131072 is more than 64k\n"), screen);
    }

    @Test
    void shouldKeepTheIdleTriggerOfAConfigurationFile() throws IOException {
        final Path file = Files.writeString(directory.resolve("cairn.properties"), "snapshot.trigger.idle=3s\n");

        final Document document = run("latency --profile small --keys 100 --rows get-closed --duration 10ms --warm-up 10ms --runs 1 --no-timeline",
            "--config", file.toString());

        assertEquals("3s", document.configuration().get("snapshot.trigger.idle"));
    }

    @Test
    void shouldSendButNotRecordThePutsOfTheWarmUp() throws IOException {
        final Path data = directory.resolve("data");

        final Document document = run("latency --profile small --keys 100 --rows put-open --rate 2000 --duration 10ms --warm-up 100ms",
            "--runs", "1", "--no-timeline", "--data-dir", data.toString());

        assertEquals(20, document.results().get(0).count());
        try (Cairn cairn = Cairn.open(data)) {
            final long index = cairn.put(new byte[1], new byte[1]);
            assertTrue(index > 100 + 200 + 20, "the load, the warm-up and the run end before entry " + index);
        }
    }

    @Test
    void shouldTakeASnapshotOfTheLoadedKeys() throws IOException {
        final Path data = directory.resolve("data");

        run("latency --profile small --keys 100 --rows get-closed --duration 10ms --warm-up 10ms --runs 1 --no-timeline",
            "--set", "snapshot.trigger.ratio=0", "--data-dir", data.toString());

        try (Stream<Path> files = Files.walk(data)) {
            assertEquals(1, files.filter(file -> file.endsWith("MANIFEST")).count());
        }
    }

    @Tag("soak")
    @Test
    void shouldRunEveryCoreWorkloadWithTheClientOfYcsb() throws IOException {
        final Document document = run("ycsb-client --profile small --keys 200 --operations 400");

        assertEquals(List.of("load", "workload A", "workload B", "workload C", "workload F", "workload D", "workload E"),
            document.results().stream().map(result -> result.extraFields().get(Result.VARIANT)).distinct().toList());
        document.results().forEach(EmbeddedRunTest::assertSound);
    }

    @Test
    void shouldDriveTheEngineOnTheCallersThreadWhenInvoked() throws IOException {
        final Path data = directory.resolve("data");
        final Document document = run(
            "latency --profile small --threading invoker --durability os --keys 200 --rate 2000 --duration 30ms --warm-up 10ms",
            "--runs", "1", "--data-dir", data.toString(), "--no-timeline", "--set", "snapshot.trigger.idle=5s",
            "--rows", "put-open,put-closed,get-open,get-closed");

        assertEquals("5s", document.configuration().get("snapshot.trigger.idle"));
        assertEquals(List.of(), Timeline.readAll(document));
        assertEquals("INVOKER", document.configuration().get("threading"));
        document.results().forEach(EmbeddedRunTest::assertSound);
        assertTrue(Files.isDirectory(data.resolve("wal")), "a given directory is left in place");
    }

    @Test
    void shouldCountCommandsWhenThroughputRuns() throws IOException {
        final Document document = run("throughput --profile small --keys 500 --in-flight 1,50 --duration 50ms --warm-up 20ms --runs 1 --batch 4");

        assertTrue(baseline(document, Baseline.GROUP_COMMIT + "Closed").latency().max() > 0);
        assertEquals(4, document.results().size());
        document.results().forEach(EmbeddedRunTest::assertSound);
        assertEquals("put of 4", document.results().get(0).operation());
    }

    @Test
    void shouldTakeSnapshotsInTurnsWhenSnapshotRuns() throws IOException {
        final Document document = run("snapshot --profile small --keys 500 --rate 2000 --duration 60ms --warm-up 20ms --runs 2");
        assertTrue(out.toString().contains("p90 during a snapshot is "), out.toString());

        assertEquals(2, document.results().size());
        document.results().forEach(EmbeddedRunTest::assertSound);
        assertTrue(((Number) document.configuration().get("snapshots")).intValue() >= 2);
    }

    @Tag("soak")
    @Test
    void shouldOpenAgainWhenRecoveryRuns() throws IOException {
        final Document document = run("recovery --profile small --keys 200 --state-size 64k --commands 1000 --runs 2");

        assertEquals(4, document.results().size());
        document.results().forEach(EmbeddedRunTest::assertSound);
        assertEquals(List.of("open", "cat", "replay", "cat"), document.results().stream().map(Result::operation).toList());
        final List<String> rows = TextReport.render(document).lines().filter(line -> line.matches(" *(open|cat|replay),.*")).toList();
        assertFalse(rows.isEmpty());
        rows.forEach(row -> assertEquals(!row.contains("replay"), row.contains("B/s"), row));
    }

    @Test
    void shouldRunEveryMixWhenYcsbRuns() throws IOException {
        final Document document = run("ycsb --profile small --durability os --keys 500 --duration 40ms --runs 1");

        assertEquals(11, document.results().size());
        document.results().forEach(result -> assertEquals(0L, ((Number) result.extraFields().get("failed")).longValue(), result.label()));
    }

    @Tag("soak")
    @Test
    void shouldCompareWithTheDiskWhenTheLogAloneRuns() throws IOException {
        final Document document = run("wal --burst 1m --sustained 1m --runs 1");

        assertEquals(3, document.results().size());
        assertFalse(document.results().stream().anyMatch(result -> result.achievedRate() <= 0));
        assertTrue(out.toString().contains("the disk's own sequential write"));
    }

    @Tag("soak")
    @ParameterizedTest
    @CsvSource({"ipc,3,1", "udp,3,1", "udp,3,2", "ipc,1,1"})
    void shouldMeasureAClusterBesideAeron(final String transport, final int members, final int threads) throws IOException {
        final Document document = run("cluster --profile small --keys 200 --rate 1000 --in-flight 50 --duration 50ms --warm-up 20ms --runs 1 "
            + "--set cluster.election.timeout.min=3s --set cluster.election.timeout.max=4s --members " + members + " --threads " + threads
            + ("udp".equals(transport) ? "" : " --transport " + transport));

        assertEquals(transport, document.configuration().get("transport"));
        assertEquals("os", document.durability());
        assertEquals(6, document.results().size());
        document.results().forEach(EmbeddedRunTest::assertSound);
        assertEquals(50, document.results().get(1).count());
        assertTrue(baseline(document, Baseline.AERON_ROUND_TRIP).latency().p50() > 0);
        assertEquals(members, ((Number) document.configuration().get("members")).intValue());
    }

    @Tag("soak")
    @Test
    void shouldMeasureAClusterOfProcesses() throws IOException {
        final Document document = run("cluster --processes --profile small --keys 200 --rate 200 --in-flight 50 --duration 50ms --warm-up 20ms "
            + "--runs 1 --set cluster.election.timeout.min=3s --set cluster.election.timeout.max=4s");

        assertEquals("udp", document.configuration().get("transport"));
        document.results().forEach(EmbeddedRunTest::assertSound);
    }

    /** A single voter cannot lose an election, however slow the machine is. */
    @Tag("soak")
    @Test
    void shouldMeasureBulkWorkAcrossAPath() throws IOException {
        final Document document = run("cluster --bulk --members 1 --delay 10ms --bandwidth 200m --queue 4m --profile small --duration 100ms "
            + "--warm-up 20ms --runs 1 --secret --set cluster.election.timeout.min=3s --set cluster.election.timeout.max=4s");

        assertEquals(List.of("put", "replication", "snapshot transfer", "backup"), document.results().stream().map(Result::operation).toList());
        document.results().forEach(result -> assertTrue(result.achievedRate() > 0, result.label()));
        assertTrue(document.results().get(0).latency().p50() >= 10_000_000, "a put crosses the path twice");
        final long bytes = document.results().stream().skip(1).mapToLong(result -> ((Number) result.extraFields().get("bytes")).longValue()).sum();
        final Number delayed = (Number) ((Map<?, ?>) document.extraFields().get("datagrams")).get("delayed");
        assertTrue(delayed.longValue() > bytes / NetworkPath.MTU, delayed + " datagrams for " + bytes + " bytes");
    }

    private static Baseline baseline(final Document document, final String name) {
        return document.baselines().stream().filter(baseline -> baseline.name().equals(name)).findFirst().orElseThrow();
    }
}
