package io.cairn.bench.peers.kv;

import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.store.SharedLmdb;
import io.cairn.bench.peers.store.SharedMvStore;
import io.cairn.bench.peers.store.SharedRocks;
import io.cairn.bench.report.Result;

import java.util.ArrayList;
import java.util.List;

/**
 * Embedded key-value stores: Cairn, RocksDB, LMDB and H2's MVStore.
 */
public final class KvSuite {
    /** Number of entries that one scan reads. */
    static final int SCAN_ROWS = 50;

    private KvSuite() {
    }

    public static List<Peer> peers(final PeersPlan plan) {
        final long stateBytes = (long) plan.keys() * (plan.keyBytes() + plan.valueBytes());
        return List.of(
            new CairnPeer(plan),
            new StorePeer("rocksdb", plan, new SharedRocks(stateBytes)),
            new StorePeer("lmdb", plan, new SharedLmdb(stateBytes)),
            new StorePeer("mvstore", plan, new SharedMvStore()));
    }

    /**
     * Runs the phases of one turn, which are the same for every store.
     * Reads do not depend on durability, so they are measured only in turns without fsync.
     *
     * @param single a session in which each put writes one key.
     * @param batches a session in which each put writes a batch.
     */
    static List<Result> measure(final Turn turn, final LoadSession single, final LoadSession batches) {
        final List<Result> results = new ArrayList<>();
        results.add(turn.closedLoop(single, "put", LoadOperation.PUT, 1));
        results.add(turn.openLoop(single, "put", LoadOperation.PUT));
        if (!turn.isSynced()) {
            results.add(turn.closedLoop(single, "get", LoadOperation.GET, 1));
            results.add(turn.openLoop(single, "get", LoadOperation.GET));
            results.add(turn.closedLoop(single, "scan of " + SCAN_ROWS, LoadOperation.SCAN, 1));
        }
        results.add(turn.closedLoop(batches, "batch of " + turn.plan().batch() + " puts", LoadOperation.PUT, 1));
        return results;
    }

    /** Measures gets and scans on a previously pinned snapshot. Every product runs them on the calling thread. */
    static List<Result> measureView(final Turn turn, final LoadSession view) {
        return List.of(
            turn.closedLoop(view, "get from a pinned view", LoadOperation.GET, 1),
            turn.closedLoop(view, "scan of " + SCAN_ROWS + " from a pinned view", LoadOperation.SCAN, 1));
    }
}
