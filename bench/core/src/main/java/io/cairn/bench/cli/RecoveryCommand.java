package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Spread;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.wal.io.disk.FileTrees;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** {@code cairn-bench recovery}: measures the time to open an engine, depending on log length and state size. */
@Command(
    name = "recovery",
    description = {
        "Time to open after a clean close: from a snapshot of a state of a given size (beside cat of the same snapshot's files), and from a log of a "
            + "given number of commands without any snapshot (the replay rate). The page cache is dropped before each, if the system permits it; "
            + "the start of the JVM is not part of it, and its classes are loaded and compiled.",
        "Writes about three times the size of the state, and 200 bytes for each command of the log."
    })
final class RecoveryCommand extends LoadCommand {
    private static final String SNAPSHOTS = "snapshots";
    private static final String LOG = "wal";

    @Option(names = "--state-size", paramLabel = "SIZE", defaultValue = "256m", split = ",", converter = Converters.SizeBytes.class,
        description = "Bytes of keys and values in the state; several may be given (default: ${DEFAULT-VALUE}).")
    private List<Long> stateSizes;

    @Option(names = "--commands", paramLabel = "N", defaultValue = "2m", split = ",", converter = Converters.Count.class,
        description = "Commands in the log that is replayed; several may be given (default: ${DEFAULT-VALUE}).")
    private List<Long> commands;

    private final List<Result> results = new ArrayList<>();
    private final List<String> findings = new ArrayList<>();
    private final List<List<Result>> byRun = new ArrayList<>();
    private ColdCache.State cache = ColdCache.State.WARM;
    private String profile;
    private String durability;
    private Map<String, Object> description = Map.of();

    @Override
    public Integer call() {
        check();
        disableSnapshotTriggers();
        return inDirectory(directory -> {
            for (int run = 0; run < runs; run++) {
                byRun.add(new ArrayList<>());
            }
            for (final long size : stateSizes) {
                fromSnapshot(requireAbsent(directory.path().resolve("state-" + size)), size);
            }
            for (final long count : commands) {
                fromLog(requireAbsent(directory.path().resolve("log-" + count)), count);
            }
            final Map<String, Object> configuration = new LinkedHashMap<>(description);
            data.describe(configuration);
            configuration.remove("keys");
            configuration.put("runs", runs);
            configuration.put("pageCache", Figures.name(cache));
            final Document document = new Document("recovery", profile, durability, configuration, MachineFacts.collect(directory.path()), results,
                List.of(), byRun, Map.of("findings", findings));
            output.write(out(), document);
            return 0;
        });
    }

    /** Rejects an existing directory, because the measurement always deletes its directory afterwards. */
    private static Path requireAbsent(final Path directory) {
        if (Files.exists(directory)) {
            throw new BenchException(directory + " exists: give another --data-dir");
        }
        return directory;
    }

    private void fromSnapshot(final Path directory, final long size) throws IOException {
        final long keys = Math.max(1, size / (data.keyBytes + data.valueBytes));
        try {
            fill(directory, keys, keys, true);
            final long bytes = MachineFacts.directoryBytes(directory.resolve(SNAPSHOTS));
            final Opened opened = reopen(directory, SNAPSHOTS, "open", "from a snapshot of " + Figures.bytes(size), bytes);
            results.add(result("cat", "of the snapshot's files", bytes, opened.catsNs()));
            final long openNs = median(opened.opensNs());
            final long catNs = median(opened.catsNs());
            final Spread ratio = Spread.summarize(
                IntStream.range(0, byRun.size()).mapToDouble(i -> (double) opened.opensNs()[i] / opened.catsNs()[i]));
            findings.add("opening a state of " + Figures.bytes(size) + " (" + Figures.bytes(bytes) + " on disk) takes "
                + Figures.ratio((double) openNs / catNs) + " as long as cat of the snapshot's files (" + Figures.nanos(openNs) + " to "
                + Figures.nanos(catNs) + ", medians; run by run " + Figures.ratio(ratio.min()) + " to " + Figures.ratio(ratio.max()) + "; "
                + describeCache() + ")");
        } finally {
            FileTrees.delete(directory);
        }
    }

    private void fromLog(final Path directory, final long count) throws IOException {
        try {
            fill(directory, data.keys, count, false);
            final long bytes = MachineFacts.directoryBytes(directory.resolve(LOG));
            final Opened opened = reopen(directory, LOG, "replay", "of " + Figures.count(count) + " commands", count);
            results.add(result("cat", "of the log's files", bytes, opened.catsNs()));
            final long openNs = median(opened.opensNs());
            findings.add("replaying " + Figures.count(count) + " commands takes " + Figures.nanos(openNs) + ": "
                + Figures.count(count * 1e9 / openNs) + " commands/s, opening included (" + describeCache() + ")");
        } finally {
            FileTrees.delete(directory);
        }
    }

    /** The times to open the engine and to read its files with {@code cat}, one element per run. */
    private record Opened(long[] opensNs, long[] catsNs) {
    }

    /** In each run, times {@code cat} on the subdirectory {@code part} and then times opening the engine, both with a cold page cache. */
    private Opened reopen(final Path directory, final String part, final String operation, final String mode, final long units) throws IOException {
        final Opened opened = new Opened(new long[byRun.size()], new long[byRun.size()]);
        for (int run = 0; run < runs; run++) {
            progress.show(operation + ' ' + mode + ": run " + (run + 1) + " of " + runs);
            ColdCache.drop(filesBelow(directory));
            opened.catsNs()[run] = Math.max(1, ColdCache.catNs(filesBelow(directory.resolve(part))));
            cache = ColdCache.drop(filesBelow(directory));
            try (EmbeddedEngine engine = EmbeddedEngine.open(directory, engineOptions.settings())) {
                opened.opensNs()[run] = engine.openNs();
            }
            byRun.get(run).add(result(operation, mode, units, opened.opensNs()[run]));
        }
        results.add(result(operation, mode, units, opened.opensNs()));
        return opened;
    }

    private String describeCache() {
        return switch (cache) {
            case DROPPED -> "page cache dropped";
            case ADVISED -> "files advised out of the page cache";
            case WARM -> "page cache warm: this system does not permit dropping it";
        };
    }

    private void fill(final Path directory, final long keys, final long count, final boolean isSnapshotTaken) throws IOException {
        final DataOptions own = DataOptions.create(keys, data.keyBytes, data.valueBytes, data.distribution, data.seed);
        require(keys <= Integer.MAX_VALUE, "a state of " + keys + " keys is more than this benchmark loads");
        try (EmbeddedEngine engine = EmbeddedEngine.open(directory, engineOptions.settings());
            Bench bench = new Bench(engine, own, progress, 1)) {
            profile = engine.profile();
            durability = Figures.name(engine.durability());
            description = engine.describe();
            ThreadChoice.of(engine.engine().configuration(), false, true).warning().filter(warning -> !findings.contains(warning))
                .ifPresent(findings::add);
            if (isSnapshotTaken) {
                bench.load();
                progress.show("taking a snapshot");
                final SnapshotLoop snapshots = new SnapshotLoop(engine);
                snapshots.run();
                snapshots.await();
            } else {
                progress.show("writing a log of " + Figures.count(count) + " commands");
                bench.session().closedLoop(OperationMix.only(LoadOperation.PUT), own.chooser(), 4_096, TimeUnit.HOURS.toNanos(2), count)
                    .requireSuccess("writing the log");
            }
        }
    }

    private static Histogram histogram(final long[] timesNs) {
        final Histogram histogram = LatencyRecorder.newHistogram();
        Arrays.stream(timesNs).forEach(nanos -> histogram.recordValue(Math.min(nanos, LatencyRecorder.HIGHEST_NS)));
        return histogram;
    }

    private static long median(final long[] timesNs) {
        return histogram(timesNs).getValueAtPercentile(50);
    }

    private static Result result(final String operation, final String mode, final long units, final long... timesNs) {
        return new Result(
            operation, mode, null, units * 1e9 / Math.max(1, median(timesNs)), timesNs.length, Latency.fromHistogram(histogram(timesNs)), null,
            Map.of("unitsPerOperation", units, Result.RATE_UNIT, "replay".equals(operation) ? "commands" : Result.BYTES));
    }

    private static List<Path> filesBelow(final Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }
}
