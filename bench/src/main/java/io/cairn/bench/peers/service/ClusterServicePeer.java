package io.cairn.bench.peers.service;

import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadFile;
import io.cairn.bench.workload.WorkloadLoader;
import io.cairn.engine.config.Durability;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Runs the service workload with fsync against three member processes, through one client that all threads share. The first turn starts and loads the
 * cluster and warms it up with both read/write mixes. The cluster stays up, idle, between turns.
 */
public final class ClusterServicePeer extends Peer {
    private final SharedStore store;
    private boolean isWarm;

    private ClusterServicePeer(final String name, final SharedStore store) {
        super(name, () -> PROCESSES + "; " + store.configuration());
        this.store = store;
    }

    /** Returns the peers to compare: Cairn, and etcd if it is on the PATH. */
    public static List<Peer> all() {
        final Peer cairn = new ClusterServicePeer("cairn-store", new SharedCairnCluster(false));
        return SharedEtcd.find().map(etcd -> List.of(cairn, new ClusterServicePeer("etcd", new SharedEtcd(etcd, false)))).orElse(List.of(cairn));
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
        isWarm = false;
        store.open(turn.directory(), true);
        WorkloadLoader.load(store, row("get", turn.plan()), turn.plan().seed());
    }

    @Override
    public List<Result> measure(final Turn turn) throws InterruptedException {
        final PeersPlan plan = turn.plan();
        final SplittableRandom seeds = new SplittableRandom(plan.seed());
        if (!isWarm) {
            runMixes(plan, 0, 1 + plan.compileNs() / 2, seeds);
            isWarm = true;
        }
        final List<Result> results = new ArrayList<>();
        for (final String single : List.of("put-fsync", "get")) {
            results.addAll(ServiceSuite.measure(store, row(single, plan).withDurations(plan.warmUpNs(), plan.durationNs()), 1, seeds));
        }
        results.addAll(runMixes(plan, plan.warmUpNs(), plan.durationNs(), seeds));
        return results;
    }

    private static Workload row(final String row, final PeersPlan plan) {
        return WorkloadFile.builtIn(row).withSetting("keys", plan.keys()).withSetting("durability", Durability.GROUP);
    }

    private List<Result> runMixes(final PeersPlan plan, final long warmUpNs, final long durationNs, final SplittableRandom seeds)
        throws InterruptedException {
        final List<Result> results = new ArrayList<>();
        for (final String mix : List.of("mix", "mix-fsync")) {
            final Workload workload = row(mix, plan).withDurations(warmUpNs, durationNs);
            results.addAll(ServiceSuite.measure(store, workload, workload.threads().get(0), seeds));
        }
        return results;
    }

    @Override
    public boolean pause() {
        return true;
    }

    @Override
    public void close() {
        store.close();
    }
}
