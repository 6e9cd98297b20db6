package io.cairn.bench.peers.service;

import io.cairn.bench.load.WarmUp;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.store.SharedLmdb;
import io.cairn.bench.peers.store.SharedRocks;
import io.cairn.bench.report.Result;
import io.cairn.bench.timeline.Drift;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadLoader;
import io.cairn.bench.workload.WorkloadOutcome;
import io.cairn.bench.workload.WorkloadRunner;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Runs a workload file on one store. An embedded store is reloaded for each turn, so that runs are independent. A remote cluster is loaded only once.
 */
public final class WorkloadPeer extends Peer {
    /** The name of the bare loop. */
    public static final String BARE = "bare";
    /** The stores other than Cairn that can run a workload file: two products and a baseline. */
    public static final List<String> PRODUCTS = List.of("rocksdb", "lmdb", BARE);

    private static final long WARM_UP_ROUND_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    private final SharedStore store;
    private final Workload workload;
    private final boolean isRemote;
    private final BiConsumer<String, WorkloadOutcome> onOutcome;
    private final List<String> findings = new ArrayList<>();
    private final SplittableRandom warmUpSeeds = new SplittableRandom(0);
    private int runs;
    private boolean detectsPauses = true;

    /**
     * Creates the peer without opening its store.
     *
     * @param onOutcome receives each recorded outcome, with a label that names the store and the run.
     */
    public WorkloadPeer(final String name, final SharedStore store, final Workload workload, final BiConsumer<String, WorkloadOutcome> onOutcome) {
        super(name, store::configuration);
        this.store = store;
        this.workload = workload;
        this.onOutcome = onOutcome;
        isRemote = store.isRemote();
    }

    /** Runs the turns with or without the pause detector. */
    public void detectPauses(final boolean isEnabled) {
        detectsPauses = isEnabled;
    }

    /** Creates the store for one of {@link #PRODUCTS}, sized for the workload. Only that product's library must be on the class path. */
    public static SharedStore product(final String name, final Workload workload) {
        return switch (name) {
            case "lmdb" -> new SharedLmdb(workload.stateBytes());
            case BARE -> new BareLoop();
            default -> new SharedRocks(workload);
        };
    }

    @Override
    public String deployment() {
        return isRemote ? "remote" : store.isBaseline() ? "baseline" : ONE_JVM;
    }

    private Workload workload(final Turn turn) {
        final Workload sized = isRemote ? workload : workload.withSetting("keys", ServicePeer.keys(turn));
        return turn.isWarmUp() ? sized.withDurations(0, Math.max(1, Math.min(workload.warmUpNs(), WARM_UP_ROUND_NS_MAX))) : sized;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        if (workload.isOfMachine()) {
            store.open(turn.directory(), turn.isSynced());
            return;
        }
        final Workload sized = workload(turn);
        store.open(turn.directory(), false);
        WorkloadLoader.load(store, sized, turn.plan().seed());
        store.finishLoad();
        if (!isRemote && !store.isBaseline()) {
            store.close();
            store.open(turn.directory(), turn.isSynced());
        }
        if (workload.hasWrites()) {
            store.prepareWrites();
        }
        WorkloadLoader.readAll(store, sized);
    }

    @Override
    public List<Result> measure(final Turn turn) throws InterruptedException {
        runs += turn.isWarmUp() ? 0 : 1;
        // Seed by run number, so that all stores get the same calls within a run, and different runs get different calls.
        final SplittableRandom seeds = new SplittableRandom(turn.plan().seed() + runs);
        final List<Result> results = new ArrayList<>();
        for (final int threads : workload.threads()) {
            final String callers = threads + (threads == 1 ? " thread" : " threads");
            // With a single thread count, omit it from the series name, so that reports with different counts can be compared.
            final String mode = workload.threads().size() > 1 ? callers : workload.rate() > 0 ? "open" : "closed";
            final String label = name() + (workload.threads().size() > 1 ? ", " + callers : "") + ", run " + runs;
            if (runs == 1 && workload.warmUpNs() > 0) {
                // Only now has every store been called, which makes the JVM compile the shared code again.
                final Workload round = workload.withDurations(0, Math.min(workload.warmUpNs(), WARM_UP_ROUND_NS_MAX));
                WarmUp.untilCompiled(round.durationNs(), () -> WorkloadRunner.run(store, round, threads, warmUpSeeds));
            }
            final Map<String, Object> fields = new LinkedHashMap<>();
            fields.put(Comparison.DURABILITY, isRemote ? "unknown" : workload.settings().get("durability"));
            final WorkloadOutcome outcome = run(turn, threads, seeds, label, fields);
            if (workload.mix().operations().size() > 1) {
                results.add(outcome.total(mode, fields));
            }
            results.addAll(outcome.byOperation(mode, fields));
            if (!turn.isWarmUp()) {
                onOutcome.accept(label, outcome);
            }
        }
        return results;
    }

    /** Runs the workload, and adds to {@code fields} how often the store did its background work during the measurement. */
    private WorkloadOutcome run(
        final Turn turn, final int threads, final SplittableRandom seeds, final String label, final Map<String, Object> fields)
        throws InterruptedException {
        try (Drift drift = isRemote || workload(turn).durationNs() < Drift.RUN_NS_MIN ? null : new Drift(turn.directory())) {
            final WorkloadRunner runner = WorkloadRunner.start(store, workload(turn), threads, seeds, detectsPauses);
            final Map<String, Long> before = store.backgroundWork();
            final WorkloadOutcome outcome = runner.finish();
            store.backgroundWork().forEach((kind, count) -> fields.put(kind, count - before.get(kind)));
            if (drift != null) {
                findings.addAll(drift.findings(label, outcome.traces()));
            }
            return outcome;
        }
    }

    /** Returns the {@link Drift} report lines of the turns that were long enough to have them. */
    public List<String> findings() {
        return findings;
    }

    @Override
    public boolean pause() {
        return isRemote;
    }

    @Override
    public void close() {
        store.close();
    }
}
