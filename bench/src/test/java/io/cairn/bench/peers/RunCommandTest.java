package io.cairn.bench.peers;

import io.cairn.bench.cli.CommandLines;
import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.SeriesComparison;
import io.cairn.bench.report.Summary;
import io.cairn.bench.workload.ServiceData;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** The command on real stores, as small as it goes. Says nothing about speed. */
@Tag("full")
final class RunCommandTest {
    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(final String line) {
        final CommandLine commandLine = CommandLines.create();
        commandLine.setOut(new PrintWriter(out, true));
        commandLine.setErr(new PrintWriter(err, true));
        return commandLine.execute(("run " + line.replace("DIR", directory.toString())).split(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "2|--runs 1|give a workload file, or one of tail-fsync",
        "1|tails|neither a file nor a built-in workload",
        "2|tail --duration 5|--duration 5: expected a time with its unit",
        "1|tail --keys 10m --variant profile=small|state.memory.max is 1.00 GiB",
        "2|tail --rate 1,5k|write several rates like",
        "2|tail --p99-bound 2ms|is for several rates",
        "2|tail --peers oracle|there are rocksdb, lmdb",
        "1|tail --peers lmdb --durability interval|no counterpart",
        "2|tail --variant threading.mode=../a|write it like",
        "2|tail --variant durability=group|use --durability",
        "1|tail --set threading=shared|unknown key",
        "1|tail --variant profile=fast|unknown profile",
        "1|tail --config DIR/production.properties|wal.dir is set",
        "2|tail --cluster 127.0.0.1:1 --profile small|a cluster has its own settings",
        "2|--machine Bank|name it with --commands",
        "2|--commands Payments|needs --machine or --cluster",
        "2|tail --machine Bank --commands Payments|replaces the workload file",
        "2|--machine Bank --commands Payments --peers lmdb|is for a workload file",
        "1|--machine Bank --commands Payments|no class Payments; name its jars",
        "1|--machine Bank --commands java.lang.String|must implement",
        "1|--machine Bank --commands io.cairn.bench.peers.EvenNumbers$Requests|run: no class Bank",
        "2|tail --secret-file DIR/secret|name it with --cluster"
    })
    void shouldRefuseOnOneLineBeforeAnythingIsMeasured(final int code, final String line, final String words) throws IOException {
        Files.writeString(directory.resolve("production.properties"), "wal.dir=" + directory.resolve("wal"));

        assertEquals(code, run(line), err.toString());

        assertEquals(1, err.toString().lines().count(), err.toString());
        assertTrue(err.toString().contains(words), err.toString());
    }

    @Test
    void shouldRunAFileOnEveryStoreInTurns() throws IOException, InterruptedException {
        Files.writeString(directory.resolve("w"), "keys = 300\nvalue.size = 100 90%, 4k-8k 10%\nmix = get 50%, put 50%\nthreads = 2\nrate = 1k\n");

        assertEquals(0, run("DIR/w --duration 50ms --durability os --profile small --variant threading.mode=shared --peers rocksdb,lmdb --runs 2 "
            + "--json DIR/out.json"), err.toString());

        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(List.of("cairn", "cairn:threading.mode=shared", "rocksdb", "lmdb"),
            document.results().stream().filter(result -> "all".equals(result.operation())).map(
            result -> result.extraFields().get(Result.VARIANT)).toList());
        assertEquals(List.of(12, 12), document.runs().stream().map(List::size).toList());
        assertTrue(document.results().stream().allMatch(result -> result.extraFields().get(Summary.CORES) instanceof Number));
        assertEquals("100 90%, 4096-8192 10%", document.configuration().get("value.size"));
        assertEquals(8, ((List<?>) document.extraFields().get("timelines")).size());
        assertEquals("os", document.durability());

        // Scripts find a series and its figures on one line, and the count of the comparisons with peers.
        assertTrue(out.toString().lines().anyMatch(line -> line.matches("get, .*rocksdb.*( +[\\d.]+ [nµm]?s){6} .*")), out.toString());
        assertTrue(out.toString().matches("(?s).*\nCairn against its peers [^\n]* of 12, .*\nEach variant against [^\n]* of 3, .*"), out.toString());
        assertEquals(12, SeriesComparison.readAll(document).stream().map(SeriesComparison::otherName).toList().indexOf("cairn"));
        final String shown = reportOnATerminal(directory.resolve("out.json"));
        assertTrue(shown.contains("cairn:threading.mode=shared against rocksdb"), shown);
        assertEquals(List.of(), shown.lines().filter(line -> line.length() > 120).toList());
    }

    @Test
    void shouldMeasureEachRateAndThreadCountAsASeriesOfItsOwn() throws IOException {
        Files.writeString(directory.resolve("w"), "keys = 300\nmix = get 50%, put 50%\nthreads = 1, 2\nwriters = 1\nrate = max, 2k, 1k\n");

        assertEquals(0, run("DIR/w --duration 20ms --profile small --runs 1 --no-timeline --p99-bound 5ms --json DIR/out.json"), err.toString());

        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(3 * 2 * 4, document.results().stream().map(Result::label).distinct().count());
        assertEquals(3 * 2 * 4, Summary.summarize(document.runs()).size());
        assertEquals(List.of(1_000L, 1_000L, 2_000L, 2_000L),
            document.runs().get(0).stream().filter(result -> "all".equals(result.operation())).map(Result::rate).limit(4).toList());
        assertTrue(out.toString().contains("Highest rate with p99 within 5 ms:\n  cairn, 1 thread "), out.toString());
        assertTrue(out.toString().contains("plain group commit, 500/s"), out.toString());
        assertEquals(List.of(), out.toString().lines().filter(line -> line.contains("mostly queueing")).toList());
    }

    private String reportOnATerminal(final Path json) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")) && Files.exists(Path.of("/proc/self")), "needs Linux and its program script");
        final Path shown = directory.resolve("shown");
        final ProcessBuilder builder =
            new ProcessBuilder("/usr/bin/script", "-qec", "\"$JAVA\" io.cairn.bench.CairnBench report \"$JSON\"", "/dev/null");
        builder.environment().putAll(Map.of("JAVA", Path.of(System.getProperty("java.home"), "bin", "java").toString(), "JSON", json.toString(),
            "CLASSPATH", System.getProperty("java.class.path"), "SHELL", "/bin/sh", "LC_ALL", "C.UTF-8"));
        final Process process = builder.redirectErrorStream(true).redirectOutput(shown.toFile()).start();
        try {
            assertTrue(process.waitFor(2, TimeUnit.MINUTES), "the report did not end");
            assertEquals(0, process.exitValue(), Files.readString(shown));
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(shown);
    }

    @Test
    void shouldJudgeEachVariantAgainstTheFirstCairnAndNameAProfileThatLosesItsDurability() throws IOException {
        assertEquals(0, run("put --keys 10 --threads 1 --duration 5ms --warm-up 0 --runs 1 --no-timeline --profile small --json DIR/out.json "
            + "--html DIR/out.html --variant profile=small --variant threading.mode=shared"), err.toString());

        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(List.of("cairn:profile=small / cairn", "cairn:threading.mode=shared / cairn"),
            SeriesComparison.readAll(document).stream().map(one -> one.ownName() + " / " + one.otherName()).distinct().toList());
        assertEquals(1, ((List<?>) document.extraFields().get(Document.NOTES)).size());
        for (final String report : List.of(out.toString(), Files.readString(directory.resolve("out.html")))) {
            assertTrue(report.contains("cairn:threading.mode=shared against cairn: undecided"), report);
            assertTrue(report.contains("cairn:profile=small ran with durability os like every store here, although its profile has group"), report);
        }
    }

    @Test
    void shouldMeasureTheBareLoopWithoutAVerdictAndPassItOverUnderFsync() throws IOException {
        Files.writeString(directory.resolve("w"), "keys = 300\nmix = get 40%, put 50%, scan 10%\nthreads = 2\nduration = 20ms\n");
        final String line = "DIR/w --profile small --peers bare --runs 1 --no-timeline --json DIR/out.json --durability ";

        assertEquals(0, run(line + "os"), err.toString());
        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(4, document.results().stream().filter(result -> "bare".equals(result.extraFields().get(Result.VARIANT))).count());
        assertEquals(List.of(), document.extraFields().get("comparisons"));

        assertEquals(0, run(line + "group"), err.toString());
        assertTrue(out.toString().contains("bare was passed over: the bare loop never waits for an fsync"), out.toString());
    }

    @Test
    void shouldReportThatTheConfigurationFileChanged() throws IOException {
        for (final String rate : List.of("32m", "48m")) {
            Files.writeString(directory.resolve("c"), "profile=small\nsnapshot.rate=" + rate);
            assertEquals(0, run("get --keys 10 --threads 1 --duration 1ms --runs 1 --no-timeline --config DIR/c --json DIR/" + rate), err.toString());
        }

        CommandLines.create().setOut(new PrintWriter(out, true)).execute("report", directory + "/32m", directory + "/48m");

        assertTrue(out.toString().lines().anyMatch(line -> line.matches(" +snapshot.rate +32m +48m")), out.toString());
    }

    @Tag("soak")
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "queue|[cairn, rocksdb, lmdb]|{}", "sessions|[cairn, rocksdb]|{lmdb=LMDB has no times to live}", "long-reads|[cairn, rocksdb, lmdb]|{}",
        "counters|[cairn, rocksdb]|{lmdb=LMDB has no counters and no cache to limit}"})
    void shouldRunTheExamplesOnThePeersThatCan(final String name, final String measured, final String passedOver) throws IOException {
        assertEquals(0, run(name + " --keys 300 --duration 50ms --warmup 0 --durability os --profile small --peers rocksdb,lmdb --runs 1 "
            + "--no-timeline --json DIR/out.json"), err.toString());

        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(measured, document.results().stream().map(result -> result.extraFields().get(Result.VARIANT)).distinct().toList().toString());
        assertEquals(passedOver, document.extraFields().get("passedOver").toString());
        assertTrue(out.toString().contains("warning: a run had fewer than two snapshots or flushes of cairn, rocksdb"), out.toString());
    }

    @Tag("soak")
    @Test
    void shouldRunTheClientOfYcsbOnRocksDbToo() throws IOException {
        final CommandLine commandLine = CommandLines.create().setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        final String line = "ycsb-client --peers rocksdb --profile small --keys 100 --operations 200 --workloads A --json " + directory + "/out";

        assertEquals(2, commandLine.execute(line.split(" ")));
        assertEquals(0, commandLine.execute((line + " --durability os").split(" ")), err.toString());

        assertEquals(List.of("load", "load on rocksdb", "workload A", "workload A on rocksdb"),
            Document.fromJson(Json.read(Files.readString(directory.resolve("out")))).results().stream()
                .map(result -> result.extraFields().get(Result.VARIANT)).distinct().toList());
    }

    private Document runMachine(final String where) throws IOException {
        final String requests = EvenNumbers.Requests.class.getName();
        assertEquals(0, run(where + " --commands " + requests + " --queries " + requests + " --load " + EvenNumbers.LOADED
            + " --threads 2 --rate 1000 --duration 50ms --warmup 0 --runs 2 --no-timeline --json DIR/out.json"), err.toString());
        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(List.of("all", "command", "query"), document.results().stream().map(Result::operation).distinct().toList());
        return document;
    }

    @ParameterizedTest
    @CsvSource({"0 --load 1, apply", "0, apply", "100, query"})
    void shouldShowWhatTheMachineThrowsAndWhere(final String percent, final String method) {
        final String requests = EvenNumbers.Requests.class.getName();

        assertEquals(1, run("--machine " + ThrowingMachine.class.getName() + " --commands " + requests + " --queries " + requests
            + " --query-percent " + percent + " --profile small --durability os --threads 1 --duration 50ms --runs 1 --no-timeline"));
        assertTrue(err.toString().contains("ArithmeticException: no balance at " + ThrowingMachine.class.getName() + '.' + method), err.toString());
    }

    @Test
    void shouldMeasureAnEmbeddedMachine() throws IOException {
        final Document document =
            runMachine("--machine " + EvenNumbers.class.getName() + " --profile small --durability os --variant threading.mode=callers");
        assertEquals(List.of(6, 6), document.runs().stream().map(List::size).toList());
        assertEquals(EvenNumbers.class.getName(), document.configuration().get("machine"));
        assertTrue(out.toString().contains("calls with an error status"), out.toString());
    }

    @Tag("soak")
    @Test
    @Timeout(240)
    void shouldMeasureTheMachineOfACluster() throws IOException {
        final List<String> arguments = List.of("--profile", "small", "--machine", EvenNumbers.class.getName());
        try (MemberProcesses members = new MemberProcesses(1, directory, arguments, TimeUnit.MINUTES.toNanos(2))) {
            runMachine("--cluster " + members.endpoints());
        }
    }

    /** The user's tables hold the very keys that the workload writes. */
    @Tag("soak")
    @Test
    @Timeout(240)
    void shouldLeaveTheDataOfAClusterAsItWas() throws IOException {
        final List<String> arguments = List.of("--profile", "small");
        try (MemberProcesses members = new MemberProcesses(1, directory, arguments, TimeUnit.MINUTES.toNanos(2));
            CairnClient client = CairnClient.connect(new CairnClientContext().cluster(members.endpoints()));
            KeyValueStore store = client.keyValueStore()) {
            final byte[] key = new ServiceData(1, false).key(0);
            store.put(key, new byte[] {1});
            store.createTable("cairn-bench").put(key, new byte[] {2});
            final long digest = client.digest(false).value();

            assertEquals(0, run("tail-fsync --keys 5 --threads 2 --duration 50ms --runs 1 --no-timeline --cluster " + members.endpoints()),
                err.toString());

            Files.writeString(directory.resolve("w"), "key.order = ascending\nmix = batch 25%, transaction 50%, delete 25%\nttl = 1h\n");
            assertEquals(0, run("DIR/w --keys 20 --rate 200,1k --duration 100ms --runs 1 --no-timeline --cluster " + members.endpoints()),
                err.toString());

            assertTrue(out.toString().contains("the cluster's own durability applies"), out.toString());
            assertEquals(List.of("default", "cairn-bench"), store.tableNames());
            assertEquals(digest, client.digest(false).value());
        }
    }
}
