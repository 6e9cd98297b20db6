package io.cairn.bench.cli;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.history.HistoryFile;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.torture.FaultKind;
import io.cairn.bench.torture.Torture;
import io.cairn.engine.config.Durability;
import io.cairn.engine.history.Operation;
import io.cairn.engine.history.Verdict;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** {@code cairn-bench torture}: randomly kills, pauses and restarts member processes while clients record a history, then checks that history. */
@Command(
    name = "torture",
    description = {
        "Starts real member processes on the loopback, lets clients put, compare-and-set, increment, delete and read, and meanwhile kills (SIGKILL), "
            + "pauses (SIGSTOP) and restarts members at random: mostly one, now and then a majority or all; partitions the network, drops packets, "
            + "fills the disk of one (a small file system that is mounted for it, if that is permitted) or stalls it; adds, removes and replaces "
            + "members; and with --tls renews certificates, lets them expire and rotates the CA.",
        "One writer, one reader and one watch live through the whole run, and must make progress whenever a majority is healthy.",
        "Afterwards every acknowledged write must be there exactly once, the history of all clients linearizable, every member up without help "
            + "and all digests equal, and the watch must have every change exactly once. Exit code 0 if so; otherwise the data is kept."
    })
final class TortureCommand extends DirectoryCommand {
    private static final int MEMBERS_MAX = 7;
    private static final int CLIENTS_MAX = 64;
    private static final int SHOWN_MAX = 20;

    @Option(names = "--members", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Members of the cluster, 1 to " + MEMBERS_MAX + " (default: ${DEFAULT-VALUE}).")
    private long members;

    @Option(names = "--clients", paramLabel = "N", defaultValue = "4", converter = Converters.Count.class,
        description = "Clients at the same time (default: ${DEFAULT-VALUE}).")
    private long clients;

    @Option(names = "--contenders", paramLabel = "N", converter = Converters.Count.class,
        description = "Processes that compete for a lock, and are paused, killed and cut off; their fenced writes must not interleave.")
    private long contenders;

    @Option(names = "--rate", paramLabel = "N", converter = Converters.Count.class,
        description = "Most operations per second of each client (default: no limit).")
    private Long rate;

    @Option(names = "--tls", description = "Use mutual TLS, with certificates that are made for the run.")
    private boolean usesTls;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "30s", converter = Converters.DurationNs.class,
        description = "How long faults are injected; kinds that have not had a turn by then follow briefly (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = "--minutes", paramLabel = "N", converter = Converters.Count.class, description = "The same in minutes.")
    private Long minutes;

    @Option(names = "--seed", paramLabel = "N", description = "Random seed for faults and clients; chosen and printed if not given.")
    private Long seed;

    @Option(names = "--faults", paramLabel = "KIND", split = ",", converter = Faults.class,
        defaultValue = "kill,pause,restart,partition,loss,full-disk,stall,membership,certificates",
        description = "Kinds of fault to inject, separated by commas (default: ${DEFAULT-VALUE}).")
    private Set<FaultKind> faults;

    @Option(names = "--profile", paramLabel = "NAME", defaultValue = "small", description = "Profile of the members (default: ${DEFAULT-VALUE}).")
    private String profile;

    @Option(names = "--durability", paramLabel = "LEVEL", defaultValue = "os", description = "Durability of the members (default: ${DEFAULT-VALUE}).")
    private Durability durability;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Override a key of the members' configuration; may be repeated.")
    private final Map<String, String> overrides = new LinkedHashMap<>();

    @Option(names = "--history", paramLabel = "FILE", description = "Write the history of all clients, as check-history reads it.")
    private Path historyFile;

    @Option(names = "--json", paramLabel = "FILE", description = "Write the result as JSON.")
    private Path json;

    @Override
    public Integer call() {
        requireAtMost("--members", members, MEMBERS_MAX);
        requireAtMost("--clients", clients, CLIENTS_MAX);
        requireAtMost("--contenders", contenders, CLIENTS_MAX);
        require(contenders == 0 || !usesTls, "--contenders cannot be combined with --tls");
        final long chosen = seed == null ? System.nanoTime() >>> 10 & 0xFFFF_FFFFL : seed;
        out().println("seed " + chosen);
        out().flush();
        return inDirectory(directory -> {
            final Torture.Report report = new Torture(plan(directory.path(), chosen), progress::show).run();
            write(out(), report, chosen);
            if (!report.findings().isEmpty()) {
                directory.keep();
                throw new BenchException("seed " + chosen + ", data in " + directory.path() + ": " + report.findings().get(0)
                    + (report.findings().size() > 1 ? ", and " + (report.findings().size() - 1) + " more" : ""));
            }
            return 0;
        });
    }

    private Torture.Plan plan(final Path directory, final long chosen) {
        final List<String> arguments = new EngineSettings(profile, durability, null, overrides).nodeArguments();
        return new Torture.Plan((int) members, (int) clients, (int) contenders, rate == null ? 0 : rate, usesTls,
            minutes == null ? durationNs : TimeUnit.MINUTES.toNanos(minutes), chosen, directory,
            arguments, List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"), faults);
    }

    private void write(final PrintWriter out, final Torture.Report report, final long chosen) throws IOException {
        out.println(Figures.count(report.count(Operation.Outcome.OK)) + " operations answered, " + report.count(Operation.Outcome.UNKNOWN)
            + " of unknown outcome, " + report.count(Operation.Outcome.REFUSED) + " refused; longest time without an answer "
            + Figures.nanos(report.longestOutageNs()));
        out.println("faults: " + report.faultCounts());
        out.println("effects: " + Figures.count(report.effects().droppedDatagrams()) + " datagrams dropped, " + report.effects().cutLinks()
            + " links cut, " + report.effects().heldFsyncs() + " fsyncs held, " + report.effects().noSpaceErrors() + " errors of a full disk");
        out.println("progress required during " + report.progressChecks() + " faults; " + Figures.count(report.watchedCount()) + " changes watched");
        if (report.lockSummary() != null) {
            out.println("lock: " + report.lockSummary());
        }
        report.skipped().forEach(reason -> out.println("skipped: " + reason));
        out.println("digest of all members: " + report.digest());
        CheckHistoryCommand.explain(out, report.verdict());
        report.findings().stream().limit(SHOWN_MAX).forEach(finding -> out.println("WRONG: " + finding));
        out.flush();
        if (historyFile != null) {
            try (BufferedWriter writer = Files.newBufferedWriter(historyFile)) {
                writer.write(HistoryFile.header() + "\n");
                for (final Operation operation : report.history()) {
                    writer.write(HistoryFile.line(operation) + "\n");
                }
            }
        }
        OutputOptions.write(out, json, () -> Json.write(document(report, chosen)));
    }

    private Map<String, Object> document(final Torture.Report report, final long chosen) {
        final Map<String, Object> document = new LinkedHashMap<>();
        document.put("command", "torture");
        document.put("seed", chosen);
        document.put("members", members);
        document.put("clients", clients);
        document.put("answered", report.count(Operation.Outcome.OK));
        document.put("unknown", report.count(Operation.Outcome.UNKNOWN));
        document.put("refused", report.count(Operation.Outcome.REFUSED));
        document.put("longestSilenceNs", report.longestOutageNs());
        document.put("progressChecks", report.progressChecks());
        document.put("watched", report.watchedCount());
        document.put("harm", report.faultCounts());
        document.put("droppedDatagrams", report.effects().droppedDatagrams());
        document.put("cutLinks", report.effects().cutLinks());
        document.put("heldFsyncs", report.effects().heldFsyncs());
        document.put("noSpaceErrors", report.effects().noSpaceErrors());
        document.put("skipped", report.skipped());
        document.put("lock", report.lockSummary());
        document.put("digest", report.digest());
        document.put("history", CheckHistoryCommand.document(report.verdict()));
        document.put("findings", report.findings());
        document.put("ok", report.findings().isEmpty() && report.verdict().answer() == Verdict.Answer.LINEARIZABLE);
        return document;
    }

    /** Parses the fault names given to {@code --faults}. */
    static final class Faults implements ITypeConverter<FaultKind> {
        @Override
        public FaultKind convert(final String text) {
            return Converters.choice(text, List.of(FaultKind.values()), FaultKind::spelling);
        }
    }
}
