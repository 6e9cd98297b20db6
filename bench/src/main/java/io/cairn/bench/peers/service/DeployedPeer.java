package io.cairn.bench.peers.service;

import io.cairn.bench.peers.Comparison;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadFile;
import io.cairn.bench.workload.WorkloadLoader;
import io.cairn.bench.workload.WorkloadRunner;
import io.cairn.engine.config.Durability;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Three member processes that are set up as between hosts, with mutual TLS. Each turn starts them anew, and measures them cold and warm. */
public final class DeployedPeer extends Peer {
    private static final int SMALL_BYTES = 1_000;
    private static final int LARGE_BYTES = 60_000;
    private static final int SMALL_KEYS = 20_000;
    private static final int FEW_KEYS = 500;
    private static final int MANY_THREADS = 64;
    private static final int THREADS = 16;

    private final SharedStore store;

    private DeployedPeer(final String name, final SharedStore store) {
        super(name, () -> PROCESSES + "; " + store.configuration());
        this.store = store;
    }

    /** Returns the peers to compare: Cairn, and etcd if it is on the PATH. */
    public static List<Peer> all() {
        final Peer cairn = new DeployedPeer("cairn", new SharedCairnCluster(true));
        return SharedEtcd.find().map(etcd -> List.of(cairn, new DeployedPeer("etcd", new SharedEtcd(etcd, true)))).orElse(List.of(cairn));
    }

    @Override
    public String deployment() {
        return PROCESSES;
    }

    @Override
    public boolean takesTurn(final boolean isSynced, final boolean isWarmUp) {
        return isSynced && !isWarmUp;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        store.open(turn.directory(), true);
        WorkloadLoader.load(store, workload("get", SMALL_BYTES, 1), turn.plan().seed());
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final PeersPlan plan = turn.plan();
        final SplittableRandom seeds = new SplittableRandom(plan.seed());
        final Workload small = workload("put", SMALL_BYTES, SMALL_KEYS);
        final Workload large = workload("put", LARGE_BYTES, FEW_KEYS);
        final Workload gets = workload("get", SMALL_BYTES, FEW_KEYS);
        final List<Result> results = new ArrayList<>(run("1 kB, 64 threads, cold", small.withDurations(0, plan.compileNs()), MANY_THREADS, seeds));
        WorkloadRunner.run(store, large.withDurations(0, 1 + plan.compileNs() / 2), THREADS, seeds);
        results.addAll(run("1 kB, 64 threads, warm", small.withDurations(plan.compileNs(), plan.durationNs()), MANY_THREADS, seeds));
        results.addAll(run("60 kB, 16 threads", large.withDurations(0, plan.durationNs()), THREADS, seeds));
        WorkloadLoader.load(store, gets, plan.seed());
        results.addAll(run("1 kB, 1 thread", small.withDurations(0, plan.durationNs()), 1, seeds));
        results.addAll(run("1 kB, 16 threads", gets.withDurations(plan.warmUpNs(), plan.durationNs()), THREADS, seeds));
        return results;
    }

    private static Workload workload(final String name, final int valueBytes, final int keys) {
        return WorkloadFile.builtIn(name).withSetting("keys", keys).withSetting("value.size", valueBytes).withSetting("durability", Durability.GROUP);
    }

    private List<Result> run(final String label, final Workload workload, final int threads, final SplittableRandom seeds)
        throws InterruptedException {
        return WorkloadRunner.run(store, workload, threads, seeds).results(label, Json.object(Comparison.DURABILITY, Turn.durability(true)));
    }

    @Override
    public void close() {
        store.close();
    }
}
