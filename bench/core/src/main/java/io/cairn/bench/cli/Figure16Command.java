package io.cairn.bench.cli;

import io.cairn.bench.election.Delays;
import io.cairn.bench.election.Distribution;
import io.cairn.bench.election.ElectionPage;
import io.cairn.bench.election.ElectionSeries;
import io.cairn.bench.election.ElectionTable;
import io.cairn.bench.election.EngineElections;
import io.cairn.bench.election.TimeoutRange;
import io.cairn.bench.election.VirtualElections;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.MachineFacts;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * {@code cairn-bench election figure-16}: the election experiment of the Raft paper.
 */
@Command(
    name = "figure-16",
    mixinStandardHelpOptions = true,
    description = {
        "Runs the election experiment of the Raft paper's figure 16. The leader of five members crashes at a random time within one heartbeat "
            + "interval after it has sent a heartbeat to all followers. The logs differ in length, so that two of the four survivors cannot win. "
            + "Measures the time until all survivors have heard from a new leader, for each range of election timeouts, with and without PreVote.",
        "On virtual time only the Raft protocol runs; it takes seconds, and the same seed gives the same figures. On real engines messages "
            + "are delayed, and the report shows how long a client could not write."
    })
final class Figure16Command extends DirectoryCommand {
    private static final int TRIALS_MAX = 1_000_000;
    private static final int VIRTUAL_TRIALS = 1000;
    private static final int ENGINE_TRIALS = 100;
    private static final int ESTIMATE_TRIALS = 50;
    /** Estimated time to start and close five members. */
    private static final long LAUNCH_NS = TimeUnit.SECONDS.toNanos(2);
    /** Estimated overhead of a trial in heartbeat intervals: the waits before the leader is killed and until it has rejoined. */
    private static final int OVERHEAD_HEARTBEATS = 3;

    @Option(names = "--on", paramLabel = "WHAT", defaultValue = "virtual",
        description = "virtual time, real engines or both: virtual, engine or both (default: ${DEFAULT-VALUE}).")
    private Mode mode;

    @Option(names = "--trials", paramLabel = "N", converter = Converters.Count.class,
        description = "Leader crashes for each range (default: " + VIRTUAL_TRIALS + " on virtual time, " + ENGINE_TRIALS + " on real engines).")
    private Long trials;

    @Option(names = "--timeouts", paramLabel = "MIN-MAX", split = ",", converter = Range.class,
        description = "Ranges of the figure to try, in milliseconds, separated by commas, such as 12-24,150-300; all by default.")
    private List<TimeoutRange> ranges = List.of(TimeoutRange.values());

    @Option(names = "--pre-vote", paramLabel = "WHICH", defaultValue = "both",
        description = "Use PreVote: on, off or both (default: ${DEFAULT-VALUE}).")
    private PreVote preVote;

    @Option(names = "--broadcast", paramLabel = "TIME", defaultValue = "15ms", converter = Converters.DurationNs.class,
        description = "Time until a candidate has the votes of the others (default: ${DEFAULT-VALUE}; about as much in the paper).")
    private long broadcastNs;

    @Option(names = "--delay", paramLabel = "WHERE", defaultValue = "disk",
        description = "Where that time is spent. disk: storing votes; network: in transit, for every message; paper: on disks as fast as those in "
            + "the paper, whose servers did five sequential writes where Cairn's members write once (default: ${DEFAULT-VALUE}).")
    private DelaySource delay;

    @Option(names = "--cut-off", paramLabel = "TIME", defaultValue = "10s", converter = Converters.DurationNs.class,
        description = "Time without a leader after which a trial is over; figures that reach it are lower bounds (default: ${DEFAULT-VALUE}).")
    private long limitNs;

    @Option(names = "--seed", paramLabel = "N", defaultValue = "1", description = "Random seed (default: ${DEFAULT-VALUE}).")
    private long seed;

    @Option(names = "--json", paramLabel = "FILE", description = "Write the figures and the distributions as JSON.")
    private Path json;

    @Option(names = "--html", paramLabel = "FILE", description = "Write a self-contained page with the distributions, drawn beside the paper's.")
    private Path html;

    /** Whether trials run with PreVote, without it, or both ways. */
    enum PreVote {
        ON, OFF, BOTH
    }

    /** Whether members are simulated on virtual time, are real engines, or both. */
    enum Mode {
        VIRTUAL, ENGINE, BOTH
    }

    /** Where the broadcast time is spent: in disk writes, in the network, or in disk writes as fast as those of the Raft paper. */
    enum DelaySource {
        DISK, NETWORK, PAPER
    }

    @Override
    public Integer call() {
        require(trials == null || trials <= TRIALS_MAX, "--trials " + trials + " is more than " + TRIALS_MAX);
        OutputOptions.check("--json", json);
        OutputOptions.check("--html", html);
        try (progress) {
            final List<ElectionSeries> series = new ArrayList<>();
            if (mode != Mode.ENGINE) {
                for (final TimeoutRange range : ranges) {
                    for (final boolean isPreVote : preVotes()) {
                        progress.show(name(range, isPreVote));
                        series.add(new ElectionSeries(range, isPreVote, false, runOnVirtualTime(range, isPreVote, trials(VIRTUAL_TRIALS)), null));
                    }
                }
            }
            if (mode != Mode.VIRTUAL) {
                series.addAll(runOnEngines());
            }
            write(series);
            return 0;
        }
    }

    private static String name(final TimeoutRange range, final boolean isPreVote) {
        return "timeouts of " + range.label() + " ms, " + (isPreVote ? "with" : "without") + " PreVote";
    }

    private int trials(final int otherwise) {
        return trials == null ? otherwise : trials.intValue();
    }

    private Distribution runOnVirtualTime(final TimeoutRange range, final boolean isPreVote, final int count) {
        return new VirtualElections(range, isPreVote, delays(), limitNs).run(count, seed);
    }

    private List<ElectionSeries> runOnEngines() {
        final int count = trials(ENGINE_TRIALS);
        double estimateNs = 0;
        for (final TimeoutRange range : ranges) {
            for (final boolean isPreVote : preVotes()) {
                estimateNs += LAUNCH_NS + count
                    * (runOnVirtualTime(range, isPreVote, ESTIMATE_TRIALS).meanNs() + OVERHEAD_HEARTBEATS * range.heartbeatNs());
            }
        }
        final PrintWriter out = out();
        out.println("real engines, " + count + " trials each: about " + minutes(estimateNs));
        out.flush();
        final List<ElectionSeries> series = new ArrayList<>();
        try (DataDirectory directory = DataDirectory.open(dataDirectory)) {
            for (final TimeoutRange range : ranges) {
                for (final boolean isPreVote : preVotes()) {
                    final Path members = directory.path().resolve(range.label() + (isPreVote ? "" : "-no-prevote"));
                    try (EngineElections elections = new EngineElections(members, range, isPreVote, delays(), limitNs, seed)) {
                        series.add(elections.run(count, done -> progress.show(name(range, isPreVote) + ": trial " + (done + 1) + " of " + count)));
                    }
                }
            }
        }
        return series;
    }

    private static String minutes(final double nanos) {
        final long seconds = Math.max(1, Math.round(nanos / TimeUnit.SECONDS.toNanos(1)));
        return seconds < 100 ? seconds + " s" : (seconds + 30) / 60 + " min";
    }

    private List<Boolean> preVotes() {
        return preVote == PreVote.BOTH ? List.of(true, false) : List.of(preVote == PreVote.ON);
    }

    private Delays delays() {
        return switch (delay) {
            case DISK -> Delays.onDisk(broadcastNs);
            case NETWORK -> Delays.inNetwork(broadcastNs);
            case PAPER -> Delays.onPaperDisks(broadcastNs);
        };
    }

    private void write(final List<ElectionSeries> series) {
        final PrintWriter out = out();
        final Map<String, Object> facts = describeSetup();
        facts.forEach((name, value) -> out.println(name + ": " + value));
        for (final boolean isEngine : new boolean[] {false, true}) {
            final List<ElectionSeries> shown = series.stream().filter(one -> isEngine == one.isEngine()).toList();
            if (!shown.isEmpty()) {
                out.println();
                out.print(ElectionTable.render(shown));
            }
        }
        facts.put("machine", MachineFacts.collect(null).get("processor"));
        OutputOptions.write(out, json, () -> Json.write(document(series)));
        OutputOptions.write(out, html, () -> ElectionPage.render(series, facts));
    }

    private Map<String, Object> describeSetup() {
        final Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("experiment", "Raft paper, figure 16: five members, two of the four survivors cannot win; milliseconds");
        facts.put("broadcast", Figures.nanos(broadcastNs) + describeDelays());
        facts.put("trials", "cut off after " + Figures.nanos(limitNs) + "; seed " + seed);
        return facts;
    }

    private String describeDelays() {
        return switch (delay) {
            case DISK -> ", at the disks: " + Figures.nanos(delays().storeNs()) + " a write";
            case NETWORK -> ", in the network";
            case PAPER -> " for the paper's servers: " + Figures.nanos(delays().storeNs()) + " a write";
        };
    }

    private Map<String, Object> document(final List<ElectionSeries> series) {
        final Map<String, Object> document = new LinkedHashMap<>();
        document.put("schemaVersion", 1L);
        document.put("command", "election figure-16");
        final Map<String, Object> configuration = Json.object(
            "broadcastNs", broadcastNs, "networkNs", delays().networkNs(), "storeNs", delays().storeNs(), "cutOffNs", limitNs, "seed", seed);
        document.put("configuration", configuration);
        document.put("machine", MachineFacts.collect(null));
        document.put("series", series.stream().map(ElectionSeries::toJson).toList());
        return document;
    }

    /** Parses an election timeout range as labelled in figure 16, such as {@code 150-300}. */
    static final class Range implements ITypeConverter<TimeoutRange> {
        @Override
        public TimeoutRange convert(final String text) {
            return Converters.choice(text, List.of(TimeoutRange.values()), TimeoutRange::label);
        }
    }
}
