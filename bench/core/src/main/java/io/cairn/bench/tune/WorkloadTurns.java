package io.cairn.bench.tune;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.Mix;
import io.cairn.bench.workload.SharedCairn;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadLoader;
import io.cairn.bench.workload.WorkloadOutcome;
import io.cairn.bench.workload.WorkloadRunner;
import io.cairn.engine.config.EffectiveConfiguration;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Measures one value of a setting under a workload file. The store is loaded once, and each turn reopens it with that turn's settings. Snapshots stay
 * enabled, because the real application would experience them too. Not thread-safe.
 */
public final class WorkloadTurns implements TuneRun.Turns {
    private static final long SEED = 1;

    private final Workload workload;
    private final long compileNs;
    private final String profile;
    private final Path directory;
    private final SplittableRandom seeds = new SplittableRandom(SEED);
    private boolean isLoaded;

    /**
     * Prepares the measurements without opening a store.
     *
     * @param workload a workload with a fixed rate, a durability and a single thread count.
     * @param compileNs the duration of each warm-up turn, which lets the JIT compile the code paths of that value.
     * @param directory an empty directory on the disk to measure.
     */
    public WorkloadTurns(final Workload workload, final long compileNs, final String profile, final Path directory) {
        this.workload = workload;
        this.compileNs = compileNs;
        this.profile = profile;
        this.directory = directory;
    }

    /** Derives a tuning plan from a workload. The number of runs and the JIT warm-up time come from {@code defaults}. */
    public static TunePlan plan(final Workload workload, final TunePlan defaults) {
        return new TunePlan(workload.rate(), defaults.runs(), workload.durationNs(), workload.warmUpNs(),
            Math.min(defaults.compileNs(), workload.durationNs()), workload.keys(), workload.valueSizes().meanBytes());
    }

    /** Like {@link Tunables#select}, but skips any setting that could only be measured with larger values than the workload writes. */
    public static List<Tunable> tunables(
        final EffectiveConfiguration configuration, final Workload workload, final TunePlan plan, final int cores) {
        final Mix mix = workload.mix();
        final long putRate = Math.round(plan.rate()
            * (mix.share(Mix.Operation.PUT) + mix.share(Mix.Operation.PUTASYNC) + mix.share(Mix.Operation.ITERATE)
                + mix.share(Mix.Operation.TRANSACTION) * workload.transactionKeys()
                + mix.share(Mix.Operation.BATCH) * workload.batchPuts()));
        final TunePlan puts = new TunePlan(
            putRate, plan.runs(), plan.durationNs(), plan.warmUpNs(), plan.compileNs(), plan.keys(), plan.valueBytes());
        return Tunables.select(configuration, puts, cores).stream()
            .map(tunable -> tunable.valueBytes() == plan.valueBytes() ? tunable : tunable.skipped("a turn of this workload fills no segment"))
            .toList();
    }

    @Override
    public Sample runTurn(final Tunable tunable, final String value, final Map<String, String> settings, final int run) {
        final WorkloadOutcome outcome = measure(run == 0 ? workload.withDurations(0, compileNs) : workload, settings);
        if (run == 0) {
            return null;
        }
        return new Sample(outcome.total("open", Map.of(Result.VARIANT, tunable.label(value))), outcome.cores());
    }

    private WorkloadOutcome measure(final Workload turn, final Map<String, String> settings) {
        final SharedCairn store = new SharedCairn(new EngineSettings(profile, workload.durability(), null, workload.withCacheSize(settings)));
        try {
            store.open(directory, workload.isSynced());
            if (!isLoaded) {
                WorkloadLoader.load(store, workload, SEED);
                isLoaded = true;
            }
            WorkloadLoader.readAll(store, workload);
            return WorkloadRunner.run(store, turn, workload.threads().get(0), seeds);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted during a turn", ex);
        } catch (final Exception ex) {
            throw new IllegalStateException("the workload failed with " + settings + ": " + ex.getMessage(), ex);
        } finally {
            store.close();
        }
    }
}
