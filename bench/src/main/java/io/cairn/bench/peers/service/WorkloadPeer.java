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
 * A turn measures all rates in ascending order, so that no rate follows a higher one.
 */
public final class WorkloadPeer extends Peer {
    /** The name of the bare loop. */
    public static final String BARE = "bare";
    /** The stores other than Cairn that can run a workload file: two products and a baseline. */
    public static final List<String> PRODUCTS = List.of("rocksdb", "lmdb", BARE);

    private static final long WARM_UP_ROUND_NS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final long REST_NS_MAX = TimeUnit.SECONDS.toNanos(1);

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

    private Workload sized(final Workload load, final Turn turn) {
        final Workload sized = isRemote ? load : load.withSetting("keys", ServicePeer.keys(turn));
        return turn.isWarmUp() ? sized.withDurations(0, Math.max(1, Math.min(workload.warmUpNs(), WARM_UP_ROUND_NS_MAX))) : sized;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        if (workload.isOfMachine()) {
            store.open(turn.directory(), turn.isSynced());
            return;
        }
        final Workload sized = sized(workload, turn);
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
        boolean isOverloaded = false;
        final List<Workload> loads = workload.atEachRate();
        // The store of the warm-up round only has to make the code hot, which the highest rate does soonest.
        for (final Workload load : turn.isWarmUp() ? loads.subList(loads.size() - 1, loads.size()) : loads) {
            for (final int threads : workload.threads()) {
                if (isOverloaded) {
                    // Overdue calls were dropped, but the store may still owe flushes or a snapshot.
                    TimeUnit.NANOSECONDS.sleep(Math.min(workload.durationNs(), REST_NS_MAX));
                }
                if (runs == 1 && load == loads.get(0) && workload.warmUpNs() > 0) {
                    // Only now has every store been called, which makes the JVM compile the shared code again.
                    final Workload round = load.withDurations(0, Math.min(workload.warmUpNs(), WARM_UP_ROUND_NS_MAX));
                    WarmUp.untilCompiled(round.durationNs(), () -> WorkloadRunner.run(store, round, threads, warmUpSeeds));
                }
                final List<Result> measured = measure(turn, load, threads, seeds);
                isOverloaded = workload.hasSeveralRates() && (load.rate() == 0 || !measured.get(0).rateWarnings().isEmpty());
                results.addAll(measured);
            }
        }
        return results;
    }

    /** Measures one rate with one number of threads. The first result is that of the whole mix. */
    private List<Result> measure(final Turn turn, final Workload load, final int threads, final SplittableRandom seeds) throws InterruptedException {
        final String callers = threads + (threads == 1 ? " thread" : " threads");
        // With a single thread count, omit it from the series name, so that reports with different counts can be compared.
        final String mode = workload.threads().size() > 1 ? callers : load.rate() > 0 ? "open" : "closed";
        final String label = name() + (workload.threads().size() > 1 ? ", " + callers : "")
            + (workload.hasSeveralRates() ? ", " + load.settings().get("rate") : "") + ", run " + runs;
        final Map<String, Object> fields = new LinkedHashMap<>();
        fields.put(Comparison.DURABILITY, isRemote ? "unknown" : workload.settings().get("durability"));
        if (workload.hasSeveralRates() && load.rate() > 0) {
            fields.put(Result.OFFERED_RATE, load.rate());
            fields.put(Result.WRITE_RATE, load.writeRate());
        }
        final WorkloadOutcome outcome = run(turn, sized(load, turn), threads, seeds, label, fields);
        final List<Result> results = outcome.results(mode, fields);
        if (!turn.isWarmUp()) {
            onOutcome.accept(label, outcome);
        }
        return results;
    }

    /** Runs the workload, and adds to {@code fields} how often the store did its background work during the measurement. */
    private WorkloadOutcome run(
        final Turn turn, final Workload load, final int threads, final SplittableRandom seeds, final String label, final Map<String, Object> fields)
        throws InterruptedException {
        try (Drift drift = isRemote || load.durationNs() < Drift.RUN_NS_MIN ? null : new Drift(turn.directory())) {
            final WorkloadRunner runner = WorkloadRunner.start(store, load, threads, seeds, detectsPauses);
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
