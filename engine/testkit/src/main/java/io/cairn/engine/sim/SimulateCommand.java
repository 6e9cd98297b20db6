package io.cairn.engine.sim;

import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.command.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Implements {@code cairn-bench simulate}, which runs simulated clusters under faults, one run for each seed.
 *
 * @hidden
 */
@Command(
    name = "simulate",
    description = {
        "Simulates clusters and their clients under the faults that docs/proof.md lists, one deterministic run for each seed, and checks the "
            + "invariants. Exit code 1 if one is violated; the output then has the command that reproduces the run."
    })
public final class SimulateCommand implements Callable<Integer> {
    private static final int FAILURES_MAX = 20;

    @Spec
    private CommandSpec spec;

    @Mixin
    private SimulateOptions options;

    @Option(names = "--volumes", description = "Of a range of seeds, run only those that fill a volume: about one in sixteen.")
    private boolean volumes;

    @Option(names = "--threads", paramLabel = "N", description = "Simulations at a time (default: one for each core).")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Option(names = "--windows", description = "Disks refuse to rename or delete what is open or mapped, as on Windows.")
    private boolean windows;

    @Option(names = "--json", paramLabel = "FILE", description = "Write the result as JSON.")
    private Path json;

    @Option(names = "--shrink", paramLabel = "SECONDS", defaultValue = "60",
        description = "Time for reducing the faults of a --seed that fails, 0 for none (default: ${DEFAULT-VALUE}).")
    private double shrinkSeconds;

    @Option(names = "--without", paramLabel = "KINDS", description = "With --seed: kinds of fault to disable, such as loss,crash.")
    private String without;

    @Option(names = "--skip", paramLabel = "NUMBERS", description = "With --seed: numbers of scheduled faults to skip, such as 3,5-9.")
    private String skip;

    @Option(names = "--faults-from", paramLabel = "TIME", defaultValue = "0s", description = "With --seed: inject no faults before this time.")
    private String from;

    @Option(names = "--faults-until", paramLabel = "TIME", description = "With --seed: heal all faults at this time.")
    private String until;

    @Option(names = "--clients", paramLabel = "N", defaultValue = "2147483647", description = "With --seed: maximum number of clients.")
    private int clients;

    private long first;
    private long last;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (options.injectsDefects()) {
            return Simulate.hunt(options.defect, options.seedsMax) ? 0 : 1;
        }
        final Reduction reduction = parse();
        return options.seed != null ? runOne(options.seed, reduction) : runMany(reduction);
    }

    private Reduction parse() {
        if (threads < 1) {
            throw new ParameterException(spec.commandLine(), "--threads must be 1 or more, not " + threads);
        }
        final Reduction reduction;
        try {
            final SimulateOptions.Range range = options.range();
            first = range.first();
            last = range.last();
            reduction = Reduction.NONE
                .withoutKinds(without == null ? Set.of() : Reduction.parseKinds(without))
                .withSkipped(skip == null ? Set.of() : Reduction.parseNumbers(skip))
                .withTimeRange(Reduction.parseNs(from), until == null ? Long.MAX_VALUE : Reduction.parseNs(until))
                .clients(clients);
        } catch (final IllegalArgumentException ex) {
            throw new ParameterException(spec.commandLine(), String.valueOf(ex.getMessage()));
        }
        if (options.seed == null && !reduction.equals(Reduction.NONE)) {
            throw new ParameterException(spec.commandLine(), "options that remove faults or clients need --seed");
        }
        return reduction.onWindows(windows).withTimers(options.timers);
    }

    private int runOne(final long seed, final Reduction reduction) throws IOException {
        final PrintWriter out = spec.commandLine().getOut();
        out.println("seed " + seed + reduction.options());
        final Simulation simulation = new Simulation(seed, reduction);
        final long startNs = System.nanoTime();
        final AssertionError failure = simulation.tryRun();
        if (failure != null) {
            Campaign.print(failure, spec.commandLine().getErr());
        } else if (options.trace) {
            out.println("seed " + seed + " trace " + Long.toHexString(simulation.trace()));
        }
        out.printf(Locale.ROOT, "%.1f s, %.1f simulated seconds, %d operations, %d steps%n%s%n", (System.nanoTime() - startNs) / 1e9,
            simulation.simulatedNs() / 1e9, simulation.operationCount(), simulation.stepCount(), simulation.coverage());
        Reduction least = reduction;
        if (failure != null && shrinkSeconds > 0) {
            final Shrinker shrinker = new Shrinker(less -> new Simulation(seed, less).outcome(), System::nanoTime, (long)(shrinkSeconds * 1e9));
            least = shrinker.shrink(reduction);
            out.println("reduced in " + shrinker.runCount() + " runs to\n  " + replay(seed, least) + "\n" + shrinker.failure());
        }
        out.flush();
        if (json != null) {
            final Json document = new Json().object().put("schemaVersion", 1).put("command", "simulate").put("first", seed).put("last", seed)
                .put("runs", 1).put("failed", failure == null ? 0 : 1).array("failures");
            if (failure != null) {
                document.object().put("seed", seed).put("failure", failure.getMessage()).put("again", replay(seed, least)).endObject();
            }
            write(document.endArray(), simulation.coverage());
        }
        return failure == null ? 0 : 1;
    }

    /** Returns the command line that reproduces a run. */
    static String replay(final long seed, final Reduction reduction) {
        return "bench/bin/cairn-bench simulate --seed " + seed + reduction.options();
    }

    private int runMany(final Reduction reduction) throws IOException, InterruptedException {
        final PrintWriter out = spec.commandLine().getOut();
        out.println("seeds " + first + (last == Long.MAX_VALUE ? " and on" : ".." + last) + ", " + threads + " at a time");
        out.flush();
        final Campaign campaign = new Campaign(first, last, threads, options.minutes, FAILURES_MAX).reduction(reduction).volumesOnly(volumes);
        final PrintWriter err = spec.commandLine().getErr();
        try (Progress progress = new Progress()) {
            (options.trace ? campaign.tracing() : campaign).run(() -> {
                progress.clear();
                campaign.printNewFailures(err);
                progress.show(campaign.runs() + " seeds, " + campaign.failures().size() + " failed");
            });
        }
        campaign.printNewFailures(err);
        campaign.printResult(out);
        if (!campaign.uncoveredEvents().isEmpty()) {
            out.println("never reached, and so not tested: " + campaign.uncoveredEvents());
        }
        out.flush();
        if (json != null) {
            write(campaign);
        }
        return campaign.failures().isEmpty() && campaign.uncoveredEvents().isEmpty() ? 0 : 1;
    }

    private void write(final Campaign campaign) throws IOException {
        final Json document = new Json().object().put("schemaVersion", 1).put("command", "simulate").put("first", first).put("last", last)
            .put("threads", threads).put("runs", campaign.runs()).put("failed", campaign.failures().size())
            .put("seedsPerSecond", campaign.seedsPerSecond()).put("simulatedSecondsPerSecond", campaign.simulatedSecondsPerSecond())
            .put("operationsPerSecond", campaign.operationsPerSecond()).array("failures");
        for (final Map.Entry<Long, AssertionError> failed : campaign.failures().entrySet()) {
            document.object().put("seed", failed.getKey()).put("failure", failed.getValue().getMessage())
                .put("again", replay(failed.getKey(), Reduction.NONE.onWindows(windows).withTimers(options.timers))).endObject();
        }
        write(document.endArray(), campaign.coverage());
    }

    private void write(final Json document, final Coverage coverage) throws IOException {
        document.object("coverage");
        for (final Coverage.Event event : Coverage.Event.values()) {
            document.put(event.name().toLowerCase(Locale.ROOT), coverage.count(event));
        }
        document.endObject().endObject();
        Files.writeString(json, document.toString());
    }
}
