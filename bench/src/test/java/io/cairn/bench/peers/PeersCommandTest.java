package io.cairn.bench.peers;

import io.cairn.bench.cli.CommandLines;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

@Tag("full")
final class PeersCommandTest {
    private static final int USAGE = 2;

    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(final String line) {
        return execute("peers " + line);
    }

    private int execute(final String line) {
        final CommandLine commandLine = CommandLines.create();
        commandLine.setOut(new PrintWriter(out, true));
        commandLine.setErr(new PrintWriter(err, true));
        return commandLine.execute(line.split(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--suite sql|there are log, kv, cluster",
        "--suite log --only lmdb|there are cairn-wal, cairn-engine, file, chronicle, aeron-archive, rocksdb",
        "--only oracle --list|there are cairn, rocksdb, lmdb, mvstore",
        "--forced-rate 20k|is more than --rate 10000",
        "--suite cluster --snapshot-size 2g|is more than 1g",
        "--suite service --rows gets|there are get, scan",
        "--suite log --threads 2|only for --suite service",
        "--threads 0|is not between 1 and",
        "--set durability=os|the benchmark sets it",
        "--set threading=shared|unknown key",
        "--keys 0|must be at least 1"
    })
    void shouldSayOnOneLineWhatIsThereInstead(final String line, final String words) {
        assertEquals(USAGE, run(line));
        assertEquals(1, err.toString().lines().count(), err.toString());
        assertTrue(err.toString().contains(words), err.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"log", "kv", "cluster", "streams", "topology", "service", "batches", "ranges"})
    void shouldSayWhoIsThereAndHowEachIsConfigured(final String suite) {
        assertEquals(0, run("--list --suite " + suite), err.toString());
        final List<String> lines = out.toString().lines().toList();
        assertTrue(lines.size() > 1, out.toString());
        lines.forEach(line -> assertTrue(line.matches("[a-z0-9-]+: .{20,}"), line));
    }

    @Test
    void shouldHaveAShortNameForTheStoresOfKafkaStreams() {
        assertEquals(0, execute("streams --list"), err.toString());
        final String named = out.toString();
        out.getBuffer().setLength(0);
        assertEquals(0, run("--list --suite streams"), err.toString());
        assertEquals(out.toString(), named);
    }

    @Test
    void shouldCompareStoresByTheirSustainedRateAndLongestPause() throws IOException {
        assertMeasures("streams", "put, sustained");
        assertTrue(out.toString().contains("rocksdb after sustained puts: "), out.toString());
    }

    @Tag("soak")
    @Test
    @Timeout(240)
    void shouldRunTheServiceWorkloadAgainstMemberProcesses() {
        assertEquals(0, run("--suite cluster --rows service --only cairn-store --keys 1k --duration 50ms --jvm-warm-up 100ms --runs 1"),
            err.toString());
        for (final String series : List.of("put, 1 thread with fsync", "get, 1 thread", "put, 64 threads, 50 % puts with fsync")) {
            assertTrue(out.toString().contains(series), out.toString());
        }
    }

    @Test
    void shouldJudgeOneMemberAgainstAeronClusterAndNotAgainstItsFloor() {
        assumeTrue(Runtime.getRuntime().availableProcessors() > 1, "needs two cores");

        assertEquals(0, run("--suite cluster --rows one-member --durability os --keys 1k --duration 50ms --jvm-warm-up 100ms --runs 1"),
            err.toString());

        final String series = "put to one member, closed 1 in flight";
        List.of("cairn-one", "aeron-one", "bare-aeron").forEach(name -> assertTrue(out.toString().contains(series + ", " + name), out.toString()));
        assertEquals(List.of("aeron-one"), out.toString().lines().map(line -> List.of(line.strip().split(" {2,}")))
            .filter(cells -> cells.get(0).equals(series)).map(cells -> cells.get(1)).toList(), out.toString());
    }

    @Test
    @Tag("soak")
    void shouldMeasureAClusterWithTlsColdAndWarm() {
        assertEquals(0, run("--suite deployed --only cairn --duration 300ms --jvm-warm-up 1s --runs 1"), err.toString());
        for (final String series : List.of("put, 1 kB, 64 threads, cold", "put, 60 kB, 16 threads", "get, 1 kB, 16 threads", "mutual TLS")) {
            assertTrue(out.toString().contains(series), out.toString());
        }
    }

    /** A broker is started. */
    @Test
    @Tag("soak")
    void shouldRunTheSameTopologyOnBothKindsOfStore() throws IOException {
        assertMeasures("topology", "aggregate, sustained");
    }

    private void assertMeasures(final String suite, final String series) throws IOException {
        measure("peers --suite " + suite + " --keys 2k --duration 5ms --runs 1");
        assertTrue(out.toString().matches("(?s).*\n +" + series + " +rocksdb +ops/s [^\n]*\n +max .*"), out.toString());
    }

    @Test
    void shouldMeasureCairnBesideWhoWasPicked() {
        assertEquals(0, run("--list --only lmdb"));
        assertEquals(List.of("cairn", "lmdb"), out.toString().lines().map(line -> line.substring(0, line.indexOf(':'))).toList());
    }

    private Document measure(final String line) throws IOException {
        final Path json = directory.resolve("out.json");
        assertEquals(0, execute(line + " --json " + json), err.toString());
        assertEquals("", err.toString());
        final Document document = Document.fromJson(Json.read(Files.readString(json)));
        // One timing for each run, such as that of a restart, has no percentiles of calls.
        document.results().stream().filter(result -> result.latency() != null && result.count() > document.runs().size())
            .forEach(result -> assertTrue(result.extraFields().containsKey(PauseEffect.FIELD), result.label()));
        return document;
    }

    @Tag("soak")
    @Test
    void shouldMeasureEveryRowOfTheServiceWorkloadForEveryProduct() throws IOException {
        final Document document = measure("peers --threads 3 --distribution zipfian --threading shared --keys 1200 --duration 20ms --runs 1");

        assertEquals(Map.of(), document.extraFields().get("passedOver"));
        assertEquals(3 * 16, document.results().size());
        assertEquals(2 * 18, ((List<?>) document.extraFields().get("comparisons")).size());
        assertTrue(out.toString().lines().anyMatch(line -> line.matches(" +put, 3 threads with fsync +rocksdb .* durability group .*")));
        assertTrue(out.toString().lines().anyMatch(line -> line.matches(" +put, 3 threads without fsync +lmdb .* durability os .*")));
        for (final String series : List.of("put and iterator of 10", "transaction of 2")) {
            assertTrue(out.toString().lines().anyMatch(line -> line.matches(" +" + series + ", 3 threads without fsync +rocksdb .*")), series);
        }
    }

    @Tag("soak")
    @Test
    void shouldCompareReadsBesideBatchesForEveryProduct() throws IOException {
        final Document document = measure("peers --suite batches --durability os --keys 20k --duration 10ms --runs 1");
        assertEquals(Map.of(), document.extraFields().get("passedOver"));
        assertEquals(3 * 4, document.results().size());
        for (final String series : List.of("read beside batches", "append all rows", "delete adjacent ranges", "memory", "peak disk")) {
            assertTrue(out.toString().lines().anyMatch(line -> line.matches(" +" + series + ", without fsync +lmdb .*")), out.toString());
        }
    }

    @Test
    void shouldDeleteRangesOfEverySizeThatTheKeysAllow() throws IOException {
        final Document document = measure("peers --suite ranges --durability os --keys 4k --duration 10ms --runs 1");

        assertEquals(List.of(80L, 80L, 80L, 2L, 2L, 2L), document.results().stream().map(Result::count).toList());
        assertTrue(out.toString().contains("lmdb (delete a range of 20,000 rows and get) was skipped"), out.toString());
    }

    @Tag("soak")
    @Test
    void shouldSampleTheSnapshotPauseInEveryRun() throws IOException {
        final Document document = measure(
            "peers --suite cluster --only cairn --rows snapshot --snapshot-size 100k --keys 1k --duration 10ms --jvm-warm-up 10ms --runs 2");

        assertEquals(List.of(1, 1), document.runs().stream().map(List::size).toList(), out.toString());
    }
}
