package io.cairn.bench.ycsb;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.pause.MachinePauses;
import io.cairn.bench.pause.PauseDetector;
import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.process.ClassPaths;
import io.cairn.bench.process.Programs;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Runs YCSB's client with data verification enabled. Each run uses a new JVM, because the client ends with {@code System.exit}. Not thread-safe. */
public final class YcsbRunner {
    /** The core workloads in execution order. Those that insert come last, so that the others all see the same records. */
    public static final String WORKLOADS = "ABCFDE";
    /** The property that names the directory of RocksDB's binding. */
    public static final String ROCKSDB_DIRECTORY = "rocksdb.dir";

    private static final Map<Character, List<String>> MIXES = Map.of(
        'A', List.of("readproportion=0.5", "updateproportion=0.5"),
        'B', List.of("readproportion=0.95", "updateproportion=0.05"),
        'C', List.of("readproportion=1"),
        'D', List.of("readproportion=0.95", "insertproportion=0.05", "requestdistribution=latest"),
        'E', List.of("scanproportion=0.95", "insertproportion=0.05", "maxscanlength=100"),
        'F', List.of("readproportion=0.5", "readmodifywriteproportion=0.5"));
    /** It is in the module of the peers. */
    private static final String ROCKSDB_BINDING = "io.cairn.bench.peers.store.RocksBinding";
    private static final String CAIRN = "cairn";
    private static final Duration TIMEOUT = Duration.ofHours(6);
    private static final long METER_NS = 50_000_000;

    private final String product;
    private final Path directory;
    private final List<String> common = new ArrayList<>(List.of(
        "workload=site.ycsb.workloads.CoreWorkload", "dataintegrity=true", "readproportion=0",
        "updateproportion=0", "requestdistribution=zipfian", "hdrhistogram.percentiles=50,90,99,99.9,99.99"));
    private long records;

    public YcsbRunner(final Path directory, final EngineSettings settings, final long threads) {
        this(CAIRN, CairnBinding.class.getName(), directory, threads);
        set(CairnBinding.DIRECTORY, directory);
        set(CairnBinding.PROFILE, settings.profile());
        set(CairnBinding.CONFIG, settings.file());
        settings.values().forEach((key, value) -> set(CairnBinding.SETTING + key, value));
    }

    private YcsbRunner(final String product, final String binding, final Path directory, final long threads) {
        this.product = product;
        this.directory = directory;
        set("db", binding);
        set("threadcount", threads);
    }

    /** Returns true if RocksDB and its binding are on the class path. */
    public static boolean hasRocksDb() {
        return Stream.of(ROCKSDB_BINDING, "org.rocksdb.RocksDB")
            .allMatch(name -> YcsbRunner.class.getClassLoader().getResource(name.replace('.', '/') + ".class") != null);
    }

    /** Returns a runner for RocksDB without fsync, in an existing directory. */
    public static YcsbRunner ofRocksDb(final Path directory, final long threads) {
        final YcsbRunner runner = new YcsbRunner("rocksdb", ROCKSDB_BINDING, directory, threads);
        runner.set(ROCKSDB_DIRECTORY, directory);
        return runner;
    }

    private String label(final String phase) {
        return CAIRN.equals(product) ? phase : phase + " on " + product;
    }

    private void set(final String name, final Object value) {
        if (value != null) {
            common.add(name + '=' + value);
        }
    }

    /** Inserts the records; throws an {@link IllegalStateException} unless every insert succeeded. */
    public List<Result> load(final long count) throws IOException {
        records = count;
        return execute("-load", List.of(), count).results(label("load"), count);
    }

    /** Runs one of {@link #WORKLOADS}; throws an {@link IllegalStateException} unless every operation succeeded. */
    public List<Result> run(final char workload, final long operations) throws IOException {
        final Execution execution = execute("-t", MIXES.get(workload), operations);
        records += execution.output.count("INSERT");
        return execution.results(label("workload " + workload), operations);
    }

    private Execution execute(final String phase, final List<String> mix, final long operations) throws IOException {
        final List<String> command = MemberProcess.javaCommand(List.of("-XX:+UseParallelGC"), ClassPaths.of(product), "site.ycsb.Client");
        command.add(phase);
        // Order matters: a later property overrides an earlier one.
        Stream.of(common, mix, List.of("recordcount=" + records, "operationcount=" + operations)).flatMap(List::stream)
            .forEach(property -> Collections.addAll(command, "-p", property));
        final Path file = directory.resolve("ycsb-output.txt");
        try (PauseDetector detector = PauseDetector.start()) {
            final double cores = await(new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(file.toFile()).start());
            final MachinePauses pauses = detector.stop();
            return new Execution(new YcsbOutput(Files.readString(file)), pauses, cores);
        }
    }

    /** Waits for the client, and returns the cores that it used. Its processor time can be read only while it runs. */
    private static double await(final Process client) throws IOException {
        final long startNs = System.nanoTime();
        final double[] cores = new double[1];
        final BackgroundLoop meter = new BackgroundLoop("ycsb-cores", () -> {
            client.info().totalCpuDuration().ifPresent(time -> cores[0] = (double) time.toNanos() / (System.nanoTime() - startNs));
            LockSupport.parkNanos(METER_NS);
        });
        meter.start();
        try {
            Programs.await(client, TIMEOUT);
        } finally {
            meter.stop();
        }
        return cores[0];
    }

    /** One run of the client. Its pauses were watched from this process, which is under the same quota. */
    private record Execution(YcsbOutput output, MachinePauses pauses, double cores) {
        /** The client reports no single calls, so there is no percentile between the pauses. */
        List<Result> results(final String phase, final long expected) {
            return output.results(phase, expected).stream().map(result -> {
                final PauseEffect seen = pauses.effectOn(result.latency(), List.of(), series -> true);
                return PauseEffect.addTo(result, new PauseEffect(seen.share(), seen.limitCores(), cores, seen.betweenNs(), seen.decided()));
            }).toList();
        }
    }
}
