package io.cairn.bench.peers.cluster;

import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Suite;
import io.cairn.bench.peers.service.ClusterServicePeer;

import java.util.ArrayList;
import java.util.List;

/** Compares replicated three-member clusters on the loopback interface. Every member runs on its own threads. */
public final class ClusterSuite implements Suite {
    static final String PUT = "put";
    static final String SNAPSHOT = "snapshot";
    private static final String SERVICE = "service";

    private final List<String> selectedRows;

    /** Creates a suite that measures all rows. */
    public ClusterSuite() {
        this(List.of());
    }

    /** Creates a suite that measures the given {@link #rows}, or all of them if the list is empty. */
    public ClusterSuite(final List<String> selectedRows) {
        this.selectedRows = selectedRows;
    }

    @Override
    public List<String> rows() {
        return List.of(PUT, SNAPSHOT, SERVICE);
    }

    @Override
    public String name() {
        return "cluster";
    }

    @Override
    public String description() {
        return "a replicated key-value machine on three members over the loopback, each with its own threads, and one client that waits for answers";
    }

    @Override
    public List<Peer> peers(final PeersPlan plan) {
        final List<String> rows = selectedRows.isEmpty() ? rows() : selectedRows;
        final List<Peer> peers = new ArrayList<>(rows.contains(PUT) || rows.contains(SNAPSHOT) ? commandPeers(rows) : List.of());
        if (rows.contains(SERVICE)) {
            peers.addAll(ClusterServicePeer.all());
        }
        return peers;
    }

    private static List<Peer> commandPeers(final List<String> rows) {
        return List.of(
            new ClusterPeer("cairn", () -> CairnMembers.IN_PROCESS, true, false, rows, CairnMembers::launch),
            new ClusterPeer("aeron-cluster", AeronMembers::configuration, false, false, rows, AeronMembers::launch),
            new ClusterPeer("jraft", JRaftMembers::configuration, false, false, rows, JRaftMembers::launch),
            new ClusterPeer("cairn-processes", () -> CairnMembers.AS_PROCESSES, true, true, rows, CairnMembers::launchProcesses),
            new ClusterPeer("aeron-processes", AeronMembers::configuration, false, true, rows, AeronMembers::launchProcesses));
    }
}
