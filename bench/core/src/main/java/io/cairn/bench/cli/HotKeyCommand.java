package io.cairn.bench.cli;

import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Spread;
import io.cairn.bench.workload.FeeTransfers;
import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyValueStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** {@code cairn-bench hot-key}: ordinary and speculative transactions take turns on one store with default settings. */
@Command(name = "hot-key", description = "Measures ordinary and speculative transactions that all update one key, and checks their result.")
final class HotKeyCommand extends DirectoryCommand {
    private static final int MEMBERS = 3;
    private static final int THREADS_MAX = 1024;
    private static final int RUNS_MAX = 100;

    @Option(names = "--processes", description = "Use three member processes and one client, instead of an embedded store.")
    private boolean usesProcesses;

    @Option(names = "--threads", paramLabel = "N", defaultValue = "64", description = "Contending threads (default: ${DEFAULT-VALUE}).")
    private int threads;

    @Option(names = "--runs", paramLabel = "N", defaultValue = "3", description = "Turns of each series (default: ${DEFAULT-VALUE}).")
    private int runs;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Length of a turn (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "6s", converter = Converters.DurationNs.class,
        description = "Unmeasured time of each series before the first turn (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    private record Load(boolean isSpeculative, int threads) {
        String name() {
            return (isSpeculative ? "speculativeTransaction, " : "transaction, ") + threads + (threads == 1 ? " thread" : " threads");
        }
    }

    @Override
    public Integer call() {
        require(threads >= 2 && threads <= THREADS_MAX && runs >= 1 && runs <= RUNS_MAX,
            "--threads takes 2 to " + THREADS_MAX + ", and --runs 1 to " + RUNS_MAX);
        return inDirectory(directory -> {
            if (directory.isInMemory()) {
                out().println("warning: the data is in memory, where an fsync costs nothing; give --data-dir a directory on a disk");
            }
            final Path scratch = directory.scratch("hot-key");
            if (usesProcesses) {
                measureCluster(scratch);
            } else {
                try (Cairn store = Cairn.open(scratch)) {
                    measure(store);
                }
            }
            return 0;
        });
    }

    private void measureCluster(final Path directory) {
        progress.show("starting the cluster");
        try (MemberProcesses members = new MemberProcesses(MEMBERS, directory, List.of(), ProcessCluster.READY_TIMEOUT_NS)) {
            try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(members.endpoints()));
                KeyValueStore store = client.keyValueStore()) {
                measure(store);
            }
            members.terminate();
        }
    }

    private void measure(final KeyValueStore store) {
        final FeeTransfers transfers = new FeeTransfers(store);
        final List<Load> loads = List.of(new Load(false, 1), new Load(false, threads), new Load(true, threads));
        final double[][] rates = new double[loads.size()][runs];
        progress.show("warming up");
        loads.forEach(load -> runTurn(transfers, load, warmUpNs));
        for (int run = 0; run < runs; run++) {
            progress.show("turn " + (run + 1) + " of " + runs);
            for (int i = 0; i < loads.size(); i++) {
                rates[i][run] = runTurn(transfers, loads.get(i), durationNs);
            }
        }
        final String error = transfers.findError();
        if (error != null) {
            throw new BenchException(error + ": report this as a bug in Cairn");
        }
        for (int i = 0; i < loads.size(); i++) {
            final Spread spread = Spread.summarize(Arrays.stream(rates[i]));
            out().println(loads.get(i).name() + ": " + Figures.count(spread.median()) + " transfers/s (" + Figures.count(spread.min()) + " to " +
                Figures.count(spread.max()) + ")");
        }
        out().println("checked: each transfer paid one fee, and the balances add up to 0");
    }

    private static double runTurn(final FeeTransfers transfers, final Load load, final long lengthNs) {
        try {
            return transfers.measure(load.isSpeculative(), load.threads(), lengthNs);
        } catch (final ExecutionException ex) {
            throw new BenchException(load.name() + ": " + Failures.reason(ex.getCause()), ex);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new BenchException("interrupted", ex);
        }
    }
}
