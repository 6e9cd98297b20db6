package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.DataOptions;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.Suite;
import io.cairn.bench.peers.capacity.BatchesPeer;
import io.cairn.bench.peers.capacity.RangesPeer;
import io.cairn.bench.peers.cluster.ClusterPeer;
import io.cairn.bench.peers.kv.KvSuite;
import io.cairn.bench.peers.log.LogPeer;
import io.cairn.bench.peers.service.DeployedPeer;
import io.cairn.bench.peers.service.ServiceSuite;
import io.cairn.bench.peers.streams.StreamsPeer;
import io.cairn.bench.peers.streams.TopologyPeer;
import io.cairn.bench.report.Figures;
import io.cairn.bench.workload.Workload;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.ThreadingMode;
import picocli.CommandLine;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The options of {@code cairn-bench peers} that select what is measured: suite, rows, durability and products.
 */
final class PeerSuites {
    private static final String BATCHES = "batches";
    private static final String RANGES = "ranges";
    private static final List<String> SERVICE_OPTIONS = List.of("--threads", "--distribution", "--threading", "--set");
    /** Keys that the user may not override, because that would make the comparison unfair or carry data from one turn to the next. */
    static final List<String> FIXED_KEYS = List.of("durability", "wal.dir", "snapshot.dir");

    @Option(names = "--suite", paramLabel = "NAME",
        description = "service, kv, batches, ranges, log, cluster, deployed, streams or topology "
            + "(default: kv; service if one of its options is given).")
    private String suiteName;

    @Option(names = "--only", paramLabel = "NAME", split = ",",
        description = "Measure only these products; Cairn is added unless it is named. --list names them.")
    private List<String> only;

    @Option(names = "--rows", paramLabel = "NAME", split = ",",
        description = "Measure only these rows. service: get, scan, count, beside-writer, put-fsync, mix-fsync, mix, put, iterate, "
            + "transaction. cluster: put, snapshot, one-member, service (with etcd if it is on the PATH).")
    private List<String> rows = new ArrayList<>();

    @Option(names = "--durability", paramLabel = "LEVEL",
        description = "kv, batches, ranges, log, cluster: measure only with fsync (group) or only without (os); by default both.")
    private Durability durability;

    @Option(names = "--threads", paramLabel = "N", split = ",",
        description = "service: run every row with these numbers of threads (default: 1 to 64, depending on the row).")
    private List<Integer> threads = new ArrayList<>();

    @Option(names = "--distribution", paramLabel = "NAME", defaultValue = "uniform",
        description = "service: key distribution: uniform, zipfian or sequential (default: ${DEFAULT-VALUE}).")
    private KeyChooser.Distribution distribution;

    @Option(names = "--threading", paramLabel = "MODE", description = "service: Cairn's threading.mode (default: auto).")
    private ThreadingMode threading;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "service: override a key of Cairn's configuration; may be repeated.")
    private Map<String, String> overrides = new LinkedHashMap<>();

    /** Returns the selected suite, and rejects options that do not apply to it. */
    Suite suite(final CommandLine commandLine, final boolean isStreamsCommand) {
        final List<String> serviceOptions = SERVICE_OPTIONS.stream().filter(commandLine.getParseResult()::hasMatchedOption).toList();
        final String implied = isStreamsCommand ? PeersCommand.STREAMS : serviceOptions.isEmpty() ? "kv" : ServiceSuite.NAME;
        final String name = suiteName == null ? implied : suiteName;
        // Lambdas, because a method reference would load the peers' classes, and with them their libraries.
        final List<Suite> suites = List.of(
            new Suite("log", "appending records of 64 bytes, one client thread", List.of(), plan -> LogPeer.all(plan)),
            new Suite("kv", "embedded key-value stores, one client thread, 16-byte keys, 100-byte values", List.of(), plan -> KvSuite.peers(plan)),
            new Suite("cluster", "a replicated key-value machine on members that talk over the loopback, each with its own threads, and one client "
                + "that waits for answers", ClusterPeer.ROWS, plan -> ClusterPeer.all(rows)),
            new Suite("streams", "state stores of Kafka Streams, one thread, a commit every 30 s, or 100 ms where they are transactional, 16-byte "
                + "keys, 100-byte values", List.of(), plan -> StreamsPeer.all(plan)),
            new Suite("topology", "an aggregation of Kafka Streams on a broker of its own, one partition, every key twice, 16-byte keys, 100-byte "
                + "aggregates", List.of(), plan -> TopologyPeer.all()),
            service(commandLine).suite(),
            new Suite(BATCHES, "one thread appends sorted batches of up to 100,000 rows and deletes ranges, another reads 1,000 times a second, "
                + "16-byte keys, 8-byte values", List.of(), plan -> BatchesPeer.all(plan)),
            new Suite(RANGES, "one thread deletes ranges of 25, 1,000 and 20,000 rows, each timed with the next get, 16-byte keys, 100-byte values",
                List.of(), plan -> RangesPeer.all(plan)),
            new Suite("deployed", "three processes with fsync, mutual TLS and the datagrams of a network, whose client all threads share",
                List.of(), plan -> DeployedPeer.all()));
        final List<String> names = suites.stream().map(Suite::name).toList();
        DataOptions.require(commandLine, names.contains(name), "--suite " + name + ": there are " + String.join(", ", names));
        final Suite suite = suites.get(names.indexOf(name));
        if (ServiceSuite.NAME.equals(name)) {
            DataOptions.require(commandLine, durability == null, "--durability: each row of the service suite has its own; select them with --rows");
        } else {
            DataOptions.require(commandLine, serviceOptions.isEmpty(), String.join(", ", serviceOptions) + ": only for --suite service");
        }
        DataOptions.require(commandLine, durability != Durability.INTERVAL, "--durability interval has no counterpart in the peers: use os or group");
        for (final String row : rows) {
            DataOptions.require(commandLine, !suite.rows().isEmpty(), "--rows: only for --suite service or cluster");
            DataOptions.require(commandLine, suite.rows().contains(row), "--rows " + row + ": there are " + String.join(", ", suite.rows()));
        }
        DataOptions.require(commandLine, durability != Durability.GROUP || !rows.contains("snapshot"),
            "--rows snapshot is measured without fsync: leave out --durability group");
        return suite;
    }

    private ServiceSuite service(final CommandLine commandLine) {
        for (final int count : threads) {
            DataOptions.require(commandLine, count >= 1 && count <= Workload.THREADS_MAX,
                "--threads " + count + " is not between 1 and " + Workload.THREADS_MAX);
        }
        final Map<String, String> settings = new LinkedHashMap<>(overrides);
        if (threading != null) {
            settings.put(ConfigKeys.THREADING_MODE.name(), Figures.name(threading));
        }
        DataOptions.require(commandLine, !"invoker".equalsIgnoreCase(settings.get(ConfigKeys.THREADING_MODE.name())),
            "threading.mode=invoker serves a single thread: use callers");
        for (final String key : settings.keySet()) {
            DataOptions.require(commandLine, !FIXED_KEYS.contains(key), "--set " + key + ": the benchmark sets it; use --rows or --data-dir");
            DataOptions.require(commandLine, ConfigKeys.all().stream().anyMatch(known -> known.name().equals(key)), "--set " + key + ": unknown key");
        }
        return new ServiceSuite(rows, threads.stream().distinct().toList(), distribution, settings);
    }

    /** Returns the number of keys without {@code --keys} and {@code --quick}. */
    long defaultKeys() {
        return BATCHES.equals(suiteName) ? 5_000_000 : RANGES.equals(suiteName) ? 400_000 : 1_000_000;
    }

    /** Returns the durabilities to measure: true means with fsync, false without. */
    List<Boolean> durabilities() {
        return durability == null ? List.of(false, true) : List.of(durability == Durability.GROUP);
    }

    /** Returns the peers selected by {@code --only}. Cairn is always included, because the others are compared with it. */
    List<Peer> pick(final List<Peer> peers, final CommandLine commandLine) {
        if (only == null) {
            return peers;
        }
        final List<String> names = peers.stream().map(Peer::name).toList();
        for (final String name : only) {
            DataOptions.require(commandLine, names.contains(name), "--only " + name + ": there are " + String.join(", ", names));
        }
        final boolean isCairnNamed = peers.stream().anyMatch(peer -> peer.isCairn() && only.contains(peer.name()));
        return peers.stream().filter(peer -> peer.isCairn() && !isCairnNamed || only.contains(peer.name())).toList();
    }
}
