package io.cairn.bench.cli;

import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.Series;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** {@code cairn-bench throughput}: measures commands per second in a closed loop with many commands in flight. */
@Command(
    name = "throughput",
    description = {
        "Commands per second with a number of them in flight (closed loop), optionally several puts in one atomic command.",
        "By default at most 3 GiB of disk; --operations-max bounds it."
    })
final class ThroughputCommand extends LoadCommand {
    @Mixin
    private ClosedPhases closed;

    @Option(names = "--in-flight", paramLabel = "N", split = ",", defaultValue = "1,10,100,1000", converter = Converters.Count.class,
        description = "Commands in flight, one series for each (default: ${DEFAULT-VALUE}).")
    private List<Long> inFlight;

    @Option(names = "--operations", paramLabel = "NAME", split = ",", defaultValue = "put,get", converter = Converters.PutOrGet.class,
        description = "Operations: put, get or both (default: ${DEFAULT-VALUE}).")
    private List<Integer> operations;

    @Option(names = "--batch", paramLabel = "N", defaultValue = "1", converter = Converters.Count.class,
        description = "Puts in one atomic command, 1 to 1000; rates count commands (default: ${DEFAULT-VALUE}).")
    private long batch;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "2s", converter = Converters.DurationNs.class,
        description = "Time of each phase (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Unrecorded time of each operation, repeated until compilation has settled (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Override
    public Integer call() {
        requireAtMost("--batch", batch, 1_000);
        return run(Collections.max(inFlight), (int) batch, setup -> measure(setup.bench()));
    }

    private Measured measure(final Bench bench) {
        final List<Phase> phases = new ArrayList<>();
        for (final int id : operations) {
            final String name = LoadOperation.name(id);
            final boolean isBatch = batch > 1 && id == LoadOperation.PUT;
            for (final long window : inFlight) {
                final Map<String, Object> facts = new LinkedHashMap<>(Map.of("inFlight", window));
                if (isBatch) {
                    facts.put("batch", batch);
                }
                final Series series = new Series(isBatch ? "put of " + batch : name, id, null, facts);
                phases.add(closed.phase(bench, series.name(), List.of(series), OperationMix.only(id), window, durationNs));
            }
            progress.show("warming up: " + name);
            final int window = inFlight.get(inFlight.size() - 1).intValue();
            WarmUp.untilCompiled(warmUpNs,
                () -> bench.session().closedLoop(OperationMix.only(id), data.chooser(), window, warmUpNs, closed.operationsMax));
        }
        final List<List<Result>> byRun = repeat(bench, phases, null);
        final Map<String, Object> configuration = Json.object(
            "durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs), "runs", runs, "batch", batch, "operationsMax", closed.operationsMax);
        return new Measured(phases, byRun, configuration, List.of(), findings(series(phases)));
    }

    private List<String> findings(final List<Series> series) {
        return series.stream().map(Series::result).filter(result -> result.extraFields().containsKey("batch")).map(result -> result.label() + ": "
            + Figures.count(result.achievedRate() * batch) + " puts/s in " + Figures.count(result.achievedRate()) + " commands/s").toList();
    }
}
