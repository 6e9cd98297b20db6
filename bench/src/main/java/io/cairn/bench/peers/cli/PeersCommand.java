package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.Baselines;
import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Converters;
import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.cli.DirectoryCommand;
import io.cairn.bench.cli.OutputOptions;
import io.cairn.bench.peers.BackgroundWork;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.PeersRun;
import io.cairn.bench.peers.SnapshotPause;
import io.cairn.bench.peers.Suite;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.SeriesComparison;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** {@code cairn-bench peers}: compares Cairn with alternative products, measuring them in alternating turns within one run. */
@Command(
    name = "peers",
    aliases = PeersCommand.STREAMS,
    description = {
        "Compares Cairn with its alternatives, each in its best documented configuration: in alternating runs, with the same client, sizes, "
            + "durability and durations. The report shows losses as well as wins.",
        "Suites: service (many threads share an embedded store), kv (one thread), log (appending records), cluster (replicated commands), "
            + "batches (reads beside large batches), ranges (range deletes of three sizes), "
            + "deployed (a cluster with TLS, cold and warm, with etcd if it is on the PATH), "
            + "streams (state stores of Kafka Streams, also by 'cairn-bench streams'), "
            + "topology (an application of Kafka Streams on a broker that is started for it); each takes minutes."
    })
final class PeersCommand extends DirectoryCommand {
    static final String STREAMS = "streams";

    private static final int IN_FLIGHT = 256;
    private static final long SNAPSHOT_BYTES_MAX = 1L << 30;
    private static final long COMPILE_NS = TimeUnit.SECONDS.toNanos(30);

    @Mixin
    private PeerSuites selection;

    @Option(names = "--list", description = "List the products in the suite and their configuration, and measure nothing.")
    private boolean isList;

    @Option(names = "--quick", description = "A rough result: fewer keys, fractions of a second for each phase.")
    private boolean isQuick;

    @Option(names = "--keys", paramLabel = "N", converter = Converters.Count.class,
        description = "Keys in the state of each key-value store (default: 1m; 5m for batches; 400k for ranges; a tenth with --quick).")
    private Long keys;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "10k", converter = Converters.Count.class,
        description = "Operations per second in the open loop (default: ${DEFAULT-VALUE}).")
    private long rate;

    @Option(names = "--forced-rate", paramLabel = "N", defaultValue = "1k", converter = Converters.Count.class,
        description = "Operations per second in the open loop with fsync (default: ${DEFAULT-VALUE}).")
    private long syncedRate;

    @Option(names = "--duration", paramLabel = "TIME", converter = Converters.DurationNs.class,
        description = "Time of each recorded phase (default: 1s; 300ms with --quick).")
    private Long durationNs;

    @Option(names = {"--jvm-warm-up", "--jvm-warmup"}, paramLabel = "TIME", converter = Converters.DurationNs.class,
        description = "cluster: time of unrecorded load on a new JVM, while it compiles; deployed: time of the cold phase "
            + "(default: 30s; 3s with --quick).")
    private Long compileNs;

    @Option(names = "--snapshot-size", paramLabel = "SIZE", converter = Converters.SizeBytes.class,
        description = "Keys and values that each member of a cluster has when puts are measured while all of them write a snapshot, at most 1g "
            + "(default: 256m; 16m with --quick).")
    private Long snapshotBytes;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Recorded turns of each peer; the report gives median, lowest and highest (default: ${DEFAULT-VALUE}).")
    private long runs;

    @Mixin
    private OutputOptions output;

    @Override
    public Integer call() {
        final PeersPlan plan = plan();
        requireLibrary();
        final Suite suite = selection.suite(spec.commandLine(), spec.root().commandLine().getParseResult().originalArgs().contains(STREAMS));
        final List<Peer> peers = selection.pick(suite.peers().apply(plan), spec.commandLine());
        if (isList) {
            peers.forEach(peer -> out().println(peer.name() + ": " + peer.configuration()));
            out().flush();
            return 0;
        }
        output.check();
        return inDirectory(directory -> {
            try {
                return measure(directory, directory.scratch("peers-bench"), suite, peers, plan);
            } finally {
                peers.forEach(Peer::release);
            }
        });
    }

    /** Throws a helpful error if RocksDB is not on the class path. Every suite includes a RocksDB-based peer and needs its classes. */
    static void requireLibrary() {
        try {
            Class.forName("org.rocksdb.RocksDB", false, PeersCommand.class.getClassLoader());
        } catch (final ClassNotFoundException ex) {
            final String jar = PeersCommand.class.getProtectionDomain().getCodeSource().getLocation().getPath();
            throw new BenchException(
                "RocksDB is missing, which the archive leaves out for its size: put the jar of org.rocksdb:rocksdbjni from a Maven repository into "
                    + Path.of(jar).getParent(), ex);
        }
    }

    private PeersPlan plan() {
        final long keyCount = keys != null ? keys : selection.defaultKeys() / (isQuick ? 10 : 1);
        final long phaseNs = durationNs != null ? durationNs : TimeUnit.MILLISECONDS.toNanos(isQuick ? 300 : 1_000);
        requireAtMost("--keys", keyCount, 100_000_000);
        requireAtMost("--runs", runs, 100);
        requireAtMost("--rate", rate, 10_000_000);
        require(syncedRate <= rate, "--forced-rate " + syncedRate + " is more than --rate " + rate);
        final long stateBytes = snapshotBytes != null ? snapshotBytes : (isQuick ? 16L : 256L) << 20;
        require(stateBytes <= SNAPSHOT_BYTES_MAX, "--snapshot-size " + stateBytes + " is more than 1g");
        return new PeersPlan((int) keyCount, 16, 100, 64, 64, rate, syncedRate, IN_FLIGHT, (int) runs, phaseNs, Math.max(1, phaseNs / 2),
            compileNs != null ? compileNs : isQuick ? COMPILE_NS / 10 : COMPILE_NS, isQuick ? 500_000 : 2_000_000, stateBytes, 1);
    }

    /** Gives each reason once, after the names of the products that it stopped. */
    private static String byReason(final Map<String, String> skipped) {
        final Map<String, String> names = new LinkedHashMap<>();
        skipped.forEach((name, reason) -> names.merge(reason, name, (earlier, next) -> earlier + ", " + next));
        return String.join("; ", names.entrySet().stream().map(entry -> entry.getValue() + ": " + entry.getKey()).toList());
    }

    private Integer measure(
        final DataDirectory directory, final Path place, final Suite suite, final List<Peer> peers, final PeersPlan plan) throws IOException {
        final PeersRun run;
        final List<Baseline> floors;
        try (Baselines meter = new Baselines(directory.path(), plan.recordBytes(), 1, plan.durationNs())) {
            run = new PeersRun(plan, place, progress::show, meter::measureSlice);
            run.afterRound(results -> meter.groupCommits().measureAtRatesOf(results, null, plan.durationNs()));
            run.run(peers, selection.durabilities());
            floors = new ArrayList<>(meter.results());
        }
        if (run.jitter().histogram().getTotalCount() > 0) {
            floors.add(Baselines.jitter(Baseline.JITTER_UNDER_LOAD, run.jitter()));
        }
        final Comparison comparison = new Comparison(run.runs(), peers.stream().filter(Peer::isCairn).map(Peer::name).toList(), floors);
        final List<Result> results = comparison.merged();
        if (results.isEmpty()) {
            throw new BenchException("no product could be measured: " + byReason(run.skipped()));
        }
        final Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("suite", suite.name() + " (" + suite.description() + ')');
        configuration.put("keys", plan.keys());
        configuration.put("runs", runs);
        configuration.put("durationMs", TimeUnit.NANOSECONDS.toMillis(plan.durationNs()));
        peers.forEach(peer -> configuration.put(peer.name(), "= " + peer.configuration()));
        final Map<String, Object> more = Json.object(
            "findings", findings(run, results, directory), SeriesComparison.FIELD, comparison.toJson(),
            "sizes", run.metrics(), "passedOver", run.skipped());
        final Document document = new Document(
            "peers", null, null, configuration, MachineFacts.collect(directory.path()), results, floors, run.runs(), more);
        output.write(out(), document);
        for (final Peer peer : peers) {
            if (peer.isCairn() && run.skipped().containsKey(peer.name())) {
                throw new BenchException(peer.name() + " failed: " + run.skipped().get(peer.name()));
            }
        }
        return 0;
    }

    private static List<String> findings(final PeersRun run, final List<Result> results, final DataDirectory directory) {
        final List<String> findings = new ArrayList<>();
        findings.add("durability group, or forced: every product acknowledges a write after an fsync; os: none does");
        findings.addAll(SnapshotPause.findings(results));
        findings.addAll(BackgroundWork.findings(run.runs()));
        run.metrics().forEach((peer, facts) -> findings.addAll(Footprint.findings(peer, facts)));
        run.skipped().forEach((peer, reason) -> findings.add(peer + " was skipped: " + reason));
        if (directory.isInMemory()) {
            findings.add(MachineFacts.IN_MEMORY + ": fsync reaches no disk, and the forced series mean nothing here");
        }
        return findings;
    }
}
