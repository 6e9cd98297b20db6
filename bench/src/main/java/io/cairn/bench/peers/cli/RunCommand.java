package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.Baselines;
import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Converters;
import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.cli.DirectoryCommand;
import io.cairn.bench.cli.OutputOptions;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.PeersRun;
import io.cairn.bench.peers.service.WorkloadPeer;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Result;
import io.cairn.bench.timeline.TimelineRecorder;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadFile;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code cairn-bench run}: runs a workload file on Cairn and the selected peers, in alternating turns. */
@Command(
    name = "run",
    description = {
        "Runs a workload file on Cairn, embedded or remote, and on RocksDB and LMDB.",
        "With --commands, it measures your own state machine instead.",
        "The stores take turns. At a fixed rate each call is timed from when it was due. The report has all runs together, their medians and "
            + "ranges, processor time, and the worst spikes with their causes; --html plots latency over time."
    },
    footer = {
        "",
        "A workload file has one setting a line. Only mix is required:",
        "  keys = 1m                            # loaded before each turn",
        "  key.size = 16-64                     # one size or a range; by default 30-34",
        "  key.order = scattered                # or ascending: puts add keys, deletes remove the oldest",
        "  series = 1                           # ascending keys go to this many series in turn",
        "  value.size = 100 90%%, 1k-4k 10%%      # one size, a range, or several with shares",
        "  value.kind = random                  # or json",
        "  distribution = uniform               # or zipfian, sequential, oldest",
        "  mix = get 90%%, put 9%%, scan 1%%       # also batch, transaction, delete, multiget, putasync, increment, iterate, count",
        "  scan.rows = 50",
        "  multiget.keys = 100",
        "  batch.size = 10                      # puts in one atomic batch, at most 4,096",
        "  transaction.keys = 1                 # read and then overwritten by one transaction, at most 100",
        "  ttl = 30m                            # time to live of every write; by default none",
        "  threads = 16                         # or several counts, such as 1, 16",
        "  writers = 0                          # more threads, which put as fast as they can",
        "  writers.call = put                   # or putasync",
        "  writers.keys = same                  # or separate: a range that nobody reads",
        "  cache = 32m                          # of each store; by default its own choice",
        "  rate = 4000/s                        # of all threads together, or max; or several, such as 5k, 10k, 20k",
        "  duration = 2min",
        "  warmup = 10s",
        "  durability = group                   # or os, interval"
    })
final class RunCommand extends DirectoryCommand {
    private static final int RUNS_MAX = 100;
    private static final int BASELINE_RECORD_BYTES_MAX = 4_096;
    private static final long SEED = 1;
    /** The workload keys that can be overridden by a command-line option of the same name. */
    private static final List<String> OVERRIDES = List.of("keys", "threads", "rate", "duration", "warmup", "durability");

    @Parameters(arity = "0..1", paramLabel = "WORKLOAD", description = "A workload file, or the name of a built-in one.")
    private String workloadName;

    @Option(names = "--list", description = "List the built-in workloads.")
    private boolean isList;

    @Option(names = "--print", description = "Print the workload as a file, with its defaults and the options applied, and measure nothing.")
    private boolean isPrint;

    @Option(names = "--keys", paramLabel = "N", description = "Override the workload's number of keys.")
    private String keys;

    @Option(names = "--threads", paramLabel = "N,...", description = "Override its threads.")
    private String threads;

    @Option(names = "--rate", paramLabel = "N,...",
        description = "Override its calls per second; max for no limit. With several, such as 5k,10k,20k, the report gives the highest at which each "
            + "store keeps its p99 within the bound.")
    private String rate;

    @Option(names = "--p99-bound", paramLabel = "TIME", defaultValue = "1ms", converter = Converters.DurationNs.class,
        description = "The bound for several rates (default: ${DEFAULT-VALUE}).")
    private long boundNs;

    @Option(names = "--duration", paramLabel = "TIME", description = "Override its recorded time in each turn.")
    private String duration;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", description = "Override its unrecorded time in each turn.")
    private String warmUp;

    @Option(names = "--durability", paramLabel = "LEVEL", description = "Override its durability: group, os or interval.")
    private String durability;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Recorded turns of each store; the report gives median, lowest and highest (default: ${DEFAULT-VALUE}).")
    private long runs;

    @Option(names = "--no-timeline", description = "Record no timeline and list no spikes: run without JFR and the pause detector.")
    private boolean isWithoutTimeline;

    @Mixin
    private RunStores selection;

    @Mixin
    private OutputOptions output;

    @Override
    public Integer call() {
        if (isList) {
            return print(WorkloadFile.BUILT_IN.stream().map(name -> String.format("%-15s%s", name, WorkloadFile.summary(name))));
        }
        selection.check(spec.commandLine());
        final boolean isMachine = selection.machine().isSelected();
        require(workloadName == null || !isMachine, "--commands replaces the workload file: use --threads, --rate and --duration");
        require(workloadName != null || isMachine, "give a workload file, or one of " + String.join(", ", WorkloadFile.BUILT_IN));
        requireAtMost("--runs", runs, RUNS_MAX);
        final Workload given = overridden(isMachine ? selection.machine().workload() : WorkloadFile.read(workloadName));
        require(given.hasSeveralRates() || !spec.commandLine().getParseResult().hasMatchedOption("--p99-bound"),
            "--p99-bound is for several rates: give them like --rate 5k,10k,20k");
        selection.checkLimits(given);
        if (isPrint) {
            return print(given.settings().entrySet().stream().map(setting -> setting.getKey() + " = " + setting.getValue()));
        }
        final Workload workload = selection.withDurability(given);
        final Map<String, SharedStore> stores = selection.stores(workload);
        output.check();
        return inDirectory(directory -> measure(workload, stores, directory));
    }

    private Integer print(final Stream<String> lines) {
        lines.forEach(out()::println);
        out().flush();
        return 0;
    }

    private Workload overridden(final Workload read) {
        final List<String> values = Arrays.asList(keys, threads, rate, duration, warmUp, durability);
        Workload workload = read;
        for (int i = 0; i < OVERRIDES.size(); i++) {
            try {
                workload = workload.withSetting(OVERRIDES.get(i), values.get(i));
            } catch (final IllegalArgumentException ex) {
                throw new CommandLine.ParameterException(spec.commandLine(), "--" + OVERRIDES.get(i) + ' ' + values.get(i) + ": " + ex.getMessage());
            }
        }
        return workload;
    }

    /** Returns the rate of the plain group commit that belongs beside a series, or null for a closed loop. */
    private static Long groupCommitRate(final Workload workload, final Result series) {
        if (series.rate() == null) {
            return null;
        }
        final long writeRate = workload.withSetting("rate", series.offeredRate()).writeRate();
        return writeRate == 0 ? null : Long.valueOf(writeRate);
    }

    private Integer measure(final Workload workload, final Map<String, SharedStore> stores, final DataDirectory directory) throws IOException {
        final Path place = directory.scratch("run-bench");
        final int recordBytes = Math.min(workload.valueSizes().meanBytes(), BASELINE_RECORD_BYTES_MAX);
        try (Baselines floors = new Baselines(directory.path(), recordBytes, 1, workload.durationNs());
            TimelineRecorder timelines = isWithoutTimeline ? TimelineRecorder.off() : TimelineRecorder.start()) {
            final List<WorkloadPeer> turns = new ArrayList<>();
            stores.forEach((name, store) -> turns.add(
                new WorkloadPeer(name, store, workload,
                    (label, outcome) -> timelines.add(label, workload.isSynced(), selection.configurations().containsKey(name), outcome.trace()))));
            turns.forEach(turn -> turn.detectPauses(!isWithoutTimeline));
            final List<Peer> peers = List.copyOf(turns);
            final PeersRun run = new PeersRun(PeersPlan.forWorkload(workload.keys(), (int) runs, SEED), place, progress::show, floors::measureSlice);
            if (workload.isSynced() && workload.hasWrites()) {
                run.afterRound(results -> results.stream().filter(result -> result.waitsForFsync(null))
                    .map(result -> groupCommitRate(workload, result)).distinct()
                    .forEach(perSecond -> floors.groupCommits().measure(perSecond, workload.durationNs())));
            }
            run.run(peers, List.of(workload.isSynced()));
            if (run.runs().stream().anyMatch(results -> !results.isEmpty())) {
                final Document document = new RunReport(workload, peers, run, selection, boundNs).document(directory, floors.results());
                final List<String> findings =
                    Stream.concat(document.findings().stream(), turns.stream().flatMap(peer -> peer.findings().stream())).toList();
                output.write(out(), timelines.addTo(document.withField("findings", findings)));
            }
            if (!run.skipped().isEmpty()) {
                throw new BenchException(run.skipped().entrySet().stream().map(failed -> failed.getKey() + " failed: " + failed.getValue())
                    .collect(Collectors.joining("; ")));
            }
            return 0;
        }
    }
}
