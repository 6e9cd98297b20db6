package io.cairn.bench.cli;

import io.cairn.bench.cluster.LeaderKills;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** {@code cairn-bench election}: measures how long a cluster has no leader, and acknowledges no writes, after its leader is killed. */
@Command(
    name = "election",
    description = {
        "Starts member processes on the loopback, writes through a client, and signals the leader again and again; the member comes back, and "
            + "has caught up, before the next signal. Shown are the time until another member leads, the longest time until every store has "
            + "another write acknowledged, and the time from the election to that point. A write that is lost or applied twice fails the run.",
        "The Raft paper's election experiment is a command of its own: cairn-bench election figure-16 --help."
    },
    subcommands = Figure16Command.class)
final class ElectionCommand extends DirectoryCommand {
    private static final int MEMBERS_MAX = 7;
    private static final int STORES_MAX = 10_000;

    @Option(names = "--members", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Members of the cluster, 2 to " + MEMBERS_MAX + " (default: ${DEFAULT-VALUE}).")
    private long members;

    @Option(names = "--kills", paramLabel = "N", defaultValue = "10", converter = Converters.Count.class,
        description = "Leaders to kill for each signal and number of stores (default: ${DEFAULT-VALUE}).")
    private long kills;

    @Option(names = "--signal", paramLabel = "NAME", defaultValue = "kill", split = ",",
        description = "Signals for the leader: kill, stop (it freezes) or term (it transfers leadership) (default: ${DEFAULT-VALUE}).")
    private List<LeaderKills.Signal> signals;

    @Option(names = "--stores", paramLabel = "N", defaultValue = "1", split = ",", converter = Converters.Count.class,
        description = "Numbers of stores, each with one write in flight, up to " + STORES_MAX + " (default: ${DEFAULT-VALUE}).")
    private List<Long> stores;

    @Option(names = "--profile", paramLabel = "NAME", defaultValue = "balanced", description = "Profile of the members (default: ${DEFAULT-VALUE}).")
    private String profile;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Override a key of the members' configuration; may be repeated.")
    private final Map<String, String> overrides = new LinkedHashMap<>();

    @Option(names = "--seed", paramLabel = "N", defaultValue = "1",
        description = "Random seed for the timing of the kills (default: ${DEFAULT-VALUE}).")
    private long seed;

    @Option(names = "--json", paramLabel = "FILE", description = "Write the figures as JSON: an object, or an array for several signals or numbers.")
    private Path json;

    @Override
    public Integer call() {
        require(members >= 2 && members <= MEMBERS_MAX, "--members " + members + " is outside 2 to " + MEMBERS_MAX);
        require(!signals.isEmpty() && !stores.isEmpty(), "--signal and --stores each need a value");
        stores.forEach(count -> requireAtMost("--stores", count, STORES_MAX));
        final List<String> arguments = new EngineSettings(profile, null, null, overrides).nodeArguments();
        return inDirectory(directory -> {
            final LeaderKills.Plan plan = new LeaderKills.Plan(
                (int) members, (int) kills, signals, stores.stream().map(Long::intValue).toList(), directory.path(), arguments, seed);
            final List<Map<String, Object>> documents = new ArrayList<>();
            new LeaderKills(plan, progress::show).run(series -> documents.add(print(series)));
            OutputOptions.write(out(), json, () -> Json.write(documents.size() == 1 ? documents.get(0) : documents));
            return 0;
        });
    }

    /** Prints the results of one series and returns them as a JSON object. */
    private Map<String, Object> print(final LeaderKills.Series series) {
        final List<LeaderKills.Kill> done = series.kills();
        final LeaderKills.Signal signal = series.signal();
        final long[] led = done.stream().mapToLong(LeaderKills.Kill::electionNs).sorted().toArray();
        final long[] silent = done.stream().mapToLong(LeaderKills.Kill::writeGapNs).sorted().toArray();
        final long[] resumed = done.stream().mapToLong(LeaderKills.Kill::resumedNs).sorted().toArray();
        final PrintWriter out = out();
        out.println(members + " members, profile " + profile + (overrides.isEmpty() ? "" : " " + overrides) + ", " + done.size() + " leaders killed"
            + (signal == LeaderKills.Signal.KILL ? "" : " (SIG" + signal + ")") + (series.stores() == 1 ? "" : ", " + series.stores() + " stores"));
        out.println("until another leads:           " + line(led));
        out.println("without an acknowledged write: " + line(silent));
        out.println("from the election to a write:  " + line(resumed));
        out.flush();
        final Map<String, Object> document = new LinkedHashMap<>();
        document.put("schemaVersion", 1L);
        document.put("command", "election");
        document.put("profile", profile);
        document.put("configuration", overrides);
        document.put("members", members);
        document.put("kills", (long) done.size());
        document.put("signal", Figures.name(signal));
        document.put("stores", (long) series.stores());
        document.put("ledNs", figures(led));
        document.put("silentNs", figures(silent));
        document.put("resumedNs", figures(resumed));
        return document;
    }

    private static String line(final long[] sorted) {
        return "median " + Figures.nanos(sorted[sorted.length / 2]) + ", min " + Figures.nanos(sorted[0])
            + ", max " + Figures.nanos(sorted[sorted.length - 1]);
    }

    private static Map<String, Object> figures(final long[] sorted) {
        return Json.object("median", sorted[sorted.length / 2], "min", sorted[0], "max", sorted[sorted.length - 1]);
    }
}
