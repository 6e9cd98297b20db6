package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.Result;
import org.agrona.IoUtil;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** {@code cairn-bench snapshot}: measures put latency at a fixed rate, alternating between phases with and without a running snapshot. */
@Command(
    name = "snapshot",
    description = {
        "Latency of puts at a fixed rate without and with a running snapshot of a state of a given size, in turns. While the second kind of phase "
            + "runs, a snapshot is always being written: when one is published the next one starts.",
        "Takes about eight times the size of the state on disk. On two cores, --threading invoker leaves a core to the snapshot."
    })
final class SnapshotCommand extends LoadCommand {
    private static final String INCREMENTAL = "snapshot.incremental";
    private static final String BACKUP = "backup";

    @Option(names = "--state-size", paramLabel = "SIZE", converter = Converters.SizeBytes.class,
        description = "Bytes of keys and values in the state; sets --keys (default: 256m unless --keys is given).")
    private Long stateBytes;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "100k", converter = Converters.Count.class,
        description = "Puts per second (default: ${DEFAULT-VALUE}).")
    private long rate;

    @Option(names = "--duration", paramLabel = "TIME", defaultValue = "5s", converter = Converters.DurationNs.class,
        description = "Time of each phase (default: ${DEFAULT-VALUE}).")
    private long durationNs;

    @Option(names = {"--warm-up", "--warmup"}, paramLabel = "TIME", defaultValue = "3s", converter = Converters.DurationNs.class,
        description = "Time of load before the first run, not recorded (default: ${DEFAULT-VALUE}).")
    private long warmUpNs;

    @Option(names = "--incremental", description = "Let snapshots be incremental; by default each one is full.")
    private boolean isIncremental;

    @Option(names = "--backup", description = "Measure also while the state is backed up, to the disk that has the data; then restore it.")
    private boolean isBackedUp;

    @Override
    public Integer call() {
        if (stateBytes != null || !isGiven("--keys")) {
            final long size = stateBytes == null ? 256L << 20 : stateBytes;
            data.keys = Math.max(1, size / (data.keyBytes + data.valueBytes));
        }
        engineOptions.overrides.putIfAbsent(INCREMENTAL, String.valueOf(isIncremental));
        disableSnapshotTriggers();
        return run(1, 1, setup -> measure(setup.directory(), setup.engine(), setup.bench()));
    }

    private Measured measure(final DataDirectory directory, final EmbeddedEngine engine, final Bench bench) {
        final OperationMix mix = OperationMix.only(LoadOperation.PUT);
        progress.show("warming up");
        WarmUp.untilCompiled(warmUpNs, () -> bench.session().openLoop(mix, data.chooser(), rate, warmUpNs));
        final SnapshotLoop snapshots = new SnapshotLoop(engine);
        progress.show("first snapshot");
        whileRunning(bench, new SnapshotLoop(engine), data.chooser());
        final SnapshotLoop backups = new SnapshotLoop(engine, () -> engine.backup(directory.path().resolve(BACKUP)));
        final List<Phase> phases = new ArrayList<>(
            List.of(phase(bench, "no snapshot", null), phase(bench, "during a snapshot", snapshots)));
        if (isBackedUp) {
            phases.add(phase(bench, "during a backup", backups));
        }
        final List<List<Result>> byRun = new ArrayList<>();
        for (int run = 0; run < runs; run++) {
            final Result[] results = new Result[phases.size()];
            for (int i = 0; i < results.length; i++) {
                final int turn = (run + i) % results.length;
                final Phase phase = phases.get(turn);
                progress.show("run " + (run + 1) + " of " + runs + ": " + phase.name());
                results[turn] = phase.series().get(0).add(phase.load().apply(data.chooser()));
            }
            byRun.add(List.of(results));
            measureGroupCommit(bench, List.of(results));
        }
        final Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("stateBytes", data.keys * (data.keyBytes + data.valueBytes));
        configuration.put("rate", rate);
        configuration.put("durationMs", TimeUnit.NANOSECONDS.toMillis(durationNs));
        configuration.put("runs", runs);
        configuration.put("snapshots", snapshots.count());
        configuration.put("snapshotBytesMean", snapshots.bytesMean());
        configuration.put("snapshotMsMean", snapshots.durationMsMean());
        final List<String> findings = findings(phases, List.of(snapshots, backups), byRun);
        if (isBackedUp) {
            progress.show("restoring a last backup");
            backups.run();
            backups.await();
            findings.add(compareRestored(directory.path(), engine.engine().digest(false).value()));
        }
        return new Measured(phases, byRun, configuration, List.of(), findings);
    }

    /** Creates a phase of puts during which {@code loop} takes snapshots continuously. If {@code loop} is null, no snapshots are taken. */
    private Phase phase(final Bench bench, final String name, final SnapshotLoop loop) {
        final OperationMix mix = OperationMix.only(LoadOperation.PUT);
        return new Phase(
            name, List.of(new Series("put", LoadOperation.PUT, rate, Map.of(Result.VARIANT, name))),
            keys -> loop == null ? bench.session().openLoop(mix, keys, rate, durationNs) : whileRunning(bench, loop, keys));
    }

    private PhaseOutcome whileRunning(final Bench bench, final SnapshotLoop loop, final KeyChooser keys) {
        loop.run();
        final PhaseOutcome outcome = bench.session().openLoopWhile(OperationMix.only(LoadOperation.PUT), keys, rate, durationNs, () -> {
            loop.run();
            return true;
        });
        loop.await();
        return outcome;
    }

    private String compareRestored(final Path directory, final long digest) {
        final Path restored = directory.resolve("restored-" + UUID.randomUUID());
        try {
            final long restoredDigest = EmbeddedEngine.digestOfBackup(directory.resolve(BACKUP), restored, engineOptions.settings());
            if (restoredDigest != digest) {
                throw new BenchException("the restored backup has the digest " + Long.toHexString(restoredDigest) + ", the node has "
                    + Long.toHexString(digest));
            }
            return "the last backup was restored and has the digest of the node, " + Long.toHexString(digest);
        } finally {
            IoUtil.delete(restored.toFile(), true);
        }
    }

    private static List<String> findings(final List<Phase> phases, final List<SnapshotLoop> loops, final List<List<Result>> byRun) {
        final List<String> findings = new ArrayList<>();
        for (int i = 1; i < phases.size(); i++) {
            final Phase phase = phases.get(i);
            final SnapshotLoop loop = loops.get(i - 1);
            final int series = i;
            for (final String key : List.of("p50", "p90", "p99", "p99.9", "max")) {
                final MetricComparison comparison = MetricComparison.of(key, byRun.stream().map(run -> run.get(series)).toList(),
                    byRun.stream().map(run -> run.get(0)).toList(), List.of(), MetricComparison.TOLERANCE_IN_TURNS_PERCENT);
                findings.add(key + " " + phase.name() + " is " + comparison.describeAgainst("without"));
            }
            findings.add(loop.count() + (i == 1 ? " snapshots of " : " backups of ") + Figures.bytes(loop.bytesMean()) + " in "
                + Figures.nanos(loop.durationMsMean() * 1e6) + " each, on average");
        }
        return findings;
    }
}
