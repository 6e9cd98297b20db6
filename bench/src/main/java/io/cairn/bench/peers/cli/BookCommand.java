package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.Baselines;
import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Converters;
import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.cli.DirectoryCommand;
import io.cairn.bench.cli.OutputOptions;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.PeersRun;
import io.cairn.bench.peers.cluster.BookPeer;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.SeriesComparison;
import io.cairn.engine.config.Durability;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** {@code cairn-bench book}: runs the order book of the examples on Cairn and on Aeron Cluster. Both clusters stay up, and take turns. */
@Command(name = "book", description = "Measures an order book with timers, events and snapshots, in turns with Aeron Cluster.")
final class BookCommand extends DirectoryCommand {
    private static final int RUNS_MAX = 100;
    private static final int RATE_MAX = 500_000;
    private static final long STATE_BYTES_MAX = 64L << 30;
    private static final int RECORD_BYTES = 64;
    private static final int MEMBERS = 3;

    @Option(names = "--class-path", paramLabel = "JARS", required = true, description = "The jar or the classes of docs/examples/order-book.")
    private String classPath;

    @Option(names = "--snapshot-size", paramLabel = "SIZE", defaultValue = "1g", converter = Converters.SizeBytes.class,
        description = "Size of each member's state (default: ${DEFAULT-VALUE}).")
    private long stateBytes;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "5000", converter = Converters.Count.class,
        description = "Orders per second (default: ${DEFAULT-VALUE}).")
    private long rate;

    @Option(names = "--durability", paramLabel = "LEVEL", defaultValue = "os",
        description = "Of both products: os, or group for an fsync before each reply (default: ${DEFAULT-VALUE}).")
    private Durability durability;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "20s", converter = Converters.DurationNs.class,
        description = "Least length of the phase with a snapshot; the one without takes half (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "30s", converter = Converters.DurationNs.class,
        description = "Unmeasured orders on each product, during its first snapshot (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Recorded turns of each product (default: ${DEFAULT-VALUE}).")
    private long runs;

    @Mixin
    private OutputOptions output;

    @Override
    public Integer call() {
        requireAtMost("--runs", runs, RUNS_MAX);
        requireAtMost("--rate", rate, RATE_MAX);
        require(stateBytes > 0 && stateBytes <= STATE_BYTES_MAX, "--snapshot-size takes 1 byte to " + Figures.bytes(STATE_BYTES_MAX));
        require(durability != Durability.INTERVAL, "durability interval has no counterpart in Aeron Cluster: use os or group");
        output.check();
        final List<Peer> peers = BookPeer.all(new BookPeer.Plan(classPath, stateBytes, rate, warmUpNs, durationNs));
        return inDirectory(directory -> measure(peers, directory));
    }

    private int measure(final List<Peer> peers, final DataDirectory directory) throws IOException {
        try (Baselines floors = new Baselines(directory.path(), RECORD_BYTES, MEMBERS, durationNs)) {
            final PeersPlan plan = PeersPlan.forWorkload(1, (int) runs, 1);
            final PeersRun run = new PeersRun(plan, directory.scratch("book"), progress::show, floors::measureSlice);
            run.run(peers, List.of(durability == Durability.GROUP));
            if (!run.runs().get(0).isEmpty()) {
                output.write(out(), document(peers, run, directory, floors.results()));
            }
            if (!run.skipped().isEmpty()) {
                throw new BenchException(String.join("; ", failures(run)));
            }
            return 0;
        }
    }

    private static List<String> failures(final PeersRun run) {
        return run.skipped().entrySet().stream().map(failed -> failed.getKey() + " failed: " + failed.getValue()).toList();
    }

    private Document document(final List<Peer> peers, final PeersRun run, final DataDirectory directory, final List<Baseline> baselines) {
        final Comparison comparison = new Comparison(run.runs(), peers.stream().filter(Peer::isCairn).map(Peer::name).toList(), baselines);
        final Map<String, Object> configuration = Json.object("state", Figures.bytes(stateBytes), "rate", rate, "duration", Figures.nanos(durationNs),
            "warmup", Figures.nanos(warmUpNs), "runs", runs);
        peers.forEach(peer -> configuration.put(peer.name(), "= " + peer.configuration()));
        final List<String> findings = new ArrayList<>();
        final List<String> caveats = new ArrayList<>(failures(run));
        for (final Result result : comparison.merged()) {
            caveats.addAll(result.rateWarnings());
            if (result.extraFields().get(BookPeer.SNAPSHOT_TIME) instanceof final Number timeNs) {
                findings.add(result.extraFields().get(Result.VARIANT) + ": orders waited for at most " + Figures.nanos(result.latency().max())
                    + " around snapshots, which took a median of " + Figures.nanos(timeNs.doubleValue()));
            } else if (result.extraFields().containsKey(BookPeer.PROCESSOR_TIME)) {
                findings.add(describeUsage(result.extraFields()));
            }
        }
        Document document = new Document("book", null, Figures.name(durability), configuration, MachineFacts.collect(directory.path()),
            comparison.merged(), baselines, run.runs(), Json.object("findings", findings, SeriesComparison.FIELD, comparison.toJson()));
        for (final String caveat : caveats) {
            document = document.withCaveat(caveat);
        }
        return document;
    }

    private static String describeUsage(final Map<String, Object> fields) {
        final String switches = !fields.containsKey(BookPeer.WAKE_UPS) ? "" :
            String.format(Locale.ROOT, ", %.1f wake-ups and %.1f context switches", fields.get(BookPeer.WAKE_UPS), fields.get(BookPeer.SWITCHES));
        return fields.get(Result.VARIANT) + ": without a snapshot, an order took the members "
            + Figures.nanos(((Number) fields.get(BookPeer.PROCESSOR_TIME)).doubleValue()) + " of processor time" + switches;
    }
}
