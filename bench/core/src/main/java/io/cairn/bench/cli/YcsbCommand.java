package io.cairn.bench.cli;

import io.cairn.bench.cli.LoadRunner.Measured;
import io.cairn.bench.cli.LoadRunner.Phase;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Result;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** {@code cairn-bench ycsb}: runs the six core workloads of YCSB (Cooper et al., SoCC 2010). */
@Command(
    name = "ycsb",
    description = {
        "The core mixes of YCSB, closed loop: A 50 %% read 50 %% update, B 95/5, C reads only, D 95 %% read 5 %% insert, E 95 %% scan 5 %% insert, "
            + "F 50 %% read 50 %% read-modify-write.",
        "Differences from YCSB: keys are drawn before the run; D reads Zipfian keys, not the latest; a scan returns 50 rows; F counts the read and "
            + "the write of a read-modify-write as two operations (two reads to one update)."
    })
final class YcsbCommand implements Callable<Integer> {
    private static final Map<String, double[]> MIXES = mixes();

    @Spec
    private CommandSpec spec;

    @Mixin
    private LoadRunner runner;

    @Mixin
    private LoadRunner.ClosedPhases closed;

    @Option(names = "--workloads", paramLabel = "LETTERS", defaultValue = "ABCDEF", description = "Which mixes (default: ${DEFAULT-VALUE}).")
    private String workloads;

    @Option(names = "--in-flight", paramLabel = "N", defaultValue = "16", converter = Converters.Count.class,
        description = "Operations in flight (default: ${DEFAULT-VALUE}).")
    private long inFlight;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Time of each phase (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    /** Returns the operation weights of each workload, indexed by {@link LoadOperation}: put, get, scan, insert. */
    private static Map<String, double[]> mixes() {
        final Map<String, double[]> mixes = new LinkedHashMap<>();
        mixes.put("A", new double[] {50, 50});
        mixes.put("B", new double[] {5, 95});
        mixes.put("C", new double[] {0, 100});
        mixes.put("D", new double[] {0, 95, 0, 5});
        mixes.put("E", new double[] {0, 0, 95, 5});
        mixes.put("F", new double[] {1, 2});
        return mixes;
    }

    @Override
    public Integer call() {
        final List<String> letters = workloads.toUpperCase(Locale.ROOT).chars().mapToObj(c -> String.valueOf((char) c)).distinct().toList();
        for (final String letter : letters) {
            DataOptions.require(spec.commandLine(), MIXES.containsKey(letter), "--workloads " + workloads + ": '" + letter +
                "' is not one of ABCDEF");
        }
        DataOptions.require(spec.commandLine(), !letters.isEmpty(), "--workloads is empty: letters of ABCDEF");
        if (!spec.commandLine().getParseResult().hasMatchedOption("--distribution")) {
            runner.data.distribution = KeyChooser.Distribution.ZIPFIAN;
        }
        return runner.run(spec, inFlight, 1, setup -> measure(setup.bench(), letters));
    }

    private Measured measure(final Bench bench, final List<String> letters) {
        final List<Phase> phases = new ArrayList<>();
        for (final String letter : letters) {
            final List<Series> series = new ArrayList<>();
            final double[] weights = MIXES.get(letter);
            for (int operation = 0; operation < weights.length; operation++) {
                if (weights[operation] > 0) {
                    final Map<String, Object> facts = new LinkedHashMap<>(Map.of("inFlight", inFlight));
                    facts.put(Result.VARIANT, "mix " + letter);
                    series.add(new Series(LoadOperation.name(operation), operation, "closed", null, facts));
                }
            }
            final OperationMix mix = OperationMix.weighted(weights, runner.data.seed);
            final Phase phase = closed.phase(bench, "mix " + letter, series, mix, inFlight, durationNs);
            runner.progress.show("warming up: " + phase.name());
            WarmUp.untilCompiled(durationNs, () -> phase.load().apply(runner.data.chooser()));
            phases.add(phase);
        }
        final Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs));
        configuration.put("runs", runner.runs);
        configuration.put("inFlight", inFlight);
        return new Measured(phases, runner.repeat(bench, phases, null), configuration, List.of(), List.of());
    }
}
