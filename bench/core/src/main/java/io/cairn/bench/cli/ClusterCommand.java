package io.cairn.bench.cli;

import io.cairn.bench.baseline.AeronBaseline;
import io.cairn.bench.cluster.ClusterRig;
import io.cairn.bench.cluster.InvokedDriver;
import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.cluster.Relay;
import io.cairn.bench.cluster.RigTarget;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.engine.CairnClient;
import io.cairn.engine.config.Durability;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** {@code cairn-bench cluster}: measures puts and gets on a replicated cluster, with a raw Aeron round trip as the baseline. */
@Command(
    name = "cluster",
    description = {
        "Round-trip latency (one in flight, and at a fixed rate timed from the intended send time) and throughput (many in flight) of a cluster, "
            + "through its client, beside the raw Aeron round trip of the same transport in the same run.",
        "By default three members in this process over UDP, driven by the generator's own thread: no thread waits for another. "
            + "--processes runs each member as 'cairn node' does."
    })
final class ClusterCommand extends DirectoryCommand {
    private static final int MESSAGE_BYTES = 64;
    private static final long LOAD_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);
    private static final long AERON_SLICE_NS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long WARM_UP_OPERATIONS_MAX = 1_000_000;
    private static final long RATE_ON_A_PATH = 1_000;

    @Mixin
    private ClusterOptions cluster;

    @Mixin
    private OutputOptions output;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "50k", converter = Converters.Count.class,
        description = "Operations per second in the open loop (default: ${DEFAULT-VALUE}, or 1k with --delay, --loss or --bandwidth).")
    private long rate;

    @Option(names = "--in-flight", paramLabel = "N", defaultValue = "1000", converter = Converters.Count.class,
        description = "Commands in flight in the throughput phase (default: ${DEFAULT-VALUE}).")
    private long inFlight;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Time of each phase (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "2s", converter = Converters.DurationNs.class,
        description = "Time of each phase before the first run, not recorded (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Number of runs (default: ${DEFAULT-VALUE}).")
    private long runs;

    @Option(names = "--operations-max", paramLabel = "N", defaultValue = "2m", converter = Converters.Count.class,
        description = "Maximum operations per closed-loop phase, to bound disk use (default: ${DEFAULT-VALUE}).")
    private long operationsMax;

    @Mixin
    private JoinOptions join;

    @Option(names = "--bulk", description = "Instead, measure the latency of one put and the bytes per second of replication, snapshot transfer and "
        + "backup, on a new cluster in each run. Implies --processes; --warm-up and --duration set the amount of data.")
    private boolean isBulk;

    @Option(names = "--operations", paramLabel = "NAME", split = ",", defaultValue = "put,get", converter = Converters.PutOrGet.class,
        description = "Operations: put, get or both (default: ${DEFAULT-VALUE}).")
    private List<Integer> operations;

    @Option(names = "--phases", paramLabel = "NAME", split = ",", defaultValue = "one,open,many",
        description = "Load patterns, any of: one (a single command in flight), open (at --rate), many (--in-flight at once) (default: "
            + "${DEFAULT-VALUE}).")
    private Set<Phase> phases;

    /** The load pattern of a benchmark phase. */
    enum Phase {
        /** Closed loop with one command in flight. */
        ONE,
        /** Open loop at {@code --rate}. */
        OPEN,
        /** Closed loop with {@code --in-flight} commands in flight. */
        MANY
    }

    @Override
    public Integer call() {
        DataOptions.require(spec.commandLine(), !(isBulk && join.isEnabled()), "--bulk cannot be combined with --join or --away");
        cluster.isProcesses |= isBulk;
        if (cluster.path.isEnabled() && !spec.commandLine().getParseResult().hasMatchedOption("--rate")) {
            rate = RATE_ON_A_PATH;
        }
        if (join.isEnabled()) {
            join.prepare(cluster);
        }
        operations = operations.stream().distinct().toList();
        // Phases run in the order of their declaration, whatever their order on the command line.
        phases = EnumSet.copyOf(phases);
        cluster.check(spec.commandLine(), isBulk ? 1 : inFlight);
        output.check();
        return inDirectory(directory -> {
            if (isBulk) {
                return bulk(directory);
            }
            if (join.isEnabled()) {
                return join(directory);
            }
            progress.show("starting " + cluster.members + " members");
            try (ClusterRig rig = cluster.launch(directory.path())) {
                return measure(directory, rig);
            }
        });
    }

    private Integer bulk(final DataDirectory directory) throws IOException {
        final List<List<Result>> byRun = new ArrayList<>();
        Relay.Counts datagrams = new Relay.Counts(0, 0, 0);
        long elections = 0;
        for (int run = 1; run <= runs; run++) {
            final String prefix = "run " + run + " of " + runs + ": ";
            final Path home = Files.createDirectories(directory.path().resolve("run-" + run));
            progress.show(prefix + "starting " + cluster.members + " members");
            try (MemberProcesses processes = cluster.startProcesses(home)) {
                try (CairnClient client = CairnClient.connect(cluster.clientContext(home).cluster(processes.endpoints()))) {
                    final BulkMeasurement measurement = new BulkMeasurement(processes, client, cluster);
                    byRun.add(measurement.run(home.resolve("backup"), warmUpNs, durationNs, step -> progress.show(prefix + step)));
                    elections += measurement.elections();
                    datagrams = datagrams.plus(processes.datagrams());
                } finally {
                    progress.show(prefix + "stopping");
                    processes.terminate();
                }
            }
        }
        final List<Result> results = IntStream.range(0, byRun.get(0).size())
            .mapToObj(series -> Result.merge(byRun.stream().map(run -> run.get(series)).toList())).toList();
        final Document document = document(directory, results, List.of(), byRun, List.of("elections during the runs: " + elections));
        output.write(out(), cluster.path.withCounts(document.withField("elections", elections), datagrams));
        return 0;
    }

    /** Runs the {@code --join} and {@code --away} benchmarks. Baselines are measured before the members start and after they stop. */
    private Integer join(final DataDirectory directory) {
        final JoinMeasurement measurement;
        final Relay.Counts datagrams;
        try (Baselines meter = new Baselines(directory.path(), Bench.recordBytes(cluster.data().bytes()), 1, durationNs)) {
            progress.show("baselines");
            meter.measureSlice();
            progress.show("starting " + cluster.members + " members");
            try (ProcessCluster rig = (ProcessCluster) cluster.launch(directory.path())) {
                final EmbeddedTarget target = newTarget(rig);
                measurement = new JoinMeasurement(rig, target, load(rig, target), cluster, join, rate, durationNs, warmUpNs, progress);
                measurement.run();
                datagrams = rig.processes().datagrams();
                target.close();
            }
            progress.show("baselines");
            meter.measureSlice();
            final List<Result> results = measurement.results();
            final Document document = document(directory, results, meter.results(), List.of(results), measurement.findings());
            output.write(out(), cluster.path.withCounts(document.withField("join", measurement.facts()), datagrams));
        }
        return 0;
    }

    private Integer measure(final DataDirectory directory, final ClusterRig rig) {
        final List<Series> series = series();
        final List<List<Result>> byRun = new ArrayList<>();
        final List<Baseline> baselines = new ArrayList<>();
        final EmbeddedTarget target = newTarget(rig);
        final Histogram aeronRoundTrips = LatencyRecorder.newHistogram();
        final BaselineRuns aeronRuns = new BaselineRuns();
        try (Baselines meter = new Baselines(directory.path(), Bench.recordBytes(cluster.data().bytes()),
            cluster.durability == Durability.GROUP ? (int) cluster.members : 1, durationNs)) {
            final LoadSession session = load(rig, target);
            WarmUp.untilCompiled(warmUpNs, () -> warmUp(session));
            for (int run = 1; run <= runs; run++) {
                progress.show("run " + run + " of " + runs + ": baselines");
                rig.pause();
                meter.measureSlice();
                meter.groupCommits().measureAtRatesOf(
                    series.stream().map(Series::result).toList(), Figures.name(cluster.durability), durationNs);
                measureAeron(cluster.transport, durationNs, aeronRoundTrips);
                aeronRuns.endRun(aeronRoundTrips);
                rig.resume();
                final List<Result> results = new ArrayList<>();
                for (final int operation : operations) {
                    progress.show("run " + run + " of " + runs + ": " + LoadOperation.name(operation));
                    phases.forEach(phase ->
                        results.add(series.get(results.size()).add(outcome(session, phase, operation, durationNs, operationsMax))));
                }
                byRun.add(results);
            }
            baselines.add(aeronRuns.addTo(aeronBaseline(cluster.transport, aeronRoundTrips)));
            baselines.addAll(meter.results());
        }
        target.close();
        final Document document = document(directory, series.stream().map(Series::result).toList(), baselines, byRun, findings(series, baselines));
        output.write(out(), rig instanceof final ProcessCluster own ? cluster.path.withCounts(document, own.processes().datagrams()) : document);
        return Bench.exitCode(series, target);
    }

    private EmbeddedTarget newTarget(final ClusterRig rig) {
        return new EmbeddedTarget(rig.client().newClient(), cluster.data().bytes(), (int) cluster.keys, cluster.inFlightMax(), 1);
    }

    static Baseline aeronBaseline(final ClusterOptions.Transport transport, final Histogram roundTrips) {
        return Baseline.of(Baseline.AERON_ROUND_TRIP, roundTrips, "messageBytes", MESSAGE_BYTES, "transport", Figures.name(transport));
    }

    static void measureAeron(final ClusterOptions.Transport transport, final long durationNs, final Histogram roundTrips) {
        final boolean isIpc = transport == ClusterOptions.Transport.IPC;
        final int port = isIpc ? 0 : LoopbackPorts.findFree(2);
        try (InvokedDriver driver = new InvokedDriver();
            AeronBaseline aeron = new AeronBaseline(
                driver.invoker(), driver.directory(), isIpc ? "aeron:ipc" : "aeron:udp?endpoint=127.0.0.1:" + port,
                isIpc ? "aeron:ipc" : "aeron:udp?endpoint=127.0.0.1:" + (port + 1), MESSAGE_BYTES, roundTrips)) {
            aeron.measure(Math.min(AERON_SLICE_NS, durationNs));
        }
    }

    private List<Series> series() {
        final List<Series> series = new ArrayList<>();
        for (final int operation : operations) {
            final String name = LoadOperation.name(operation);
            for (final Phase phase : phases) {
                series.add(switch (phase) {
                    case ONE -> new Series(name, operation, null, Map.of("inFlight", 1L));
                    case OPEN -> new Series(name, operation, rate, Map.of());
                    case MANY -> new Series(name, operation, null, Map.of("inFlight", inFlight));
                });
            }
        }
        return series;
    }

    private PhaseOutcome outcome(final LoadSession session, final Phase phase, final int operation, final long phaseNs, final long countMax) {
        final OperationMix mix = OperationMix.only(operation);
        return switch (phase) {
            case ONE -> session.closedLoop(mix, cluster.data().chooser(), 1, phaseNs, countMax);
            case OPEN -> session.openLoop(mix, cluster.data().chooser(), rate, phaseNs);
            case MANY -> session.closedLoop(mix, cluster.data().chooser(), (int) inFlight, phaseNs, countMax);
        };
    }

    /** Leaves idle mode, loads the keys, and returns the session that did it. */
    private LoadSession load(final ClusterRig rig, final EmbeddedTarget target) {
        final LoadSession session = new LoadSession(new RigTarget(rig, target), cluster.inFlightMax(), null, rig.generatorIdle());
        rig.resume();
        progress.show("loading " + Figures.count(cluster.keys) + " keys");
        target.requireSuccess(session.putAll((int) cluster.keys, (int) inFlight, LOAD_TIMEOUT_NS), "loading failed");
        return session;
    }

    private void warmUp(final LoadSession session) {
        for (final int operation : operations) {
            progress.show("warming up: " + LoadOperation.name(operation));
            outcome(session, Phase.MANY, operation, warmUpNs, WARM_UP_OPERATIONS_MAX);
            for (final Phase phase : phases) {
                if (phase != Phase.MANY) {
                    outcome(session, phase, operation, warmUpNs, WARM_UP_OPERATIONS_MAX);
                }
            }
        }
    }

    private Document document(
        final DataDirectory directory, final List<Result> results, final List<Baseline> baselines, final List<List<Result>> byRun,
        final List<String> findings) {
        final Map<String, Object> configuration = new LinkedHashMap<>();
        cluster.describe(configuration);
        configuration.put("rate", rate);
        configuration.put("durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs));
        if (!join.isEnabled()) {
            configuration.put("runs", runs);
        }
        configuration.put("inFlight", inFlight);
        configuration.put("operationsMax", operationsMax);
        if (isBulk) {
            configuration.keySet().removeAll(List.of("rate", "inFlight", "operationsMax", "keys", "distribution"));
        }
        final Map<String, Object> more =
            Json.object("durabilityMeaning", cluster.durabilityMeaning(), "findings", cluster.withSpinningWarning(findings));
        return new Document("cluster", cluster.configuration.profileName(), Figures.name(cluster.durability), configuration,
            MachineFacts.collect(directory.path()), results, baselines, byRun, more);
    }

    private List<String> findings(final List<Series> series, final List<Baseline> baselines) {
        final List<String> findings = new ArrayList<>();
        final Result put = series.get(0).result();
        for (final Baseline baseline : baselines) {
            final boolean isAnchor = Baseline.AERON_ROUND_TRIP.equals(baseline.name())
                || cluster.durability == Durability.GROUP && List.of(Baseline.FSYNC, Baseline.CONCURRENT_FSYNC).contains(baseline.name());
            // The baselines do not cross an emulated path.
            findings.addAll(isAnchor && !cluster.path.isEnabled() ? baseline.compareMedian(put) : List.of());
        }
        series.forEach(one -> findings.addAll(one.result().rateWarnings()));
        return findings;
    }
}
