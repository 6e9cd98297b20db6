package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Converters;
import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.cli.DataOptions;
import io.cairn.bench.cli.Failures;
import io.cairn.bench.cli.OutputOptions;
import io.cairn.bench.cli.Progress;
import io.cairn.bench.peers.capacity.CapacityPlan;
import io.cairn.bench.peers.capacity.CapacityRun;
import io.cairn.bench.peers.service.StoreWorker;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Spread;
import io.cairn.engine.config.ConfigKeys;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * {@code cairn-bench capacity}: restart time, disk, memory and data larger than memory, beside RocksDB and LMDB.
 */
@Command(
    name = "capacity",
    description = {
        "Measures restart time, disk and memory use, and data larger than memory, beside RocksDB and LMDB. Each store runs in a new JVM with "
            + "a heap of 128 MiB (more from 2 GiB of data on), without fsync, on the data of the service workload (360 bytes a "
            + "row), loaded in batches of 200.",
        "Rows: open (launch to first get, after a clean close and after SIGKILL), space (peak disk and memory during overwrites, and after "
            + "deleting 90 %%), memory (load, gets and a mix under a memory limit), large (Cairn only: load in key order, open, verify and back "
            + "up under that limit). Minutes each."
    })
final class CapacityCommand implements Callable<Integer> {
    private static final long KEYS_MAX = 1_000_000_000;
    private static final long MEMORY_MIN = 256 << 20;
    private static final int COUNT_MAX = 1_000;

    @Spec
    private CommandSpec spec;

    @Option(names = "--rows", paramLabel = "NAME", split = ",", defaultValue = "open,space,memory",
        description = "Some of open, space, memory and large (default: ${DEFAULT-VALUE}).")
    private List<String> rows;

    @Option(names = "--only", paramLabel = "NAME", split = ",", defaultValue = "cairn,rocksdb,lmdb",
        description = "Measure only these products (default: ${DEFAULT-VALUE}).")
    private List<String> products;

    @Option(names = "--keys", paramLabel = "N", defaultValue = "1m", converter = Converters.Count.class,
        description = "open, space: keys in the store (default: ${DEFAULT-VALUE}).")
    private long keys;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "10k", converter = Converters.Count.class,
        description = "open: puts per second before the kill (default: ${DEFAULT-VALUE}).")
    private long rate;

    @Option(names = "--kill-after", paramLabel = "TIME", defaultValue = "30s", converter = Converters.DurationNs.class,
        description = "open: time of those puts; several runs are killed between half of it and all (default: ${DEFAULT-VALUE}).")
    private long steadyNs;

    @Option(names = "--overwrites", paramLabel = "N", defaultValue = "10",
        description = "space: how often every key is overwritten (default: ${DEFAULT-VALUE}).")
    private int overwrites;

    @Option(names = "--idle", paramLabel = "TIME", defaultValue = "60s", converter = Converters.DurationNs.class,
        description = "space: pause after the deletes (default: ${DEFAULT-VALUE}).")
    private long idleNs;

    @Option(names = "--size", paramLabel = "SIZE", defaultValue = "2g", converter = Converters.SizeBytes.class,
        description = "memory, large: keys and values to load (default: ${DEFAULT-VALUE}).")
    private long sizeBytes;

    @Option(names = "--memory", paramLabel = "SIZE", defaultValue = "1g", converter = Converters.SizeBytes.class,
        description = "memory, large: limit of the store's control group, page cache included (default: ${DEFAULT-VALUE}).")
    private long memoryBytes;

    @Option(names = "--no-cgroup", description = "memory, large: make no control group, because this command already runs under a limit.")
    private boolean isLimitedAlready;

    @Option(names = "--threads", paramLabel = "N", defaultValue = "4", description = "memory: threads that get and put (default: ${DEFAULT-VALUE}).")
    private int threads;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "6s", converter = Converters.DurationNs.class,
        description = "memory: time of each recorded phase, after twice as long a warm-up; the mix is then sustained for 40 times as long "
            + "(default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = "--load-limit", paramLabel = "TIME", defaultValue = "30min", converter = Converters.DurationNs.class,
        description = "memory: cut off the load of RocksDB or LMDB after this time, report its rate and share so far, and skip its other phases "
            + "(default: ${DEFAULT-VALUE}).")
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
        final Progress progress = new Progress();
        try (DataDirectory directory = DataDirectory.open(dataDirectory)) {
            final CapacityRun run = new CapacityRun(plan, Files.createTempDirectory(directory.path(), "capacity-bench"), progress::say, line -> {
                progress.done();
                spec.commandLine().getErr().println(line);
                spec.commandLine().getErr().flush();
            });
            try {
                for (final String row : CapacityRun.ROWS.stream().filter(rows::contains).toList()) {
                    run.run(row, products.stream().distinct().toList());
                }
            } finally {
                progress.done();
                report(run, directory);
            }
            run.failures().stream().filter(failure -> failure.startsWith("cairn ")).findFirst().ifPresent(failure -> {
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
            require(StoreWorker.PRODUCTS.contains(name), "--only " + name + ": there are " + String.join(", ", StoreWorker.PRODUCTS)));
        require(!rows.contains("large") || products.contains("cairn"), "--rows large measures only Cairn: add it to --only");
        require(keys <= KEYS_MAX, "--keys " + keys + " is more than 1,000,000,000");
        require(sizeBytes >= StoreWorker.ENTRY_BYTES && sizeBytes <= 256L << 30, "--size " + sizeBytes + " is not between one row and 256g");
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
            settings);
    }

    private void require(final boolean isRight, final String otherwise) {
        DataOptions.require(spec.commandLine(), isRight, otherwise);
    }

    private void report(final CapacityRun run, final DataDirectory directory) throws IOException {
        final PrintWriter out = spec.commandLine().getOut();
        final String cell = runs == 1 ? " %10s" : " %32s";
        final List<String> columns = products.stream().distinct().toList();
        if (!run.figures().isEmpty()) {
            out.printf("%-48s", "");
            columns.forEach(product -> out.printf(cell, product));
            out.println();
        }
        run.figures().forEach((figure, values) -> {
            out.printf("%-48s", figure);
            columns.forEach(product -> out.printf(cell, summary(values.getOrDefault(product, List.of()))));
            out.println();
        });
        run.failures().forEach(failure -> out.println("failed: " + failure));
        if (directory.isInMemory()) {
            out.println("the data directory is in memory: its files count against the memory limit");
        }
        if (json != null) {
            final Map<String, Object> document = new LinkedHashMap<>();
            document.put("command", "capacity");
            document.put("arguments", spec.root().commandLine().getParseResult().originalArgs());
            document.put("machine", MachineFacts.of(directory.path()));
            document.put("figures", run.figures());
            document.put("failures", run.failures());
            Files.writeString(json, Json.write(document));
            out.println("written: " + json);
        }
        out.flush();
    }

    private static String summary(final List<Double> values) {
        if (values.isEmpty()) {
            return "-";
        }
        final Spread spread = Spread.of(values.stream().mapToDouble(Double::doubleValue));
        return String.format(Locale.ROOT, values.size() == 1 ? "%,.0f" : "%,.0f (%,.0f to %,.0f)", spread.median(), spread.min(), spread.max());
    }
}
