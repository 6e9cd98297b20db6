package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.BenchCommand;
import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Converters;
import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.cli.Failures;
import io.cairn.bench.cli.OutputOptions;
import io.cairn.bench.peers.capacity.BaselineBuild;
import io.cairn.bench.peers.capacity.CallPercentiles;
import io.cairn.bench.peers.capacity.CapacityPlan;
import io.cairn.bench.peers.capacity.CapacityRun;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Spread;
import io.cairn.bench.workload.ServiceData;
import io.cairn.engine.config.ConfigKeys;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * {@code cairn-bench capacity}: compares Cairn with RocksDB and LMDB on restart time, disk use, bytes written, memory use, and data larger than
 * memory.
 */
@Command(
    name = "capacity",
    description = {
        "Measures restart time, disk and memory use, bytes written, and data larger than memory, beside RocksDB (LZ4) and LMDB. Each store runs "
            + "in a new JVM with a heap of 128 MiB (more from 2 GiB of data on), without fsync, on the data of the service workload (360 bytes a "
            + "row), loaded in batches of 200.",
        "Rows: open (launch to first get, after a clean close and after SIGKILL), restart (the same after SIGKILL at the end of a load), "
            + "reopen (close after a load, fsync and open to the first get, as one sum), "
            + "archived (opening with a class archive, which every product gets), "
            + "start (p90 and p99 of the first seconds after a clean start with a cold page cache, at 4,000 calls/s, half of them fsynced puts), "
            + "after-load (gets of one thread in twelve parts of the two minutes after a load under a memory limit), "
            + "compacted (disk of a new store, and after a load and a compaction), space (peak disk and memory during overwrites, and after "
            + "deleting 90 %%), steady (bytes written, peak disk and latency of overwrites at a fixed rate), speed (open, gets and sustained puts), "
            + "load (random load and gets under a memory limit), memory (the same, then Zipfian gets and a mix), large (Cairn only: load in key "
            + "order, open, verify and back up under that limit), bulk (the same random load through Cairn's bulk loader, beside 1,000 gets/s of "
            + "cached keys; the others write batches), calls (gets and puts, without and with fsync, in turns of three seconds; with "
            + "--baseline it checks a change). Minutes each."
    })
final class CapacityCommand extends BenchCommand {
    private static final long KEYS_MAX = 1_000_000_000;
    private static final long MEMORY_MIN = 256 << 20;
    private static final int COUNT_MAX = 1_000;
    private static final List<String> VALUES = List.of("random", "json");

    @Option(names = "--rows", paramLabel = "NAME", split = ",", defaultValue = "open,space,memory",
        description = "Some of open, reopen, start, restart, compacted, space, steady, speed, load, bulk, after-load, memory, large, calls and "
            + "archived (default: ${DEFAULT-VALUE}).")
    private List<String> rows;

    @Option(names = "--only", paramLabel = "NAME", split = ",", defaultValue = "cairn,rocksdb,lmdb",
        description = "Measure only these products; fallback and no-fallback are Cairn with snapshot.fallback=auto and false, and in the row bulk "
            + "rocksdb-sst is RocksDB with Cairn's sort in front of SstFileWriter (default: ${DEFAULT-VALUE}).")
    private List<String> products;

    @Option(names = "--baseline", paramLabel = "CLASSPATH",
        description = "Class path of another build of Cairn, such as 'old/lib/*'. It takes turns with the others as the product baseline.")
    private String baseline;

    @Option(names = "--values", paramLabel = "KIND", split = ",", defaultValue = "random",
        description = "random (incompressible), json (order records), or both (default: ${DEFAULT-VALUE}).")
    private List<String> values;

    @Option(names = "--keys", paramLabel = "N", defaultValue = "1m", converter = Converters.Count.class,
        description = "Keys in the store, in the rows without a memory limit (default: ${DEFAULT-VALUE}).")
    private long keys;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "10k", converter = Converters.Count.class,
        description = "open, steady: puts per second (default: ${DEFAULT-VALUE}).")
    private long rate;

    @Option(names = "--kill-after", paramLabel = "TIME", defaultValue = "30s", converter = Converters.DurationNs.class,
        description = "open: time of the puts before the kill; several runs are killed between half of it and all (default: ${DEFAULT-VALUE}).")
    private long steadyNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "60s", converter = Converters.DurationNs.class,
        description = "steady: time of the puts between the load and the recorded ones (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Option(names = "--sustain", paramLabel = "TIME", converter = Converters.DurationNs.class,
        description = "steady, speed: time of the recorded puts (default: 5min for steady, 30s for speed). after-load: time of the gets (2min).")
    private long sustainNs;

    @Option(names = "--no-gets", description = "load: stop after the load, without the compaction and the gets.")
    private boolean isLoadOnly;

    @Option(names = "--overwrites", paramLabel = "N", defaultValue = "10",
        description = "space: how often every key is overwritten (default: ${DEFAULT-VALUE}).")
    private int overwrites;

    @Option(names = "--idle", paramLabel = "TIME", defaultValue = "60s", converter = Converters.DurationNs.class,
        description = "space: pause after the deletes (default: ${DEFAULT-VALUE}).")
    private long idleNs;

    @Option(names = "--size", paramLabel = "SIZE", defaultValue = "2g", converter = Converters.SizeBytes.class,
        description = "load, bulk, after-load, memory, large: keys and values to load (default: ${DEFAULT-VALUE}).")
    private long sizeBytes;

    @Option(names = "--memory", paramLabel = "SIZE", defaultValue = "1g", converter = Converters.SizeBytes.class,
        description = "load, bulk, after-load, memory, large: limit of the store's control group, page cache included (default: ${DEFAULT-VALUE}).")
    private long memoryBytes;

    @Option(names = "--no-cgroup",
        description = "load, bulk, after-load, memory, large: make no control group, because this command already runs under a limit.")
    private boolean isLimitedAlready;

    @Option(names = "--threads", paramLabel = "N", defaultValue = "4",
        description = "speed, calls, load, memory: threads that get and put (default: ${DEFAULT-VALUE}).")
    private int threads;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "6s", converter = Converters.DurationNs.class,
        description = "load, memory: time of each recorded phase, after twice as long a warm-up; the mix is then sustained for 40 times as long. "
            + "speed: time of the gets; calls: of each phase; both warm up for half as long (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = "--load-limit", paramLabel = "TIME", defaultValue = "30min", converter = Converters.DurationNs.class,
        description = "load, memory: stop the load of RocksDB or LMDB after this time, report its rate and share so far, and skip its other "
            + "phases (default: ${DEFAULT-VALUE}).")
    private long loadLimitNs;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "1",
        description = "Turns of each product; the report gives median, lowest and highest (default: ${DEFAULT-VALUE}).")
    private int runs;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Override a key of Cairn's configuration; may be repeated.")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Option(names = "--data-dir", paramLabel = "DIR", description = "Directory on the disk to measure; by default a temporary one.")
    private Path dataDirectory;

    @Option(names = "--json", paramLabel = "FILE", description = "Write the value of every run as JSON.")
    private Path json;

    @Override
    public Integer call() {
        final CapacityPlan plan = plan();
        OutputOptions.check("--json", json);
        try (DataDirectory directory = DataDirectory.open(dataDirectory)) {
            final CapacityRun run = new CapacityRun(plan, Files.createTempDirectory(directory.path(), "capacity-bench"), progress::show, line -> {
                progress.clear();
                spec.commandLine().getErr().println(line);
                spec.commandLine().getErr().flush();
            });
            try {
                for (final String row : CapacityRun.ROWS.stream().filter(rows::contains).toList()) {
                    final List<String> kinds = values.stream().distinct().toList();
                    for (final String kind : kinds) {
                        run.run(row, columns(), kind, kinds.size() > 1);
                    }
                }
            } finally {
                report(run, directory);
            }
            run.failures().stream().filter(failure -> CapacityRun.isCairn(failure.split(" ")[0])).findFirst().ifPresent(failure -> {
                throw new BenchException(failure);
            });
            return 0;
        } catch (final IOException ex) {
            throw new BenchException("the stores cannot be measured: " + Failures.reason(ex), ex);
        }
    }

    private CapacityPlan plan() {
        rows.forEach(row -> require(CapacityRun.ROWS.contains(row), "--rows " + row + ": there are " + String.join(", ", CapacityRun.ROWS)));
        products.forEach(name ->
            require(CapacityRun.PRODUCTS.contains(name), "--only " + name + ": there are " + String.join(", ", CapacityRun.PRODUCTS)));
        require(!rows.containsAll(List.of("load", "memory")), "--rows load,memory: memory includes load, so give one of them");
        values.forEach(kind -> require(VALUES.contains(kind), "--values " + kind + ": there are " + String.join(", ", VALUES)));
        require(baseline != null || !products.contains(CapacityRun.BASELINE), "--only baseline: give its class path with --baseline");
        if (baseline != null) {
            require(!BaselineBuild.isHidden(),
                "--baseline cannot work from one jar that also holds the engine: run bench/bin/cairn-bench of a build");
            BaselineBuild.missingClasses(baseline).forEach(
                name -> require(false, "--baseline has no " + name + ": give the full class path of a build"));
        }
        require(!rows.contains("large") || columns().stream().anyMatch(CapacityRun::isCairn), "--rows large measures only Cairn: add it to --only");
        require(keys <= KEYS_MAX, "--keys " + keys + " is more than 1,000,000,000");
        require(sizeBytes >= ServiceData.ENTRY_BYTES && sizeBytes <= 256L << 30, "--size " + sizeBytes + " is not between one row and 256g");
        require(memoryBytes >= MEMORY_MIN, "--memory " + memoryBytes + " is less than the 256m that a JVM needs here");
        require(rate <= 1_000_000, "--rate " + rate + " is more than 1,000,000");
        Map.of("--overwrites", overwrites, "--threads", threads, "--runs", runs).forEach((option, count) ->
            require(count >= 1 && count <= COUNT_MAX, option + " " + count + " is not between 1 and " + COUNT_MAX));
        for (final String key : settings.keySet()) {
            require(!PeerSuites.FIXED_KEYS.contains(key), "--set " + key + ": the benchmark sets it");
            require(ConfigKeys.all().stream().anyMatch(known -> known.name().equals(key)), "--set " + key + ": unknown key");
        }
        require(!"invoker".equalsIgnoreCase(settings.get(ConfigKeys.THREADING_MODE.name())), "threading.mode=invoker serves a single thread");
        return new CapacityPlan(
            (int) keys, sizeBytes, isLimitedAlready ? 0 : memoryBytes, overwrites, idleNs, rate, steadyNs, threads, durationNs, loadLimitNs, runs,
            settings, warmUpNs, sustainNs, !isLoadOnly, baseline);
    }

    private List<String> columns() {
        return Stream.concat(products.stream(), Stream.ofNullable(baseline).map(given -> CapacityRun.BASELINE)).distinct().toList();
    }

    private void report(final CapacityRun run, final DataDirectory directory) throws IOException {
        final PrintWriter out = out();
        final String cell = runs == 1 ? " %11s" : " %34s";
        final String head = values.size() == 1 ? "%-48s" : "%-56s";
        final List<String> columns = columns();
        final boolean hasRatios = baseline != null && columns.contains("cairn");
        final CallPercentiles percentiles = run.percentiles();
        percentiles.warnings().forEach(warning -> out.println("warning: " + warning));
        if (!run.metrics().isEmpty()) {
            out.printf(head, "");
            columns.forEach(product -> out.printf(cell, product));
            out.println(hasRatios ? "  cairn / baseline" : "");
        }
        run.metrics().forEach((figure, byProduct) -> {
            out.printf(head, figure);
            columns.forEach(product -> out.printf(cell, summary(figure, byProduct.get(product))));
            final String ratio = percentiles.insteadOfRatio(figure, "cairn", CapacityRun.BASELINE)
                .orElseGet(() -> ratio(byProduct.get("cairn"), byProduct.get(CapacityRun.BASELINE)));
            out.println(hasRatios ? String.format("%18s", ratio) : "");
            if (percentiles.isReached(figure)) {
                out.printf(head, "  between pauses (*: the pauses decide it)");
                columns.forEach(product -> out.printf(cell, percentiles.between(figure, product)));
                out.println();
            }
        });
        run.notes().forEach(out::println);
        run.failures().forEach(failure -> out.println("failed: " + failure));
        if (directory.isInMemory()) {
            out.println("the data directory is in memory: its files count against the memory limit");
        }
        if (json != null) {
            final Map<String, Object> document = new LinkedHashMap<>();
            document.put("command", "capacity");
            document.put("arguments", spec.root().commandLine().getParseResult().originalArgs());
            document.put("machine", MachineFacts.collect(directory.path()));
            document.put("figures", run.metrics());
            document.put(PauseEffect.FIELD, percentiles.toJson());
            document.put("remarks", run.notes());
            document.put("failures", run.failures());
            Files.writeString(json, Json.write(document));
            out.println("written: " + json);
        }
        out.flush();
    }

    private static String summary(final String figure, final List<Double> runs) {
        if (runs == null) {
            return "-";
        }
        final Spread spread = spread(runs);
        final String range = " (" + CapacityRun.format(figure, spread.min()) + " to " + CapacityRun.format(figure, spread.max()) + ")";
        return CapacityRun.format(figure, spread.median()) + (runs.size() == 1 ? "" : range);
    }

    /** Formats the ratio of the two medians, or "-" if it is undefined. */
    private static String ratio(final List<Double> runs, final List<Double> baselineRuns) {
        return runs == null || baselineRuns == null || spread(baselineRuns).median() == 0 ? "-" :
            String.format(Locale.ROOT, "%.2f", spread(runs).median() / spread(baselineRuns).median());
    }

    private static Spread spread(final List<Double> runs) {
        return Spread.summarize(runs.stream().mapToDouble(Double::doubleValue));
    }
}
