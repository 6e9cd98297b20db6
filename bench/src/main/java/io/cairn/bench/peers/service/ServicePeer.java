package io.cairn.bench.peers.service;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.WarmUp;
import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.Mix;
import io.cairn.bench.workload.ServiceData;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadLoader;
import io.cairn.bench.workload.WorkloadRunner;
import org.HdrHistogram.Histogram;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Runs the service workload on one product. Each turn loads a new store, so that runs are independent, and restart time, memory and disk are measured
 * after the same writes for every product. One turn covers both durabilities, so the store is loaded only once per turn.
 */
final class ServicePeer extends Peer {
    private static final int WARM_UP_KEYS_MAX = 20_000;

    private final SharedStore plainStore;
    private final SharedStore transactionStore;
    private final ServiceSuite suite;
    private final SplittableRandom warmUpSeeds = new SplittableRandom(0);
    /** One of the two stores. The other is closed. */
    private SharedStore store;
    private boolean isWarmedUp;
    /** The disk use after this turn's load, and the background work that the load caused. */
    private Map<String, Long> afterLoad;

    ServicePeer(final String name, final SharedStore store, final ServiceSuite suite) {
        this(name, store, store, suite);
    }

    /** Creates the peer of a product that must be opened differently for transactions, which could slow its other rows. */
    ServicePeer(final String name, final SharedStore plainStore, final SharedStore transactionStore, final ServiceSuite suite) {
        super(name, plainStore::configuration);
        this.plainStore = plainStore;
        this.transactionStore = transactionStore;
        store = plainStore;
        this.suite = suite;
    }

    @Override
    public boolean takesTurn(final boolean isSynced, final boolean isWarmUp) {
        return !isSynced;
    }

    /** Returns the number of keys for a turn. The warm-up round only triggers JIT compilation, so it needs few keys. */
    static int keys(final Turn turn) {
        return turn.isWarmUp() ? Math.min(WARM_UP_KEYS_MAX, turn.plan().keys()) : turn.plan().keys();
    }

    /** Returns the workload that defines the data set. Any row will do, because all rows have the same keys and values. */
    private Workload data(final Turn turn) {
        return suite.workloads().get(0).withSetting("keys", keys(turn));
    }

    @Override
    public void open(final Turn turn) throws Exception {
        store = plainStore;
        store.open(turn.directory(), false);
        WorkloadLoader.load(store, data(turn), turn.plan().seed());
        afterLoad = new LinkedHashMap<>(store.backgroundWork());
        store.close();
        store.open(turn.directory(), false);
        // Measure the disk as each product's defaults leave it, before any is compacted by hand.
        afterLoad.put(Footprint.DISK, Footprint.diskBytes(turn.directory()));
        store.finishLoad();
        store.close();
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final PeersPlan plan = turn.plan();
        final long warmUpNs = plan.warmUpNs() / (turn.isWarmUp() ? 4 : 2);
        final long durationNs = turn.isWarmUp() ? 1 + warmUpNs : plan.durationNs();
        final SplittableRandom seeds = new SplittableRandom(plan.seed());
        boolean isSynced = suite.workloads().get(0).isSynced();
        boolean isPrepared = false;
        final Result restart = restart(turn, isSynced);
        final List<Result> results = new ArrayList<>();
        for (final Workload row : suite.workloads()) {
            final Workload workload = row.withSetting("keys", keys(turn)).withDurations(warmUpNs, durationNs);
            final boolean isTransaction = workload.uses(Mix.Operation.TRANSACTION);
            // An iterator would otherwise pay for the memtables and overdue compactions of the puts before it.
            if (workload.isSynced() != isSynced || isTransaction || workload.uses(Mix.Operation.ITERATE)) {
                isSynced = workload.isSynced();
                isPrepared = false;
                store.close();
                store = isTransaction ? transactionStore : plainStore;
                store.open(turn.directory(), isSynced);
            }
            if (workload.hasWrites() && !isPrepared) {
                isPrepared = true;
                store.prepareWrites();
                WorkloadLoader.readAll(store, data(turn));
            }
            for (final int threads : suite.threads().isEmpty() ? workload.threads() : suite.threads()) {
                if (!turn.isWarmUp() && !isWarmedUp) {
                    // Only now has every store been called, which makes the JVM compile the shared code again.
                    WarmUp.untilCompiled(warmUpNs, () -> WorkloadRunner.run(store, workload.withDurations(0, 1 + warmUpNs), threads, warmUpSeeds));
                }
                results.addAll(ServiceSuite.measure(store, workload, threads, seeds));
            }
        }
        isWarmedUp = !turn.isWarmUp();
        results.add(restart);
        return results;
    }

    /** Measures the time from opening the store to its first get. Memory use is measured after every value has been read. */
    private Result restart(final Turn turn, final boolean isSynced) throws Exception {
        final long memoryBefore = Footprint.memoryBytes();
        final ServiceData data = new ServiceData(0, false);
        final byte[] key = data.key(0);
        final Histogram time = LatencyRecorder.newHistogram();
        final long startNs = System.nanoTime();
        store.open(turn.directory(), isSynced);
        try (SharedStore.Client client = store.newClient()) {
            data.check(0, client.get(key));
            time.recordValue(Math.min(System.nanoTime() - startNs, LatencyRecorder.HIGHEST_NS));
        }
        WorkloadLoader.readAll(store, data(turn));
        final Map<String, Object> more = new LinkedHashMap<>(Footprint.sizes(turn.directory(), memoryBefore));
        more.putAll(afterLoad);
        more.put(Comparison.DURABILITY, Turn.durability(isSynced));
        return new Result("restart", "after the load", null, 1e9 / time.getMaxValue(), 1, Latency.fromHistogram(time), null, more);
    }

    @Override
    public void close() {
        store.close();
    }
}
