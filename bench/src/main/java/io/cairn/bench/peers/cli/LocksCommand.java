package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Converters;
import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.cli.DirectoryCommand;
import io.cairn.bench.cli.OutputOptions;
import io.cairn.bench.peers.service.LockHandovers;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Spread;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** {@code cairn-bench locks}: compares the hand-overs of a lock in Cairn and etcd. Both clusters stay up, and take turns. */
@Command(name = "locks", description = "Measures the hand-overs per second of a contended lock, in turns with etcd, which must be on the PATH.")
final class LocksCommand extends DirectoryCommand {
    private static final int CONTENDERS_MAX = 256;
    private static final int RUNS_MAX = 100;

    @Option(names = "--contenders", paramLabel = "N", defaultValue = "8", description = "Threads that want the lock (default: ${DEFAULT-VALUE}).")
    private int contenders;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "5", description = "Turns of each product (default: ${DEFAULT-VALUE}).")
    private int runs;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "8s", converter = Converters.DurationNs.class,
        description = "Length of a turn (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "25s", converter = Converters.DurationNs.class,
        description = "Unmeasured time of each product before the first turn (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Option(names = "--json", paramLabel = "FILE", description = "Write the result as JSON.")
    private Path json;

    @Override
    public Integer call() throws Exception {
        require(contenders >= 2 && contenders <= CONTENDERS_MAX && runs >= 1 && runs <= RUNS_MAX,
            "--contenders takes 2 to " + CONTENDERS_MAX + ", and --runs 1 to " + RUNS_MAX);
        if (!LockHandovers.hasEtcd()) {
            throw new BenchException("etcd is not on the PATH: install it");
        }
        final List<String> names = List.of("cairn", "etcd");
        final double[][] rates = new double[names.size()][runs];
        final List<String> configurations;
        try (progress; DataDirectory directory = DataDirectory.open(dataDirectory);
            LockHandovers cairn = new LockHandovers(); LockHandovers etcd = new LockHandovers()) {
            progress.show("starting both clusters");
            final Path scratch = directory.scratch("locks");
            configurations = List.of(
                cairn.startCairn(scratch.resolve("cairn"), contenders), etcd.startEtcd(Files.createDirectory(scratch.resolve("etcd")), contenders));
            progress.show("warming up");
            cairn.measure(warmUpNs);
            etcd.measure(warmUpNs);
            for (int run = 0; run < runs; run++) {
                progress.show("turn " + (run + 1) + " of " + runs);
                rates[0][run] = cairn.measure(durationNs);
                rates[1][run] = etcd.measure(durationNs);
            }
        }
        final PrintWriter out = out();
        final Map<String, Object> document = new LinkedHashMap<>(Map.of("command", "locks"));
        document.put("contenders", contenders);
        for (int i = 0; i < names.size(); i++) {
            final Spread spread = Spread.summarize(Arrays.stream(rates[i]));
            out.println(names.get(i) + ": " + Figures.count(spread.median()) + " hand-overs/s (" + Figures.count(spread.min()) + " to " +
                Figures.count(spread.max()) + "); " + configurations.get(i));
            document.put(names.get(i), Map.of("handoversPerSecond", spread.toJson(), "configuration", configurations.get(i)));
        }
        OutputOptions.write(out, json, () -> Json.write(document));
        return 0;
    }
}
