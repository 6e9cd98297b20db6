package io.cairn.bench.cli;

import io.cairn.bench.cli.LoadRunner.Measured;
import io.cairn.bench.cli.LoadRunner.Phase;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Result;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** {@code cairn-bench throughput}: measures commands per second in a closed loop with many commands in flight. */
@Command(
    name = "throughput",
    description = {
        "Commands per second with a number of them in flight (closed loop), optionally several puts in one atomic command.",
        "By default at most 3 GiB of disk; --operations-max bounds it."
    })
final class ThroughputCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private LoadRunner runner;

    @Mixin
    private LoadRunner.ClosedPhases closed;

    @Option(names = "--in-flight", paramLabel = "N", split = ",", defaultValue = "1,10,100,1000", converter = Converters.Count.class,
        description = "Commands in flight, one series for each (default: ${DEFAULT-VALUE}).")
    private List<Long> inFlight;

    @Option(names = "--operations", paramLabel = "NAME", split = ",", defaultValue = "put,get",
        description = "Operations: put, get or both (default: ${DEFAULT-VALUE}).")
    private List<String> operations;

    @Option(names = "--batch", paramLabel = "N", defaultValue = "1", converter = Converters.Count.class,
        description = "Puts in one atomic command, 1 to 1000; rates count commands (default: ${DEFAULT-VALUE}).")
    private long batch;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "2s", converter = Converters.DurationNs.class,
        description = "Time of each phase (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = "--warm-up", paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Unrecorded time of each operation, repeated until compilation has settled (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Override
    public Integer call() {
        DataOptions.require(spec.commandLine(), batch <= 1_000, "--batch " + batch + " is more than 1,000");
        for (final String operation : operations) {
            DataOptions.require(spec.commandLine(), List.of("put", "get").contains(operation), "--operations " + operation + ": put or get");
        }
        return runner.run(spec, Collections.max(inFlight), (int) batch, setup -> measure(setup.bench()));
    }

    private Measured measure(final Bench bench) {
        final List<Phase> phases = new ArrayList<>();
        for (final String name : operations) {
            final int id = "put".equals(name) ? LoadOperation.PUT : LoadOperation.GET;
            final boolean isBatch = batch > 1 && id == LoadOperation.PUT;
            for (final long window : inFlight) {
                final Map<String, Object> facts = new LinkedHashMap<>(Map.of("inFlight", window));
                if (isBatch) {
                    facts.put("batch", batch);
                }
                final Series series = new Series(isBatch ? "put of " + batch : name, id, "closed", null, facts);
                phases.add(closed.phase(bench, series.name(), List.of(series), OperationMix.only(id), window, durationNs));
            }
            runner.progress.show("warming up: " + name);
            final int window = inFlight.get(inFlight.size() - 1).intValue();
            WarmUp.untilCompiled(warmUpNs,
                () -> bench.session().closedLoop(OperationMix.only(id), runner.data.chooser(), window, warmUpNs, closed.operationsMax));
        }
        final List<List<Result>> byRun = runner.repeat(bench, phases, null);
        return new Measured(phases, byRun, configuration(), List.of(), findings(LoadRunner.series(phases)));
    }

    private List<String> findings(final List<Series> series) {
        final List<String> findings = new ArrayList<>();
        for (final Series one : series) {
            final Result result = one.result();
            if (result.extraFields().get("batch") instanceof final Number size) {
                findings.add(result.label() + ": " + Figures.count(result.achievedRate() * size.longValue()) + " puts/s in "
                    + Figures.count(result.achievedRate()) + " commands/s");
            }
        }
        return findings;
    }

    private Map<String, Object> configuration() {
        final Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs));
        configuration.put("runs", runner.runs);
        configuration.put("batch", batch);
        configuration.put("operationsMax", closed.operationsMax);
        return configuration;
    }
}
