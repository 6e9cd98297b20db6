package io.cairn.bench.peers.service;

import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;

import java.util.ArrayList;
import java.util.List;

/**
 * The service workload against three member processes with fsync, through one client that all threads share. The first turn starts and loads the
 * cluster and warms it up with the two mixes; between turns it is idle.
 */
public final class ClusterServicePeer implements Peer {
    private static final int READ_MOSTLY_THREADS = 16;
    private static final int MIXED_THREADS = 64;

    private final String name;
    private final SharedStore store;
    private boolean isWarm;

    private ClusterServicePeer(final String name, final SharedStore store) {
        this.name = name;
        this.store = store;
    }

    /**
     * Who takes part.
     *
     * @return Cairn, and etcd if it is on the PATH.
     */
    public static List<Peer> all() {
        final Peer cairn = new ClusterServicePeer("cairn-store", new SharedCairnCluster());
        return EtcdProcesses.find().map(etcd -> List.of(cairn, new ClusterServicePeer("etcd", new SharedEtcd(etcd)))).orElse(List.of(cairn));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String configuration() {
        return shape() + "; " + store.configuration();
    }

    @Override
    public boolean isCairn() {
        return store instanceof SharedCairnCluster;
    }

    @Override
    public String shape() {
        return "three processes";
    }

    @Override
    public boolean takesTurn(final boolean isForced, final boolean isWarmUp) {
        return isForced && !isWarmUp;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        isWarm = false;
        store.open(turn.directory(), true);
        ServicePeer.load(store, turn.plan().keys(), turn.plan().seed());
    }

    @Override
    public List<Result> measure(final Turn turn) throws InterruptedException {
        final PeersPlan plan = turn.plan();
        if (!isWarm) {
            runMixes(newLoad(plan, 0, 1 + plan.compileNs() / 2));
            isWarm = true;
        }
        final ServiceLoad load = newLoad(plan, plan.warmUpNs(), plan.durationNs());
        final List<Result> results = new ArrayList<>(load.run(Workload.PUT_FSYNC, 1, true));
        results.addAll(load.run(Workload.GET, 1, true));
        results.addAll(runMixes(load));
        return results;
    }

    private ServiceLoad newLoad(final PeersPlan plan, final long warmUpNs, final long durationNs) {
        return new ServiceLoad(store, plan.keys(), KeyChooser.Distribution.UNIFORM, plan.seed(), warmUpNs, durationNs, false);
    }

    private static List<Result> runMixes(final ServiceLoad load) throws InterruptedException {
        final List<Result> results = new ArrayList<>(load.run(Workload.MIX, READ_MOSTLY_THREADS, true));
        results.addAll(load.run(Workload.MIX_FSYNC, MIXED_THREADS, true));
        return results;
    }

    @Override
    public boolean rest() {
        return true;
    }

    @Override
    public void close() {
        store.close();
    }
}
