package io.cairn.bench.cli;

import io.cairn.bench.baseline.MemoryBaseline;
import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.CompilerRepeats;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Differences;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.LatencyConclusion;
import io.cairn.bench.report.LatencyScreen;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Spread;
import io.cairn.bench.report.TextReport;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** {@code cairn-bench latency}: measures gets and puts of an embedded engine and of a cluster, beside RocksDB and the machine's baselines. */
@Command(
    name = "latency",
    description = {
        "The first benchmark to run: p50, p99 and p99.9 of a get, a put without fsync, a put with fsync, that put through a snapshot, and a put "
            + "replicated to three members. Beside each stands its floor, and beside the first four RocksDB, from the same run.",
        "It prints one screen and writes a page. The page, --json and --verbose add calls at a fixed rate, each run, and the worst spikes with "
            + "their causes.",
        "By default: a million keys of 16 bytes with values of 100 bytes, and 3 runs; under two minutes."
    })
final class LatencyCommand extends LoadCommand {
    private static final long WARM_UP_OPERATIONS_MAX = 1_500_000;
    /** The interval between snapshots is this multiple of {@code --duration}, in whole seconds. */
    private static final double INTERVAL_PER_DURATION = 2.3;
    /** The default time of a closed loop that waits for no fsync, which is enough for tens of thousands of calls. */
    private static final long SHORT_DURATION_NS = TimeUnit.MILLISECONDS.toNanos(400);
    /** No round of a warm-up starts after this multiple of {@code --warm-up}. */
    private static final int WARM_UP_FACTOR_MAX = 12;
    /** The cluster has much more code to compile. Its warm-up goes on until the command has taken this long, which leaves time to end. */
    private static final long CLUSTER_WARM_UP_END_NS = TimeUnit.SECONDS.toNanos(90);
    private static final OperationMix PUTS = OperationMix.only(LoadOperation.PUT);

    /** The rows, in the order of the results. Those up to {@link #GET_CLOSED} take turns in each run, and each later one is a step of its own. */
    private enum Row {
        PUT_OPEN(LoadOperation.PUT, true),
        PUT_CLOSED(LoadOperation.PUT, false),
        GET_OPEN(LoadOperation.GET, true),
        GET_CLOSED(LoadOperation.GET, false),
        PUT_SNAPSHOT(LoadOperation.PUT, true),
        PUT_CLOSED_SNAPSHOT(LoadOperation.PUT, false),
        PUT_NO_FSYNC(LoadOperation.PUT, false),
        PUT_REPLICATED(LoadOperation.PUT, false);

        final int operation;
        final boolean isOpen;

        Row(final int operation, final boolean isOpen) {
            this.operation = operation;
            this.isOpen = isOpen;
        }

        boolean isStep() {
            return compareTo(GET_CLOSED) > 0;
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

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "1s", converter = Converters.DurationNs.class,
        description = "Time of each phase (default: ${DEFAULT-VALUE}, or 400ms for a closed loop that meets no fsync and no snapshot).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "300ms", converter = Converters.DurationNs.class,
        description = "Unrecorded time of each phase, repeated until compilation has settled (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Option(names = "--in-flight", paramLabel = "N", defaultValue = "1", converter = Converters.Count.class,
        description = "Operations in flight in the closed loop (default: ${DEFAULT-VALUE}).")
    private long inFlight;

    @Option(names = "--rows", paramLabel = "NAME", split = ",",
        defaultValue = "put-open,put-closed,get-open,get-closed,put-closed-snapshot,put-no-fsync,put-replicated",
        description = "Measure and show only these: ${COMPLETION-CANDIDATES}. put-snapshot brings put-open with it, and put-closed-snapshot brings "
            + "put-closed (default: all but put-snapshot, and the screen shows the closed loops).")
    private List<Row> rows;

    @Option(names = "--no-timeline", description = "Record no timeline and list no spikes: run without JFR and the pause detector.")
    private boolean isWithoutTimeline;

    @Option(names = "--no-rocksdb", description = "Do not measure RocksDB.")
    private boolean isWithoutRocks;

    @Option(names = "--verbose", description = "Print the details below the answer.")
    private boolean isVerbose;

    private final Map<Row, Phase> phases = new LinkedHashMap<>();
    private final Map<Row, List<Result>> results = new LinkedHashMap<>();
    private final List<Baseline> baselines = new ArrayList<>();
    private final List<String> findings = new ArrayList<>();
    /** The rows that take turns in the first step. */
    private List<Row> first;
    private Durability durability;
    private long shortDurationNs;
    /** The closed loops, which are the answer, have their own allowance. It grows with each step, so that the first cannot use it all. */
    private CompilerRepeats repeats;
    private CompilerRepeats openRepeats;
    private RocksRuns rocks;
    private Path scratch;
    private String clusterObstacle;
    private int step;
    private long startNs;

    @Override
    public Integer call() {
        startNs = System.nanoTime();
        requireAtMost("--rate", rate, 100_000_000);
        requireAtMost("--runs", runs, 1_000);
        require(!rows.isEmpty(), "--rows is empty");
        hasTimelines = !isWithoutTimeline;
        // No write arrives during the gets and the baselines. An idle engine's snapshot would slow the baselines, which must be the machine's own.
        engineOptions.setDefault(ConfigKeys.SNAPSHOT_TRIGGER_IDLE, "0");
        durability = engineOptions.settings().conclude().choice(ConfigKeys.DURABILITY, Durability.class);
        rows = rows.stream().flatMap(this::withCompanion).distinct().sorted().toList();
        first = rows.stream().filter(row -> !row.isStep()).toList();
        shortDurationNs = isGiven("--duration") ? durationNs : SHORT_DURATION_NS;
        repeats = new CompilerRepeats(2 * durationNs);
        openRepeats = new CompilerRepeats(durationNs);
        return run(inFlight, 1, this::measure);
    }

    private Stream<Row> withCompanion(final Row row) {
        return switch (row) {
            case PUT_SNAPSHOT -> Stream.of(Row.PUT_OPEN, row);
            case PUT_CLOSED_SNAPSHOT -> Stream.of(Row.PUT_CLOSED, row);
            case PUT_NO_FSYNC -> Stream.of(durability == Durability.OS ? Row.PUT_CLOSED : row);
            default -> Stream.of(row);
        };
    }

    private Measured measure(final Setup setup) {
        try (RocksRuns peer = findRocks()) {
            rocks = peer;
            scratch = setup.directory().scratch("others");
            measureInTurns(setup);
            setup.bench().close();
            runStep(Row.PUT_CLOSED_SNAPSHOT, () -> measureThroughRequestedSnapshots(setup.engine()));
            setup.engine().close();
            runStep(Row.PUT_SNAPSHOT, () -> measureThroughOwnSnapshots(setup.directory()));
            runStep(Row.PUT_NO_FSYNC, () -> measureWithoutFsync(setup.directory()));
        } catch (final IOException ex) {
            throw new BenchException(setup.directory().path() + " cannot be written: " + Failures.reason(ex), ex);
        }
        runStep(Row.PUT_REPLICATED, this::measureReplicated);
        findings.add("runs that met the compiler and were repeated: " + (repeats.count() + openRepeats.count()));
        final List<Row> measured = rows.stream().filter(results::containsKey).toList();
        final List<List<Result>> byRun =
            IntStream.range(0, (int) runs).mapToObj(run -> measured.stream().map(row -> results.get(row).get(run)).toList()).toList();
        final Map<String, Object> configuration = Json.object("rate", rate, "durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs),
            "shortDurationMs", TimeUnit.NANOSECONDS.toMillis(shortDurationNs), "runs", runs, "inFlight", inFlight,
            "operationsMax", closed.operationsMax);
        return new Measured(measured.stream().map(phases::get).toList(), byRun, configuration, baselines, findings);
    }

    private RocksRuns findRocks() {
        if (isWithoutRocks || rows.stream().allMatch(row -> row.isOpen || row == Row.PUT_REPLICATED)) {
            return RocksRuns.without(isWithoutRocks ? "--no-rocksdb" : "no row has it");
        }
        if (inFlight > 1 || durability == Durability.INTERVAL) {
            return RocksRuns.without(inFlight > 1 ? "its calls block, so a thread has only one in flight" : "it has no fsync at an interval");
        }
        return RocksRuns.find(data);
    }

    private void runStep(final Row row, final Runnable measurement) {
        if (rows.contains(row)) {
            step++;
            repeats.extend(durationNs);
            measurement.run();
        }
    }

    @Override
    void show(final String work) {
        progress.show("step " + (step + 1) + " of " + (1 + rows.size() - first.size()) + ", " + work);
    }

    @Override
    void write(final Document document) {
        final List<String> details = isGiven("--rows") ? List.of() :
            document.results().stream().filter(result -> result.rate() != null).map(Result::label).toList();
        final Document whole =
            rocks.addTo(document).withField(LatencyConclusion.DETAILS, details).withField(LatencyConclusion.NOT_MEASURED, clusterObstacle);
        output.write(out(), whole, isVerbose ? TextReport::render : LatencyScreen::render, true);
    }

    private void measureInTurns(final Setup setup) {
        final Bench bench = setup.bench();
        final List<Phase> inTurns = first.stream().map(row -> phase(bench, row)).toList();
        final Map<Row, Series> rocksSeries = new LinkedHashMap<>();
        first.stream().filter(row -> !row.isOpen && rocks.isPresent()).forEach(row -> rocksSeries.put(row, series(row, LatencyConclusion.PEER)));
        final BaselineRuns memoryRuns = new BaselineRuns();
        try (Baselines meter = new Baselines(setup.directory().path(), Bench.recordBytes(data.bytes()), 1, shortDurationNs / 2);
            MemoryBaseline memory = new MemoryBaseline(data.keys, (int) data.valueBytes)) {
            final String level = Figures.name(durability);
            final List<Result> synced = series(inTurns).stream().map(Series::result).filter(put -> put.waitsForFsync(level)).toList();
            synced.forEach(put -> meter.groupCommits().prepare(put.rate(), durationNs));
            snapshotLoadedKeys(setup.engine());
            if (!rocksSeries.isEmpty()) {
                openRocks(durability);
            }
            bench.session().detectPauses(hasTimelines);
            warmUp(bench.session(), first);
            final List<List<Result>> byRun = record(bench, first, inTurns, keys -> {
                meter.measureSlice();
                memory.measure(keys, shortDurationNs / 4);
                memoryRuns.endRun(memory.histogram());
                meter.groupCommits().measureAtRatesOf(synced, level, durationNs);
                rocksSeries.forEach((row, series) -> measureRocks(row, series, keys));
            });
            baselines.addAll(meter.results());
            baselines.add(memoryRuns.addTo(Baseline.of(Baseline.MEMORY_COPY, memory.histogram())));
            for (int i = 0; i < synced.size(); i++) {
                final int row = i;
                findings.addAll(compareWithGroupCommit(
                    byRun.stream().map(run -> run.get(row)).toList(), Baseline.groupCommitRuns(baselines, synced.get(i), level)));
            }
            findings.addAll(findings(setup.engine(), setup.directory(), series(inTurns)));
        }
    }

    /** Runs the phases of these rows and keeps their results. Before each run, the others take their turn, with the same sequence of keys. */
    private List<List<Result>> record(final Bench bench, final List<Row> ofRows, final List<Phase> ofPhases, final Consumer<KeyChooser> others) {
        final List<List<Result>> byRun = repeat(bench, ofPhases, () -> others.accept(data.chooser()));
        for (int i = 0; i < ofRows.size(); i++) {
            final int index = i;
            phases.put(ofRows.get(i), ofPhases.get(i));
            results.put(ofRows.get(i), byRun.stream().map(run -> run.get(index)).toList());
        }
        return byRun;
    }

    private void openRocks(final Durability level) {
        show("preparing RocksDB");
        rocks.open(scratch.resolve("rocksdb"), level == Durability.GROUP, hasTimelines);
    }

    private void measureRocks(final Row row, final Series series, final KeyChooser keys) {
        rocks.add(series, repeats.run(() -> load(rocks.session(), row, keys)));
    }

    /** A snapshot's rare paths are compiled again and again, in a service too. So its runs are not repeated for that. */
    private void measureThroughRequestedSnapshots(final EmbeddedEngine engine) {
        try (Bench bench = new Bench(engine, data, progress, 1)) {
            bench.session().detectPauses(hasTimelines);
            final Series series = series(Row.PUT_CLOSED_SNAPSHOT, Result.THROUGH_SNAPSHOT);
            final Series rocksSeries = series(Row.PUT_CLOSED_SNAPSHOT, LatencyConclusion.PEER_THROUGH_FLUSH);
            show("warming up: " + series.name());
            throughSnapshot(engine, bench, data.chooser(), warmUpNs);
            if (rocks.isPresent()) {
                throughFlush(data.chooser(), warmUpNs);
            }
            final Phase phase = new Phase(series.name(), List.of(series), keys -> throughSnapshot(engine, bench, keys, durationNs));
            record(bench, List.of(Row.PUT_CLOSED_SNAPSHOT), List.of(phase), keys -> {
                if (rocks.isPresent()) {
                    rocks.add(rocksSeries, throughFlush(keys, durationNs));
                }
            });
            Bench.exitCode(List.of(series), bench.target());
            compareWithoutSnapshot(Row.PUT_CLOSED_SNAPSHOT, Row.PUT_CLOSED);
        }
    }

    private PhaseOutcome throughSnapshot(final EmbeddedEngine engine, final Bench bench, final KeyChooser keys, final long forNs) {
        final SnapshotLoop snapshot = new SnapshotLoop(engine);
        final PhaseOutcome outcome = bench.session().closedLoop(PUTS, keys, (int) inFlight, forNs, closed.operationsMax, snapshot);
        snapshot.await();
        return outcome;
    }

    private PhaseOutcome throughFlush(final KeyChooser keys, final long forNs) {
        final List<CompletableFuture<Void>> flush = new ArrayList<>(1);
        try {
            return rocks.session().closedLoop(PUTS, keys, 1, forNs, closed.operationsMax, () -> flush.add(rocks.startFlush()));
        } finally {
            flush.forEach(CompletableFuture::join);
        }
    }

    /** Opens the store again with a lower trigger, which would have disturbed the other rows. */
    private void measureThroughOwnSnapshots(final DataDirectory directory) {
        final long intervalSeconds = Math.max(1, Math.round(INTERVAL_PER_DURATION * durationNs / 1e9));
        final String interval = ConfigKeys.SNAPSHOT_TRIGGER_INTERVAL.name();
        try (EmbeddedEngine engine = openAgain(directory, interval, intervalSeconds + "s"); Bench bench = new Bench(engine, data, progress, 1)) {
            bench.session().detectPauses(hasTimelines);
            final SnapshotCycles cycles = new SnapshotCycles(engine, bench.session(), rate, TimeUnit.SECONDS.toNanos(intervalSeconds));
            final Series series = series(Row.PUT_SNAPSHOT, Result.THROUGH_SNAPSHOT);
            show("warming up: " + series.name());
            cycles.warmUp(data.chooser());
            record(bench, List.of(Row.PUT_SNAPSHOT), List.of(new Phase(series.name(), List.of(series), cycles::runCycle)), keys -> { });
            Bench.exitCode(List.of(series), bench.target());
            findings.add(series.name() + ": " + interval + " was set to " + intervalSeconds + "s for this row, to get a snapshot in each run");
            compareWithoutSnapshot(Row.PUT_SNAPSHOT, Row.PUT_OPEN);
            findings.addAll(series.result().rateWarnings());
        }
    }

    private void measureWithoutFsync(final DataDirectory directory) {
        try (EmbeddedEngine engine = openAgain(directory, ConfigKeys.DURABILITY.name(), Figures.name(Durability.OS));
            Bench bench = new Bench(engine, data, progress, 1)) {
            if (rocks.isPresent()) {
                openRocks(Durability.OS);
            }
            bench.session().detectPauses(hasTimelines);
            warmUp(bench.session(), List.of(Row.PUT_NO_FSYNC));
            final Phase phase = phase(bench, Row.PUT_NO_FSYNC);
            final Series rocksSeries = series(Row.PUT_NO_FSYNC, LatencyConclusion.PEER);
            record(bench, List.of(Row.PUT_NO_FSYNC), List.of(phase), keys -> {
                if (rocks.isPresent()) {
                    measureRocks(Row.PUT_NO_FSYNC, rocksSeries, keys);
                }
            });
            Bench.exitCode(phase.series(), bench.target());
        }
    }

    private EmbeddedEngine openAgain(final DataDirectory directory, final String key, final String value) {
        show("opening the engine again");
        final Map<String, String> values = engineOptions.settings().values();
        values.put(key, value);
        return EmbeddedEngine.open(directory.path(), new EngineSettings(engineOptions.profile, null, null, values, engineOptions.config));
    }

    /** A cluster that cannot start leaves its row empty. One that fails later fails the command. */
    private void measureReplicated() {
        show("starting three members");
        final ReplicatedPuts cluster;
        try {
            cluster = new ReplicatedPuts(scratch, engineOptions, data, inFlight, spec.commandLine());
        } catch (final RuntimeException ex) {
            clusterObstacle = Failures.reason(ex);
            return;
        }
        try (cluster) {
            final Series series = cluster.newSeries();
            final long forNs = series.result().waitsForFsync(null) ? durationNs : shortDurationNs;
            show("warming up: " + series.name());
            final LoadSession session = cluster.load(hasTimelines);
            WarmUp.untilCompiled(warmUpNs, Math.max(WARM_UP_FACTOR_MAX * warmUpNs, CLUSTER_WARM_UP_END_NS - (System.nanoTime() - startNs)),
                List.of(() -> cluster.runMany(warmUpNs), () -> cluster.run(2 * warmUpNs, WARM_UP_OPERATIONS_MAX)));
            final List<Result> ofRuns = new ArrayList<>();
            for (int run = 1; run <= runs; run++) {
                showRun(run, series.name());
                ofRuns.add(series.add(repeats.run(() -> cluster.run(forNs, closed.operationsMax))));
                addTimeline(series.name(), run, series.result().waitsForFsync(null), session);
                cluster.measureBaseline(shortDurationNs);
            }
            phases.put(Row.PUT_REPLICATED, new Phase(series.name(), List.of(series), null));
            results.put(Row.PUT_REPLICATED, ofRuns);
            baselines.add(cluster.baseline());
        }
    }

    private void compareWithoutSnapshot(final Row through, final Row without) {
        final Result all = phases.get(through).series().get(0).result();
        findings.add(String.format(Locale.ROOT, "%s: compilation took %.0f %% of a core", all.label(),
            100 * ((Number) all.extraFields().get(Result.COMPILER_CORES)).doubleValue()));
        Stream.of("p50", "p99", "p99.9").forEach(key -> findings.add(all.label() + ": " + key + " is " + MetricComparison.of(
            key, results.get(through), results.get(without), List.of(), Differences.TOLERANCE_PERCENT).describeAgainst("without")));
    }

    private Series series(final Row row, final String variant) {
        final Map<String, Object> fields = row.isOpen ? Json.object() : Json.object("inFlight", inFlight);
        if (variant != null) {
            fields.put(Result.VARIANT, variant);
        }
        if (row == Row.PUT_NO_FSYNC) {
            fields.put("durability", Figures.name(Durability.OS));
        }
        final String operation = row == Row.PUT_NO_FSYNC ? "put without fsync" : LoadOperation.name(row.operation);
        return new Series(operation, row.operation, row.isOpen ? Long.valueOf(rate) : null, fields);
    }

    private Phase phase(final Bench bench, final Row row) {
        final Series series = series(row, null);
        return new Phase(series.name(), List.of(series), keys -> (row.isOpen ? openRepeats : repeats).run(() -> {
            // The jitter of a discarded run is not that of the row.
            bench.drainJitter();
            return load(bench.session(), row, keys);
        }));
    }

    private PhaseOutcome load(final LoadSession session, final Row row, final KeyChooser keys) {
        final OperationMix mix = OperationMix.only(row.operation);
        final long closedNs = row == Row.PUT_CLOSED && durability == Durability.GROUP ? durationNs : shortDurationNs;
        return row.isOpen ? session.openLoop(mix, keys, rate, durationNs) :
            session.closedLoop(mix, keys, (int) inFlight, closedNs, closed.operationsMax);
    }

    /** The log of the load would otherwise trigger a snapshot in one of the runs, before the code that writes it has been compiled. */
    private void snapshotLoadedKeys(final EmbeddedEngine engine) {
        show("taking a snapshot of the loaded keys");
        final SnapshotLoop snapshot = new SnapshotLoop(engine);
        snapshot.run();
        snapshot.await();
    }

    /** Each round has all calls of both stores, because they share code: compiled for only one, it would be compiled again in the first run. */
    private void warmUp(final LoadSession session, final List<Row> ofRows) {
        final List<WarmUp.Round<RuntimeException>> parts = new ArrayList<>();
        final KeyChooser keys = data.chooser();
        for (final Row row : ofRows) {
            final OperationMix mix = OperationMix.only(row.operation);
            if (row.isOpen) {
                parts.add(() -> session.openLoop(mix, keys, rate, warmUpNs));
            }
            // An open loop alone can be too slow to get its code compiled.
            if (!row.isOpen || ofRows.stream().noneMatch(other -> other.operation == row.operation && !other.isOpen)) {
                parts.add(() -> {
                    show("warming up: " + LoadOperation.name(row.operation));
                    session.closedLoop(mix, keys, (int) inFlight, warmUpNs, WARM_UP_OPERATIONS_MAX);
                });
            }
            if (!row.isOpen && rocks.isPresent()) {
                parts.add(() -> rocks.session().closedLoop(mix, keys, 1, warmUpNs, WARM_UP_OPERATIONS_MAX));
            }
        }
        WarmUp.untilCompiled(warmUpNs, WARM_UP_FACTOR_MAX * warmUpNs, parts);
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

    private List<String> findings(final EmbeddedEngine engine, final DataDirectory directory, final List<Series> series) {
        final List<String> findings = new ArrayList<>();
        final Result closedPut = first.contains(Row.PUT_CLOSED) ? series.get(first.indexOf(Row.PUT_CLOSED)).result() : null;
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
        series.forEach(one -> findings.addAll(one.result().rateWarnings()));
        if (directory.isInMemory()) {
            findings.add(MachineFacts.IN_MEMORY + ": fsync reaches no disk, group durability means nothing here");
        }
        return findings;
    }
}
