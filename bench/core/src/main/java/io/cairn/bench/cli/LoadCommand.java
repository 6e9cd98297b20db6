package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Result;
import io.cairn.bench.timeline.TimelineRecorder;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** A benchmark of an embedded engine: opens the engine, loads the keys, repeats the command's phases and writes the report. Not thread-safe. */
abstract class LoadCommand extends DirectoryCommand {
    /** One period of load, and the series in which its operations are recorded. */
    record Phase(String name, List<Series> series, Function<KeyChooser, PhaseOutcome> load) {
    }

    /** An open engine with all keys loaded, ready to be measured. */
    record Setup(DataDirectory directory, EmbeddedEngine engine, Bench bench) {
    }

    /** The option shared by commands that have closed-loop phases. */
    static final class ClosedPhases {
        @Option(names = "--operations-max", paramLabel = "N", defaultValue = "1m", converter = Converters.Count.class,
            description = "Maximum operations per closed-loop phase, to bound disk use (default: ${DEFAULT-VALUE}).")
        long operationsMax;

        Phase phase(final Bench bench, final String name, final List<Series> series, final OperationMix mix, final long inFlight, final long forNs) {
            return new Phase(name, series, keys -> bench.session().closedLoop(mix, keys, (int) inFlight, forNs, operationsMax));
        }
    }

    /** The measurements that a command returns for the report. */
    record Measured(
        List<Phase> phases, List<List<Result>> byRun, Map<String, Object> configuration, List<Baseline> baselines, List<String> findings) {
    }

    @Mixin
    EngineOptions engineOptions;

    @Mixin
    DataOptions data;

    @Mixin
    OutputOptions output;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Number of runs; the report gives median, lowest and highest (default: ${DEFAULT-VALUE}).")
    long runs;

    /** True if the report includes a timeline of each phase. */
    boolean hasTimelines;

    private TimelineRecorder timelines = TimelineRecorder.off();
    private GroupCommits groupCommits;

    void check() {
        data.check(spec.commandLine());
        engineOptions.check();
        output.check();
    }

    /** Disables automatic snapshots for benchmarks that take their own. Triggers set on the command line still apply. */
    void disableSnapshotTriggers() {
        List.of("entries", "bytes", "ratio", "interval").forEach(trigger -> engineOptions.overrides.putIfAbsent("snapshot.trigger." + trigger, "0"));
    }

    /** Opens and loads the engine, runs the measurement, writes the report, and returns the exit code. */
    int run(final long inFlightMax, final int batch, final Function<Setup, Measured> measurement) {
        check();
        try (progress; DataDirectory directory = DataDirectory.open(dataDirectory);
            TimelineRecorder recorder = hasTimelines ? TimelineRecorder.start() : TimelineRecorder.off()) {
            timelines = recorder;
            progress.show("opening the engine");
            try (EmbeddedEngine engine = EmbeddedEngine.open(directory.path(), engineOptions.settings())) {
                Bench.checkWindow(engine, inFlightMax);
                final double loadRate = batch == 1 ? 0 : loadUnbatched(engine);
                try (Bench bench = new Bench(engine, data, progress, batch);
                    GroupCommits baseline = new GroupCommits(directory.path(), Bench.recordBytes(data.bytes()))) {
                    groupCommits = baseline;
                    bench.loadRate(batch == 1 ? bench.load() : loadRate);
                    final Measured measured = measurement.apply(new Setup(directory, engine, bench));
                    final List<Series> series = series(measured.phases());
                    final List<Baseline> baselines = Stream.concat(measured.baselines().stream(), baseline.results().stream()).toList();
                    final Document document = timelines.addTo(bench.document(
                        spec.name(), directory, measured.configuration(), series, baselines, measured.byRun(), measured.findings()));
                    write(document);
                    return Bench.exitCode(series, bench.target());
                }
            }
        }
    }

    void write(final Document document) {
        output.write(out(), document);
    }

    /** Loads the keys with a separate, non-batching client and returns the rate in puts per second. */
    private double loadUnbatched(final EmbeddedEngine engine) {
        try (Bench loader = new Bench(engine, data, progress, 1)) {
            return loader.load();
        }
    }

    /**
     * Runs and records all phases {@code --runs} times.
     *
     * @param beforeRun measures the baselines before each run, or null. If it is given, the results also include the generator's jitter.
     *     Otherwise only the plain group commit is measured.
     */
    List<List<Result>> repeat(final Bench bench, final List<Phase> phases, final Runnable beforeRun) {
        bench.resetJitter();
        final List<List<Result>> byRun = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            if (beforeRun != null) {
                showRun(run, "baselines");
                beforeRun.run();
            }
            final List<Result> results = new ArrayList<>();
            final KeyChooser keys = data.chooser();
            for (final Phase phase : phases) {
                showRun(run, phase.name());
                final PhaseOutcome outcome = phase.load().apply(keys);
                final Histogram jitter = beforeRun == null ? null : bench.drainJitter();
                addTimeline(phase.name(), run, bench.isSynced(), bench.session());
                phase.series().forEach(series -> results.add(series.add(outcome, jitter)));
            }
            byRun.add(results);
            bench.endRun();
            if (beforeRun == null) {
                measureGroupCommit(bench, results);
            }
        }
        return byRun;
    }

    void addTimeline(final String phase, final int run, final boolean isSynced, final LoadSession session) {
        timelines.add(phase + ", run " + run, isSynced, true, session.trace());
    }

    void showRun(final int run, final String work) {
        show("run " + run + " of " + runs + ": " + work);
    }

    void show(final String work) {
        progress.show(work);
    }

    /** Measures the plain group commit beside the fsynced writes of one run, for as long as the longest series took. */
    void measureGroupCommit(final Bench bench, final List<Result> run) {
        final double seconds = run.stream().filter(result -> result.count() > 0).mapToDouble(result -> result.count() / result.achievedRate()).max()
            .orElse(0);
        groupCommits.measureAtRatesOf(run, bench.isSynced() ? "group" : "os", (long) (1e9 * seconds));
    }

    static List<Series> series(final List<Phase> phases) {
        return phases.stream().flatMap(phase -> phase.series().stream()).toList();
    }
}
