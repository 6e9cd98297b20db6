package io.cairn.bench.cli;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.Series;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
final class YcsbCommand extends LoadCommand {
    /** The operation weights of each workload, indexed by {@link LoadOperation}: put, get, scan, insert. */
    private static final Map<String, double[]> MIXES = Map.of(
        "A", new double[] {50, 50},
        "B", new double[] {5, 95},
        "C", new double[] {0, 100},
        "D", new double[] {0, 95, 0, 5},
        "E", new double[] {0, 0, 95, 5},
        "F", new double[] {1, 2});

    @Mixin
    private ClosedPhases closed;

    @Option(names = "--workloads", paramLabel = "LETTERS", defaultValue = "ABCDEF", description = "Which mixes (default: ${DEFAULT-VALUE}).")
    private String workloads;

    @Option(names = "--in-flight", paramLabel = "N", defaultValue = "16", converter = Converters.Count.class,
        description = "Operations in flight (default: ${DEFAULT-VALUE}).")
    private long inFlight;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Time of each phase (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Override
    public Integer call() {
        final List<String> letters = workloads.toUpperCase(Locale.ROOT).chars().mapToObj(c -> String.valueOf((char) c)).distinct().toList();
        for (final String letter : letters) {
            require(MIXES.containsKey(letter), "--workloads " + workloads + ": '" + letter + "' is not one of ABCDEF");
        }
        require(!letters.isEmpty(), "--workloads is empty: letters of ABCDEF");
        if (!isGiven("--distribution")) {
            data.distribution = KeyChooser.Distribution.ZIPFIAN;
        }
        return run(inFlight, 1, setup -> measure(setup.bench(), letters));
    }

    private Measured measure(final Bench bench, final List<String> letters) {
        final List<Phase> phases = new ArrayList<>();
        for (final String letter : letters) {
            final List<Series> series = new ArrayList<>();
            final double[] weights = MIXES.get(letter);
            for (int operation = 0; operation < weights.length; operation++) {
                if (weights[operation] > 0) {
                    final Map<String, Object> facts = Json.object("inFlight", inFlight, Result.VARIANT, "mix " + letter);
                    series.add(new Series(LoadOperation.name(operation), operation, null, facts));
                }
            }
            final OperationMix mix = OperationMix.weighted(weights, data.seed);
            final Phase phase = closed.phase(bench, "mix " + letter, series, mix, inFlight, durationNs);
            progress.show("warming up: " + phase.name());
            WarmUp.untilCompiled(durationNs, () -> phase.load().apply(data.chooser()));
            phases.add(phase);
        }
        final Map<String, Object> configuration = Json.object(
            "durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs), "runs", runs, "inFlight", inFlight);
        return new Measured(phases, repeat(bench, phases, null), configuration, List.of(), List.of());
    }
}
