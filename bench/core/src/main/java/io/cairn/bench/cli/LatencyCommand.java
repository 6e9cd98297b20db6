package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.Series;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Differences;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Spread;
import io.cairn.engine.config.ConfigKeys;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** {@code cairn-bench latency}: measures put and get latency of an embedded engine in open and closed loops, along with the machine's baselines. */
@Command(
    name = "latency",
    description = {
        "The main benchmark: latency percentiles of put and get on an embedded engine in a real directory, at a fixed rate (open loop, timed from "
            + "the intended send time) and one after the other (closed loop), beside this machine's baselines from the same run.",
        "The report lists the worst spikes with their causes; --html plots latency over time above the engine's events, GC and host pauses.",
        "The last row repeats the puts at a fixed rate through snapshots that the engine starts and paces by itself.",
        "By default: a million keys of 16 bytes with values of 100 bytes, 10,000 operations per second, 3 runs; about three minutes."
    })
final class LatencyCommand extends LoadCommand {
    private static final long WARM_UP_OPERATIONS_MAX = 1_500_000;
    /** The interval between snapshots is this multiple of {@code --duration}, in whole seconds. Three runs then take about a minute by default. */
    private static final double INTERVAL_PER_DURATION = 2.3;

    /** The phases of a run, in execution order. */
    private enum Row {
        PUT_OPEN(LoadOperation.PUT, true),
        PUT_CLOSED(LoadOperation.PUT, false),
        GET_OPEN(LoadOperation.GET, true),
        GET_CLOSED(LoadOperation.GET, false),
        PUT_SNAPSHOT(LoadOperation.PUT, true);

        final int operation;
        final boolean isOpen;

        Row(final int operation, final boolean isOpen) {
            this.operation = operation;
            this.isOpen = isOpen;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    @Mixin
    private ClosedPhases closed;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "10k", converter = Converters.Count.class,
        description = "Operations per second in the open loop (default: ${DEFAULT-VALUE}).")
    private long rate;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Time of each phase: put and get, open and closed (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "2s", converter = Converters.DurationNs.class,
        description = "Unrecorded time of each phase, repeated until compilation has settled (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Option(names = "--in-flight", paramLabel = "N", defaultValue = "1", converter = Converters.Count.class,
        description = "Operations in flight in the closed loop (default: ${DEFAULT-VALUE}).")
    private long inFlight;

    @Option(names = "--rows", paramLabel = "NAME", split = ",", defaultValue = "put-open,put-closed,get-open,get-closed,put-snapshot",
        description = "Measure only these phases; put-snapshot brings put-open with it (default: ${DEFAULT-VALUE}).")
    private List<Row> rows;

    @Option(names = "--no-timeline", description = "Record no timeline and list no spikes: run without JFR and the pause detector.")
    private boolean isWithoutTimeline;

    private boolean hasSnapshotRow;

    @Override
    public Integer call() {
        requireAtMost("--rate", rate, 100_000_000);
        requireAtMost("--runs", runs, 1_000);
        require(!rows.isEmpty(), "--rows is empty");
        hasSnapshotRow = rows.contains(Row.PUT_SNAPSHOT);
        rows = rows.stream().map(row -> row == Row.PUT_SNAPSHOT ? Row.PUT_OPEN : row).distinct().sorted().toList();
        hasTimelines = !isWithoutTimeline;
        // No write arrives during the gets and the baselines. An idle engine's snapshot would slow the baselines, which must be the machine's own.
        engineOptions.setDefault(ConfigKeys.SNAPSHOT_TRIGGER_IDLE, "0");
        return run(inFlight, 1, this::measure);
    }

    private Measured measure(final Setup setup) {
        final Bench bench = setup.bench();
        final List<Phase> phases = rows.stream().map(row -> phase(bench, row)).toList();
        try (Baselines meter = new Baselines(setup.directory().path(), Bench.recordBytes(data.bytes()), 1, durationNs)) {
            final String durability = Figures.name(setup.engine().durability());
            final List<Result> synced = series(phases).stream().map(Series::result).filter(put -> put.waitsForFsync(durability)).toList();
            synced.forEach(put -> meter.groupCommits().prepare(put.rate(), durationNs));
            snapshotLoadedKeys(setup.engine());
            bench.session().detectPauses(hasTimelines);
            warmUp(bench.session());
            final List<List<Result>> byRun = repeat(bench, phases, () -> {
                meter.measureSlice();
                meter.measureRate(rate);
                meter.groupCommits().measureAtRatesOf(synced, durability, durationNs);
            });
            final List<Baseline> baselines = meter.results();
            final List<String> findings = new ArrayList<>();
            for (int i = 0; i < synced.size(); i++) {
                final int row = i;
                findings.addAll(compareWithGroupCommit(
                    byRun.stream().map(results -> results.get(row)).toList(), Baseline.groupCommitRuns(baselines, synced.get(i), durability)));
            }
            findings.addAll(findings(setup.engine(), setup.directory(), series(phases), baselines));
            final Map<String, Object> configuration = Json.object("rate", rate, "durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs),
                "runs", runs, "inFlight", inFlight, "operationsMax", closed.operationsMax);
            final Measured measured = new Measured(phases, byRun, configuration, baselines, findings);
            return hasSnapshotRow ? withSnapshotRow(setup, measured) : measured;
        }
    }

    /** Opens the store again with a lower trigger, which would have disturbed the other rows, and adds the row to their results. */
    private Measured withSnapshotRow(final Setup setup, final Measured others) {
        final long intervalSeconds = Math.max(1, Math.round(INTERVAL_PER_DURATION * durationNs / 1e9));
        final String interval = ConfigKeys.SNAPSHOT_TRIGGER_INTERVAL.name();
        progress.show("opening the engine again");
        setup.bench().close();
        setup.engine().close();
        engineOptions.overrides.put(interval, intervalSeconds + "s");
        try (EmbeddedEngine engine = EmbeddedEngine.open(setup.directory().path(), engineOptions.settings());
            Bench bench = new Bench(engine, data, progress, 1)) {
            bench.session().detectPauses(hasTimelines);
            final SnapshotCycles cycles = new SnapshotCycles(engine, bench.session(), rate, TimeUnit.SECONDS.toNanos(intervalSeconds));
            final Series series = new Series("put", LoadOperation.PUT, rate, Map.of(Result.VARIANT, Result.THROUGH_SNAPSHOT));
            final Phase phase = new Phase(series.name(), List.of(series), cycles::runCycle);
            progress.show("warming up: " + phase.name());
            cycles.warmUp(data.chooser());
            final List<Result> through = repeat(bench, List.of(phase), () -> { }).stream().map(results -> results.get(0)).toList();
            Bench.exitCode(List.of(series), bench.target());

            final List<String> findings = new ArrayList<>(others.findings());
            findings.add(phase.name() + ": " + interval + " was set to " + intervalSeconds + "s for this row, to get a snapshot in each run");
            findings.add(String.format(Locale.ROOT, "%s: compilation took %.0f %% of a core", phase.name(),
                100 * ((Number) series.result().extraFields().get(Result.COMPILER_CORES)).doubleValue()));
            findings.addAll(compareWithoutSnapshot(through, others.byRun().stream().map(results -> results.get(0)).toList()));
            findings.addAll(series.result().rateWarnings());
            final List<List<Result>> byRun =
                IntStream.range(0, through.size()).mapToObj(run -> append(others.byRun().get(run), through.get(run))).toList();
            return new Measured(append(others.phases(), phase), byRun, others.configuration(), others.baselines(), findings);
        }
    }

    private static List<String> compareWithoutSnapshot(final List<Result> through, final List<Result> without) {
        return Stream.of("p50", "p99", "p99.9").map(key -> through.get(0).label() + ": " + key + " is "
            + MetricComparison.of(key, through, without, List.of(), Differences.TOLERANCE_PERCENT).describeAgainst("without")).toList();
    }

    private static <T> List<T> append(final List<T> list, final T last) {
        return Stream.concat(list.stream(), Stream.of(last)).toList();
    }

    private Phase phase(final Bench bench, final Row row) {
        final String name = LoadOperation.name(row.operation);
        final OperationMix mix = OperationMix.only(row.operation);
        final Series series = row.isOpen ? new Series(name, row.operation, rate, Map.of()) :
            new Series(name, row.operation, null, Map.of("inFlight", inFlight));
        return row.isOpen ? new Phase(series.name(), List.of(series), keys -> bench.session().openLoop(mix, keys, rate, durationNs)) :
            closed.phase(bench, series.name(), List.of(series), mix, inFlight, durationNs);
    }

    /** The log of the load would otherwise trigger a snapshot in one of the runs, before the code that writes it has been compiled. */
    private void snapshotLoadedKeys(final EmbeddedEngine engine) {
        progress.show("taking a snapshot of the loaded keys");
        final SnapshotLoop snapshot = new SnapshotLoop(engine);
        snapshot.run();
        snapshot.await();
    }

    /** Each round has all operations, because they share code: compiled for only one of them, it would be compiled again in the first run. */
    private void warmUp(final LoadSession session) {
        final List<WarmUp.Round<RuntimeException>> parts = new ArrayList<>();
        for (final int operation : rows.stream().map(row -> row.operation).distinct().toList()) {
            final OperationMix mix = OperationMix.only(operation);
            parts.add(() -> {
                progress.show("warming up: " + LoadOperation.name(operation));
                session.openLoop(mix, data.chooser(), rate, warmUpNs);
            });
            parts.add(() -> session.closedLoop(mix, data.chooser(), (int) inFlight, warmUpNs, WARM_UP_OPERATIONS_MAX));
        }
        WarmUp.untilCompiled(warmUpNs, parts);
    }

    private static List<String> compareWithGroupCommit(final List<Result> puts, final List<Latency> baselineRuns) {
        final List<String> findings = new ArrayList<>();
        for (final String key : baselineRuns.isEmpty() ? List.<String>of() : List.of("p50", "p90", "p99")) {
            final Spread baseline = Spread.summarize(baselineRuns.stream().mapToDouble(run -> run.percentile(key)));
            final MetricComparison comparison = MetricComparison.ofBaseline(key, puts, baseline, MetricComparison.fewestCalls(puts.stream()));
            findings.add(puts.get(0).label() + ": " + key + " is " + comparison.describeAgainst("of a plain group commit"));
        }
        return findings;
    }

    private List<String> findings(
        final EmbeddedEngine engine, final DataDirectory directory, final List<Series> series, final List<Baseline> baselines) {
        final List<String> findings = new ArrayList<>();
        final Result closedPut = rows.contains(Row.PUT_CLOSED) ? series.get(rows.indexOf(Row.PUT_CLOSED)).result() : null;
        for (final Baseline baseline : baselines) {
            final boolean isAnchor = switch (engine.durability()) {
                case GROUP -> Baseline.FSYNC.equals(baseline.name());
                case OS, INTERVAL -> Baseline.RING_ROUND_TRIP.equals(baseline.name());
            };
            findings.addAll(isAnchor && closedPut != null ? baseline.compareMedian(closedPut) : List.of());
            if (Baseline.JITTER.equals(baseline.name())) {
                findings.add("the machine kept a spinning thread waiting for over 100 µs "
                    + Figures.count(((Number) baseline.extraFields().get("gapsOver100MicrosPerSecond")).doubleValue())
                    + " times a second: tails below that cannot be told from the machine's own");
            }
        }
        for (final Series one : series) {
            final Result result = one.result();
            findings.addAll(result.rateWarnings());
            for (final Baseline baseline : baselines) {
                if (!result.isRead() && result.rate() != null && Baseline.RING_AT_RATE.equals(baseline.name())) {
                    findings.add(result.label() + ": 99 % within " + Figures.nanos(result.latency().p99())
                        + "; two threads that do nothing but hand messages to each other at that rate: " + Figures.nanos(baseline.latency().p99()));
                }
            }
        }
        if (directory.isInMemory()) {
            findings.add(MachineFacts.IN_MEMORY + ": fsync reaches no disk, group durability means nothing here");
        }
        return findings;
    }
}
